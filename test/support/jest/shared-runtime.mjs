import Runtime from 'jest-runtime';

let instance;

/** A Jest module loader that keeps its modules for all the test files of a process. */
export default class SharedRuntime extends Runtime {
  // oxlint-disable-next-line constructor-super -- later calls return the first instance
  constructor(...args) {
    if (instance) return instance;
    instance = super(...args);
  }

  teardown() {
    this.restoreAllMocks();
    this.enterTestCode(); // Otherwise, the next file couldn't call `import()` while it loads.
  }
}
