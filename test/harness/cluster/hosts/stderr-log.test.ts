import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from '@jest/globals';
import { StderrLog } from '../../../../src/harness/cluster/hosts/stderr-log.ts';

const folder = mkdtempSync(join(tmpdir(), 'node-log-'));
afterAll(() => rmSync(folder, { recursive: true }));

describe('StderrLog', () => {
  it('keeps the start and end of a log that exceeds the size limit', () => {
    const path = join(folder, 'n0.log');
    const log = new StderrLog(path);
    log.add(Buffer.from('first\n'));
    const mebibyte = Buffer.alloc(2 ** 20, '.');
    for (let count = 0; count < 70; count++) log.add(mebibyte);
    log.add(Buffer.from('\nlast'));
    log.close();
    const text = readFileSync(path, 'latin1');
    expect([text.slice(0, 6), text.slice(-5)]).toEqual(['first\n', '\nlast']);
    expect(text).toContain('bytes omitted');
    expect(text.length).toBeLessThan(66 * 2 ** 20);
  });
});
