import type { Frame } from '../../../harness/player/frame.ts';
import { spellOut } from '../../../replication/gossip/protocol/spell-out.ts';
import { MessageTable, type DiagramMessage } from '../../shared/space-time/message-table.ts';

/**
 * Builds the message table for a run's timeline. Time is measured in steps: the effects of step 3
 * fall between 2 and 3.
 */
export function buildStepMessageTable(frames: readonly Frame[]): MessageTable {
  const table = new MessageTable([], 'step');
  const sentById = new Map<number, DiagramMessage>();
  for (const [step, { effects }] of frames.entries()) {
    for (const [effectIndex, effect] of effects.entries()) {
      if (!('message' in effect)) continue;
      const { id, src, dest, body, label } = effect.message;
      const time = step + (effectIndex + 1) / (effects.length + 1);
      if (effect.type === 'sent') {
        const text = JSON.stringify(spellOut(body));
        // Matches the label on the stage.
        const [type = body.type] = /^[\p{L}_-]+/u.exec(label) ?? [];
        const message = { id, src, dest, type, label, body: text, sentAt: time, arrivedAt: [] };
        sentById.set(id, table.add(message));
        continue;
      }
      const message = sentById.get(id);
      if (!message) continue; // a node process sent it between steps
      if (effect.type === 'arrived') table.recordArrival(message, time);
      else message.lostTo = 'lost';
    }
  }
  return table;
}
