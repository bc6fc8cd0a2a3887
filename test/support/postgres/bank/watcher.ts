import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { waitUntil } from '../../wait-until.ts';
import type { Deployment } from './deployment.ts';
import type { Picker } from './workload.ts';

/** Follows the numbered events that an account emits, and reconnects to another process as `EventSource` would. */
export class Watcher {
  readonly #id: string;
  readonly #numbers: number[] = [];
  /** The length of `#numbers` at the last check. */
  #checkedCount = 0;
  #lastEventId: string | undefined;

  constructor(deployment: Deployment, id: string, pick: Picker) {
    const ended = new AbortController();
    this.#id = id;
    deployment.cleanups.push(() => ended.abort());
    void (async () => {
      for (; !ended.signal.aborted; await delay(50))
        await this.#follow(pick(deployment.processes).port, ended.signal).catch(() => {});
    })();
  }

  /** Waits for an event with a higher number, and checks the events since the last check. */
  async expectEventsAfter(number: number, mayHaveGaps: boolean): Promise<void> {
    const numbers = this.#numbers;
    await waitUntil(() => Number(numbers.at(-1)) > number, `the watcher of ${this.#id} catches up`);
    const recent = numbers.slice(Math.max(0, this.#checkedCount - 1));
    this.#checkedCount = numbers.length;
    const jumps = recent.slice(1).flatMap((next, index) => {
      const step = next - Number(recent[index]);
      return step === 1 || (step > 1 && mayHaveGaps) ? [] : [`${recent[index]} to ${next}`];
    });
    assert.deepEqual(jumps, [], `The watcher of ${this.#id} jumped from ${jumps.join(', ')}`);
  }

  async #follow(port: number, signal: AbortSignal): Promise<void> {
    const { body } = await fetch(`http://127.0.0.1:${port}/account/${this.#id}`, {
      headers: {
        accept: 'text/event-stream',
        ...(this.#lastEventId !== undefined && { 'last-event-id': this.#lastEventId }),
      },
      signal,
    });
    let rest = '';
    for await (const text of body?.pipeThrough(new TextDecoderStream()) ?? []) {
      const messages = (rest + text).split('\n\n');
      rest = messages.pop() as string;
      for (const message of messages) {
        const [, id, data] = /^id: (.*)\ndata: (.*)/.exec(message) ?? [];
        if (data === undefined) continue;
        this.#lastEventId = id;
        for (const { number } of JSON.parse(data).emitted ?? []) this.#numbers.push(number);
      }
    }
  }
}
