import { expect, jest, test } from '@jest/globals';

/** Creates classes whose source code has the same length, as a bundler's renamed classes do. */
const createClass = (name: string) =>
  Object.defineProperty(class extends Error {}, 'name', { value: name });
const { length } = String(createClass(''));

async function loadWithExports(exported: object) {
  jest.resetModules(); // A process scans only a few times, so other tests must not use them up.
  const classes = await import('../../../../src/service/actors/values/error-classes.ts');
  classes.registerExportedErrors(exported);
  return (lineage: string, sourceLength = length) =>
    classes.findErrorPrototype({ lineage, sourceLength });
}

test.each([
  ['Late$1', 'Late', length],
  ['Lost', 'Lost$1', length],
  ['Torn$2', 'Torn$1', length + 2],
])('an error stored as %s keeps its class, which is now %s', async (stored, name, storedLength) => {
  const Renamed = createClass(name);
  const find = await loadWithExports({ Renamed });
  expect(find(`${stored}<Error`, storedLength)).toBe(Renamed.prototype);
});

test('a suffix still distinguishes two classes of one name', async () => {
  const [First, Second] = [createClass('Missing'), createClass('Missing$1')];
  const find = await loadWithExports({ First, Second });
  expect(find('Missing<Error')).toBe(First.prototype);
  expect(find('Missing$1<Error')).toBe(Second.prototype);
  expect(find('Missing$1<Error', length + 1)).toBe(Second.prototype);
  expect(find('Missing$2<Error')).toBe(Error.prototype);
});
