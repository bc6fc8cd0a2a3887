import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from '@jest/globals';
import { request, Type } from 'maelstate';
import { defineService, VersionedMap } from 'maelstate/raft';
import { serve } from 'maelstate/service';
import { z } from 'zod';

/** Starts a service on the test's data directory, after closing the previous one. */
type Deploy = (source: object, options?: object) => Promise<any>;

interface Refusal {
  trigger: string;
  /** Returns the outcome of the trigger, and then the data that a restarted service has. */
  run(option: object, deploy: Deploy): Promise<unknown[]>;
  off: unknown[];
  on: unknown[];
  /** Set if the program runs without a warning when the option is off. */
  isSilent?: true;
}

const refused = (text: string) => expect.stringContaining(text);
const getOutcome = (run: () => unknown) =>
  (async () => run())().then(
    () => 'ok',
    (error) => error.message,
  );

/** Defines a service whose `put` converts a time and appends it, and whose `get` counts the valid times. */
function defineTimes(
  options: object,
  convert = (at: any) => at,
  parts: any = { at: Type.Number() },
) {
  return defineService({
    requests: { put: request(parts), get: request({}, { count: Type.Number() }) },
    initial: { times: [] as any[] },
    isRead: ({ type }) => type === 'get',
    apply: {
      put: (state, { at }: any) => ({
        state: { ...state, times: [...state.times, convert(at)] },
        reply: {},
      }),
      get: (state) => ({ state, reply: { count: state.times.filter((at) => +at === 5).length } }),
    },
    ...options,
  });
}

/** Stores one write, tries another deployment, and returns to the first. */
async function tryDefinition(deploy: Deploy, define: () => object) {
  await (await deploy(defineTimes({}))).put({ at: 5 });
  let service: any;
  const outcome = await getOutcome(async () => (service = await deploy(define())));
  service ??= await deploy(defineTimes({}));
  return [outcome, (await service.get()).count];
}

const refusals: Refusal[] = [
  {
    trigger: 'a gap in previous',
    run: (option, deploy) =>
      tryDefinition(deploy, () =>
        defineTimes({ ...option, version: 3, previous: defineTimes({}) }),
      ),
    off: ['ok', 1],
    on: [refused('skips version 2'), 1],
    isSilent: true,
  },
  {
    trigger: 'a lossy initial state',
    run: (option, deploy) =>
      tryDefinition(deploy, () =>
        defineTimes({ ...option, initial: { times: [], shop: { items: VersionedMap.of() } } }),
      ),
    off: ['ok', 1],
    on: [refused('VersionedMap at state.shop.items'), 1],
  },
  {
    trigger: 'a schema that outputs a Date',
    async run(option, deploy) {
      const times = defineTimes(option, (at) => at.getTime(), z.object({ at: z.coerce.date() }));
      const outcome = await getOutcome(async () => (await deploy(times)).put({ at: 5 }));
      return [outcome, (await (await deploy(times)).get()).count];
    },
    off: ['ok', 0],
    on: [refused("isn't JSON (Date)"), 0],
  },
  {
    trigger: 'a state that gains a Date',
    async run(option, deploy) {
      const limits = { keptEntries: 3, maxState: 0.005 };
      const times = defineTimes(option, (at) => new Date(at));
      const service = await deploy(times, limits);
      const outcomes = [];
      while (outcomes.length < 80) outcomes.push(await getOutcome(() => service.put({ at: 5 })));
      const { count } = await (await deploy(times, limits)).get();
      const isComplete = count === outcomes.filter((outcome) => outcome === 'ok').length;
      return [outcomes[10], outcomes.at(-1), isComplete ? 'all writes' : 'lost writes'];
    },
    off: ['ok', 'ok', 'lost writes'],
    on: ['ok', refused('The log is full'), 'all writes'],
  },
  {
    trigger: 'a request named backup',
    async run(option, deploy) {
      const apply = { backup: () => ({ state: 'secret', reply: {} }) };
      const notes = await deploy(
        defineService({ ...option, requests: { backup: request({}) }, initial: '', apply }),
      );
      await notes.backup();
      const download = (authorize?: () => boolean) =>
        notes.fetch(new Request('http://localhost/backup'), authorize);
      return [(await download(() => true)).status, await (await download()).text()];
    },
    off: [200, expect.stringContaining('secret')],
    on: [403, expect.stringContaining('secret')],
  },
];

describe.each(refusals)('with $trigger', ({ run, off, on, isSilent }) => {
  let service: any;
  const logs: string[] = [];
  const createDeploy = (): Deploy => {
    const dataDir = mkdtempSync(join(tmpdir(), 'strict-'));
    const log = (text: string) => logs.push(text);
    return async (source, options) => {
      await service?.close();
      return (service = await serve(source as never, { dataDir, log, ...options }));
    };
  };
  afterEach(async () => {
    await service?.close();
  });

  test('a service without strictData continues, and its warning names the option', async () => {
    expect(await run({}, createDeploy())).toEqual(off);
    expect(logs.some((line) => line.includes('strictData'))).toBe(!isSilent);
  });

  test('strictData refuses, and nothing acknowledged is lost', async () => {
    expect(await run({ strictData: true }, createDeploy())).toEqual(on);
  });
});
