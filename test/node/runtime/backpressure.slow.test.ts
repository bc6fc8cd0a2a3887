import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from '@jest/globals';
import { broadcastBin } from '../../support/processes/node-process.ts';

const BROADCASTS = 100_000;
const READS = 1_000;
const MAX_MEBIBYTES = 350;

const line = (msg_id: number, body: object) =>
  `${JSON.stringify({ src: 'c1', dest: 'n0', body: { msg_id, ...body } })}\n`;

function* generateRequests(): Generator<string> {
  yield line(0, { type: 'init', node_id: 'n0', node_ids: ['n0', 'n1'] });
  yield line(1, { type: 'topology', topology: { n0: ['n1'] } });
  for (let message = 0; message < BROADCASTS; message++) {
    yield line(message + 2, { type: 'broadcast', message });
  }
  for (let read = 0; read < READS; read++) yield line(BROADCASTS + 2 + read, { type: 'read' });
}

/** Returns a process's peak resident set size in MiB. Linux only. */
function readPeakMebibytes(pid: number): number {
  const [, kibibytes] = /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
  return Number(kibibytes) / 1024;
}

/** Splits a chunked stream into lines and keeps only the first 200 characters of each. */
class LinePrefixSplitter {
  #start = '';

  /** Returns the prefixes of the lines that end in this chunk. */
  push(chunk: Buffer): string[] {
    const parts = chunk.toString('latin1').split('\n');
    const starts = parts.map((part, index) =>
      (index === 0 ? this.#start + part : part).slice(0, 200),
    );
    this.#start = starts.pop() as string;
    return starts;
  }
}

describe('bin/broadcast with a slow stdout reader', () => {
  it('replies to 100,000 broadcasts and 1,000 reads in order with bounded memory', async () => {
    const child = spawn(broadcastBin, { stdio: ['pipe', 'pipe', 'inherit'] });
    const exit = once(child, 'exit');
    child.stdin.end([...generateRequests()].join(''));

    const lines = new LinePrefixSplitter();
    const repliedIds: number[] = [];
    let [bytes, gossip, peak] = [0, 0, 0];
    for await (const chunk of child.stdout as AsyncIterable<Buffer>) {
      for (const start of lines.push(chunk)) {
        if (start.includes('"gossip"')) gossip++;
        else repliedIds.push(Number(/"in_reply_to":(\d+)/.exec(start)?.[1]));
      }
      const pauses = Math.floor((bytes + chunk.length) / 1e8) - Math.floor(bytes / 1e8);
      bytes += chunk.length;
      if (pauses === 0) continue;
      await sleep(100);
      peak = readPeakMebibytes(child.pid as number);
    }
    expect(await exit).toEqual([0, null]);
    expect(repliedIds).toEqual(Array.from({ length: 2 + BROADCASTS + READS }, (_, index) => index));
    expect(bytes).toBeGreaterThan(5e8);
    expect(gossip).toBeGreaterThan(0);
    expect(peak).toBeGreaterThan(0);
    expect(peak).toBeLessThan(MAX_MEBIBYTES);
  }, 120_000);
});
