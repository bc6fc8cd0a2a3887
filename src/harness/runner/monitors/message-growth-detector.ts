import type { Journal, NetworkMessage } from '../../cluster/network/network.ts';
import { isClient } from '../../cluster/network/network.ts';
import { createHintFinding } from '../../checkers/finding.ts';
import type { HistoryEvent } from '../../history/history.ts';

/**
 * An array in a message is reported only if it exceeds both this length and
 * `MAX_ITEMS_PER_OPERATION` items per client operation.
 */
const MIN_REPORTED_LENGTH = 1000;
const MAX_ITEMS_PER_OPERATION = 10;

/**
 * Detects arrays in messages between nodes that are far longer than the client operations can
 * explain. The usual cause is merging gossip without removing duplicates.
 */
export class MessageGrowthDetector implements Journal {
  readonly finding = createHintFinding(
    'growing messages',
    'Arrays in messages between nodes have far more items than there were client operations.',
  );
  #operationCount = 0;
  #longest = MIN_REPORTED_LENGTH;

  add({ type }: HistoryEvent): void {
    if (type === 'invoke') this.#operationCount++;
  }

  sent({ src, dest, body }: NetworkMessage): void {
    if (isClient(src) || isClient(dest)) return;
    for (const [name, value] of Object.entries(body)) {
      if (!Array.isArray(value) || value.length <= this.#longest) continue;
      if (value.length <= MAX_ITEMS_PER_OPERATION * this.#operationCount) continue;
      this.#longest = value.length;
      const observation = `${src} sent ${dest} a ${JSON.stringify(body.type)} message with ${value.length} items in "${name}" after only ${this.#operationCount} client ${this.#operationCount === 1 ? 'operation' : 'operations'}`;
      this.finding.count = 1;
      const explanation = `${observation}. Check that the node removes duplicates`;
      this.finding.evidence[0] = { why: [explanation] };
      this.finding.sentence = explanation;
    }
  }
}
