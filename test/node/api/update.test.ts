import { describe, expect, it } from '@jest/globals';
import { RpcError, update, type UpdateInput } from 'maelstate';
import { createActor, fromPromise, toPromise } from 'xstate';

const notFoundError = new RpcError('key-does-not-exist', 'no such key');
const conflictError = new RpcError('precondition-failed', 'somebody was faster');
const addOne = {
  service: 'seq-kv' as const,
  key: 'sum',
  change: (value: unknown) => Number(value ?? 0) + 1,
  attempts: 3,
};

/**
 * Increments a counter in a fake `seq-kv` service. Each entry in `responses` is the value or error
 * for one request.
 */
async function add(responses: unknown[], input: UpdateInput = addOne) {
  const requests: object[] = [];
  const rpc = fromPromise<unknown, { body: object }>(async ({ input: { body } }) => {
    requests.push(body);
    const response = responses.shift();
    if (response instanceof RpcError) throw response;
    return { value: response };
  });
  const actor = createActor(update.provide({ actors: { rpc: rpc as never } }), { input });
  actor.subscribe({ error: () => {} });
  const output = await toPromise(actor.start()).catch((error: unknown) => error);
  return { output, asked: requests };
}

describe('update', () => {
  it('reads the value, changes it, and writes it with compare-and-set', async () => {
    const { output, asked: requests } = await add([4, undefined]);
    expect(output).toBe(5);
    expect(requests).toMatchObject([{ type: 'read' }, { type: 'cas', from: 4, to: 5 }]);
  });

  it('compares with the value that it read when `change` modifies its argument', async () => {
    const { asked: requests } = await add([{ ids: [1] }, conflictError, { ids: [1, 2] }], {
      ...addOne,
      change: (value: any) => (value.ids.push(9), value),
    });
    expect(requests[1]).toMatchObject({ from: { ids: [1] }, to: { ids: [1, 9] } });
    expect(requests[3]).toMatchObject({ from: { ids: [1, 2] }, to: { ids: [1, 2, 9] } });
  });

  it('creates a key that does not exist', async () => {
    const { output, asked: requests } = await add([notFoundError, undefined]);
    expect(output).toBe(1);
    expect(requests[1]).toMatchObject({ type: 'cas', to: 1, create_if_not_exists: true });
  });

  it('retries after a compare-and-set conflict, up to the attempt limit', async () => {
    const { output, asked: requests } = await add([
      1,
      conflictError,
      2,
      conflictError,
      3,
      conflictError,
    ]);
    expect(output).toBe(conflictError);
    expect(requests).toHaveLength(6);
  });

  it('does not retry after an indefinite error', async () => {
    const timeout = new RpcError('timeout', 'no answer');
    const { output, asked: requests } = await add([1, timeout]);
    expect(output).toBe(timeout);
    expect(requests).toHaveLength(2);
  });
});
