/*
 * The oracle of the generated test. It knows what the scenario did, and what each process has reported in
 * its replies, `/ready`, `/status`, and log. Its rules come from docs/reference/gossip-limits.md.
 *
 * A _fact_ is `uN`, the creation of that key, or `dN`, its deletion. A deletion also writes the key
 * `dN`, so a process that has once known a fact must always know it.
 */

export type Facts = Set<string>;

/** The known facts about one process. */
export interface Observed {
  name: string;
  facts: Facts;
  /** Until the process is ready: the facts that each of its possible sources has. */
  owed: Facts | undefined;
  /** The facts that were in the stream at its start, and that each of its answers must have. */
  stored: Facts;
}

const intersect = (a: Facts, b: Facts) => new Set([...a].filter((fact) => b.has(fact)));
const summarize = (facts: string[]) => `${facts.length} facts, such as ${facts[0]}`;

export class Oracle {
  /** The first violation of each rule. */
  readonly problems = new Map<string, string>();
  readonly #running = new Set<Observed>();
  /** The acknowledged facts whose loss nothing excuses so far. */
  readonly #required: Facts = new Set();
  /** The facts that vanished in a stop that succeeded. A later kill doesn't excuse them. */
  readonly #unexplained: Facts = new Set();
  /** The facts that the stream has accepted since an operator last emptied it. */
  readonly #stored: Facts = new Set();
  /** The facts of each data directory. */
  readonly #disks: Facts[] = [];

  report(rule: string, text: string): void {
    if (!this.problems.has(rule)) this.problems.set(rule, text);
  }

  addDisk(): Facts {
    const facts: Facts = new Set();
    this.#disks.push(facts);
    return facts;
  }

  /** @param facts The facts of its data directory, which it adds to from now on. */
  recordStart(name: string, facts: Facts = new Set()): Observed {
    const others = [...this.#running].map((other) => other.owed ?? other.facts);
    const owed = others.reduce(intersect, new Set(others[0]));
    const observed = { name, facts, owed, stored: new Set(this.#stored) };
    this.#running.add(observed);
    return observed;
  }

  /** @param text A whole message that the stream has accepted. */
  recordStored(text: string): void {
    for (const [, fact] of text.matchAll(/"([ud]\d+)"/g)) this.#stored.add(fact!);
  }

  recordAnswer({ name, stored }: Observed, lacking: readonly string[]): void {
    const missing = lacking.filter((fact) => stored.has(fact));
    if (missing.length > 0)
      this.report("answers have the stream's writes", `${name} lacked ${summarize(missing)}`);
  }

  recordAcknowledgment(writer: Observed, fact: string): void {
    writer.facts.add(fact);
    this.#required.add(fact);
  }

  /** @param known The reader's facts when the read started. */
  recordRead(reader: Observed, known: readonly string[], keys: readonly string[]): void {
    const present = new Set(keys.filter((key) => /^[ud]\d/.test(key)));
    const deleted = keys.filter((key) => key[0] === 'd').map((key) => `u${key.slice(1)}`);
    const returned = deleted.filter((key) => present.has(key));
    if (returned.length > 0) this.report('deletions last', `${reader.name} shows ${returned[0]}`);
    for (const fact of deleted) present.add(fact);
    this.recordAnswer(
      reader,
      [...reader.stored].filter((fact) => !present.has(fact)),
    );
    const forgotten = known.filter((fact) => !present.has(fact));
    if (forgotten.length > 0)
      this.report('reads only grow', `${reader.name} forgot ${summarize(forgotten)}`);
    for (const fact of present) {
      reader.facts.add(fact);
      this.#unexplained.delete(fact);
    }
  }

  /** Call this right after a read of the process. */
  recordReady(ready: Observed, isExcused: boolean): void {
    const missing = [...ready.owed!].filter((fact) => !ready.facts.has(fact));
    if (missing.length > 0 && !isExcused)
      this.report('ready means data', `${ready.name} was ready without ${summarize(missing)}`);
    ready.owed = undefined;
    // It can now be the source of the others, even if it has given up.
    for (const other of this.#running) other.owed &&= intersect(other.owed, ready.facts);
  }

  /**
   * Call this right after reading every process that can be read.
   *
   * @param loss Whether the end may lose writes. It is `unknown` if it may not, but they may have gone
   *   to a process that can't be read now.
   */
  recordEnd(ended: Observed, loss: 'excused' | 'unknown' | 'forbidden'): void {
    this.#running.delete(ended);
    this.#recordLoss(loss);
  }

  /** Call this right after reading every process. A stop may have left its writes only in the stream. */
  recordPurge(): void {
    this.#unexplained.clear();
    this.#stored.clear();
    for (const { stored } of this.#running) stored.clear();
    this.#recordLoss('excused');
  }

  #recordLoss(loss: 'excused' | 'unknown' | 'forbidden'): void {
    const holders = [...this.#disks, ...[...this.#running].map(({ facts }) => facts)];
    for (const fact of this.#required) {
      if (holders.some((facts) => facts.has(fact))) continue;
      if (loss === 'forbidden') this.#unexplained.add(fact);
      if (loss === 'excused' && !this.#unexplained.has(fact)) this.#required.delete(fact);
    }
  }

  /** Returns the acknowledged facts that a process must have in the end, but doesn't. */
  listMissing({ facts }: Observed): string[] {
    return [...this.#required].filter((fact) => !facts.has(fact));
  }
}
