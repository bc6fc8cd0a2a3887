import type { EndpointId } from '../../node/wire/message.ts';

/** The environment variable that lets the test harness simulate partitions on a node. */
export const TEST_MODE_VARIABLE = 'MAELSTATE_TEST';

/** Returns the subject on which the test harness sends a node the IDs of the senders to ignore. */
export const getPartitionSubject = (subject: string) => `${subject}.cut`;

/** The peers from which the test harness has cut a node off. Outside of a test, there are none. */
export class SimulatedPartitions {
  #blocked: readonly EndpointId[] = [];
  #onHealed: (() => void)[] = [];

  get isCut(): boolean {
    return this.#blocked.length > 0;
  }

  blocks(sender: EndpointId): boolean {
    return this.#blocked.includes(sender);
  }

  update(blocked: readonly EndpointId[]): void {
    this.#blocked = blocked;
    if (!this.isCut) for (const resolve of this.#onHealed.splice(0)) resolve();
  }

  waitUntilHealed(): Promise<void> {
    return new Promise((resolve) => this.#onHealed.push(resolve));
  }
}
