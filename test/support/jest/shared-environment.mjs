import Environment, { disableAsyncHooks } from './environment.mjs';

let instance;

/** A test environment that keeps its global object for all the test files of a process. */
export default class SharedEnvironment extends Environment {
  /** Undoes the changes of the current test file. Set when the first file starts. */
  #reset;

  // oxlint-disable-next-line constructor-super -- later calls return the first instance
  constructor(...args) {
    if (instance) return instance;
    instance = super(...args);
  }

  async setup() {
    if (!this.#reset) await super.setup();
  }

  handleTestEvent({ name }, state) {
    if (name === 'setup') this.#reset ??= this.#saveState(state);
  }

  async teardown() {
    disableAsyncHooks();
    this.fakeTimersModern.useRealTimers();
    this.#reset();
  }

  /** Returns a function that restores the environment variables and the state of `jest-circus`. */
  #saveState(state) {
    const { env } = this.global.process;
    const savedEnv = { ...env };
    const savedState = { ...state };
    return () => {
      for (const name of Object.keys(env)) delete env[name];
      Object.assign(env, savedEnv);
      Object.assign(state, savedState, { unhandledErrors: [] });
      Object.assign(state.rootDescribeBlock, { children: [], hooks: [] });
      // Only the first two event handlers are built in. Every file adds the others again.
      this.global[Symbol.for('EVENT_HANDLERS')].length = 2;
    };
  }
}
