import { createRandom } from './random.ts';
import type { Build } from './sandbox.ts';
import { Scheduler } from './scheduler.ts';
import type { JetStreamMode } from './simulated-jetstream.ts';
import { SimulatedNats } from './simulated-nats.ts';
import { type ProcessOptions, SimulatedProcess } from './simulated-process.ts';

/** Whole gossip services and their NATS server, in simulated time. A seed determines the run. */
export class World {
  readonly scheduler = new Scheduler();
  readonly nats: SimulatedNats;
  readonly random;
  readonly build: Build;
  readonly processes: SimulatedProcess[] = [];

  constructor(
    build: Build,
    { seed = 1, maxPayload = 2 ** 20, jetstream = 'absent' as JetStreamMode } = {},
  ) {
    this.build = build;
    this.random = createRandom(seed);
    this.nats = new SimulatedNats(this.scheduler, maxPayload, jetstream);
  }

  start(options: ProcessOptions = {}): SimulatedProcess {
    const started = new SimulatedProcess(this, { name: `p${this.processes.length}`, ...options });
    this.processes.push(started);
    return started;
  }

  /** Starts a process, and runs until `serve()` has resolved. */
  async join(options?: ProcessOptions): Promise<SimulatedProcess> {
    const joined = this.start(options);
    await this.scheduler.settle(joined.started);
    if (joined.failure) throw new Error(joined.failure);
    return joined;
  }

  run(ms: number): Promise<void> {
    return this.scheduler.run(ms);
  }

  /** Runs until a condition holds, and returns how long that took. */
  async waitUntil(condition: () => unknown, limitMs = 120_000): Promise<number> {
    const startedAt = this.scheduler.time;
    while (!(await condition())) {
      if (this.scheduler.time - startedAt > limitMs)
        throw new Error(`After ${limitMs} ms, still not: ${condition}`);
      await this.run(20);
    }
    return this.scheduler.time - startedAt;
  }

  end(): void {
    for (const each of this.processes) each.kill();
  }
}
