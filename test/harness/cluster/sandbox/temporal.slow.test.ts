import { execFileSync } from 'node:child_process';
import crypto from 'node:crypto';
import { expect, test } from '@jest/globals';

test('Temporal.Now and randomUUIDv7 follow the simulated clock and the seed', () => {
  const time = 0x01_23_45_67_89_ab;
  const flags = 'Temporal' in globalThis ? [] : ['--harmony-temporal'];
  const args = [...flags, '--import', 'maelstate/typescript', 'read-clocks.mjs', String(time)];
  const startedAt = Date.now();
  const output = execFileSync(process.execPath, args, {
    cwd: import.meta.dirname,
    encoding: 'utf8',
  });
  const { pairs, outside } = JSON.parse(output);
  const [date, timeOfDay] = new Date(time + 9 * 3_600_000).toISOString().split(/[TZ]/);
  const uuid = expect.stringMatching(/^01234567-89ab-7[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
  for (const [first, second] of pairs) {
    expect(first).toEqual({
      instant: time,
      zoned: time,
      dateTime: new Date(time).toISOString().slice(0, -1),
      date,
      time: timeOfDay,
      ...('randomUUIDv7' in crypto && { uuid }),
    });
    expect(second).toEqual(first);
  }
  expect(outside.instant).toBeGreaterThanOrEqual(startedAt);
});
