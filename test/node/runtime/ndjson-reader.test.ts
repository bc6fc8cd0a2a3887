import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { describe, expect, it } from '@jest/globals';
import fc from '../../support/fast-check.ts';
import { ExactNumber } from '../../../src/node/wire/json/exact-json.ts';
import { NdjsonReader } from '../../../src/node/runtime/ndjson-reader.ts';

/** Feeds the chunks to a reader and returns the parsed values and reported problems. */
async function readAll(
  chunks: Iterable<string | Buffer>,
): Promise<{ values: unknown[]; problems: string[] }> {
  const input = new PassThrough();
  const values: unknown[] = [];
  const problems: string[] = [];
  const reader = new NdjsonReader(input, (problem) => problems.push(problem));
  reader.onReadable = () => {
    for (let value = reader.read(); value !== undefined; value = reader.read()) values.push(value);
  };
  const end = new Promise<void>((resolve) => {
    reader.onEnd = resolve;
  });
  for (const chunk of chunks) if (!input.write(chunk)) await once(input, 'drain');
  input.end();
  await end;
  return { values, problems };
}

describe('NdjsonReader', () => {
  it('reads one value per line, allowing CRLF, blank lines, and no final newline', async () => {
    const { values, problems } = await readAll([
      '1\r\n\n{"a":"b"}\r\n',
      '\r\n[2]\nfalse\n0\n""\ntrue',
    ]);
    expect(values).toEqual([1, { a: 'b' }, [2], false, 0, '', true]);
    expect(problems).toEqual([]);
  });

  it('skips a byte order mark and reports UTF-16 input', async () => {
    expect(await readAll(['\uFEFF{"a":1}\n\uFEFF2\n'])).toEqual({
      values: [{ a: 1 }, 2],
      problems: [],
    });
    const utf16Input = Buffer.from('\uFEFF{"a":1}\n{"a":2}\n', 'utf16le');
    const { values, problems } = await readAll([utf16Input]);
    expect([values, problems[0]]).toEqual([[], expect.stringMatching(/UTF-16/)]);
  });

  it('ignores lines with invalid UTF-8, which would otherwise decode to the same string', async () => {
    const { values, problems } = await readAll([
      Buffer.from('"\xff"\n1\n"\xfe"\n"é"', 'latin1'),
      Buffer.from('\n2'),
    ]);
    expect(values).toEqual([1, 2]);
    expect(problems).toEqual(Array(3).fill(expect.stringMatching(/not valid UTF-8/)));
  });

  it('reports lines with invalid JSON and continues', async () => {
    const { values, problems } = await readAll(['1\nnonsense\n{"a":\n2\n', '}\n3']);
    expect(values).toEqual([1, 2, 3]);
    expect(problems).toHaveLength(3);
    expect(problems[0]).toMatch(/not valid JSON.*nonsense/);
  });

  it('reports null lines and continues', async () => {
    const { values, problems } = await readAll([
      'null\n1\n null \r\nnull\n',
      '[null]\n"null"\nnull',
    ]);
    expect(values).toEqual([1, [null], 'null']);
    expect(problems).toHaveLength(4);
  });

  it('preserves large integers after a line with an unterminated string', async () => {
    const big = '9007199254740993';
    const { values, problems } = await readAll([`"no end\n{"a":${big},"b":"${big}"}\n`, '[1]']);
    expect(values).toEqual([{ a: new ExactNumber(big), b: big }, [1]]);
    expect(problems).toEqual([expect.stringMatching(/starts with: "no end$/)]);
  });

  it('preserves a large integer that is nested 100,000 levels deep', async () => {
    const depth = 100_000;
    const deep = `${'['.repeat(depth)}9007199254740993,1e400${']'.repeat(depth)}`;
    const { values, problems } = await readAll([`${deep}\n1\n`]);
    expect([values.length, values[1], problems]).toEqual([2, 1, []]);
    let inner = values[0];
    for (let level = 1; level < depth; level++) [inner] = inner as unknown[];
    expect(inner).toEqual([new ExactNumber('9007199254740993'), Infinity]);
  });

  it('pauses the input until buffered values are read', async () => {
    const input = new PassThrough({ highWaterMark: 1 });
    const reader = new NdjsonReader(input, () => {});
    input.write('1\n');
    await new Promise(setImmediate);
    expect([input.isPaused(), input.write('2\n'), reader.read()]).toEqual([true, false, 1]);
    expect(reader.read()).toBeUndefined();
    await once(input, 'drain');
    expect(reader.read()).toBe(2);
  });

  it('rejects a line longer than 25 MB and reads the next line', async () => {
    const long = `"${'x'.repeat(25_000_000 - 2)}"`;
    const { values, problems } = await readAll([`${long}\n`, `${long}y\n`, '1\n']);
    expect(values).toEqual([long.slice(1, -1), 1]);
    expect(problems).toEqual([
      expect.stringMatching(/exceeds the message size limit of 25000000 bytes/),
    ]);
  });

  it('reads the same values for any chunk size, including splits inside a character', async () => {
    const values = fc.array(fc.jsonValue().filter((value) => value !== null));
    await fc.assert(
      fc.asyncProperty(values, fc.integer({ min: 1, max: 9 }), async (expected, size) => {
        const bytes = Buffer.from(expected.map((value) => `${JSON.stringify(value)}\n`).join(''));
        const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_, index) =>
          bytes.subarray(index * size, (index + 1) * size),
        );
        expect((await readAll(chunks)).values).toEqual(JSON.parse(JSON.stringify(expected)));
      }),
    );
  });

  it('returns the complete buffered lines after it is stopped, then ends', async () => {
    const input = new PassThrough();
    const reader = new NdjsonReader(input, () => {});
    const ended = new Promise<void>((resolve) => {
      reader.onEnd = resolve;
    });
    input.write('1\n2\n3');
    await new Promise(setImmediate);
    reader.stop();
    expect([reader.read(), reader.read(), reader.read()]).toEqual([1, 2, undefined]);
    await ended;
  });
});
