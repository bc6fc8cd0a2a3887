import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { startNode } from 'maelstate/testing';
import broadcast from '../../machines/broadcast/broadcast.ts';
import echo from '../../machines/echo/echo.ts';
import gCounter from '../../machines/g-counter/g-counter.ts';
import kafka from '../../machines/kafka/kafka.ts';
import txnRwRegister from '../../machines/txn-rw-register/txn-rw-register.ts';
import uniqueIds from '../../machines/unique-ids/unique-ids.ts';
import { createCliRunner } from '../support/processes/cli-runner.ts';

const nodes = {
  echo,
  'unique-ids': uniqueIds,
  broadcast,
  'g-counter': gCounter,
  kafka,
  'txn-rw-register': txnRwRegister,
};
const page = readFileSync(
  join(import.meta.dirname, '../../docs/tutorials/gossip-glomers.md'),
  'utf8',
);
const cli = createCliRunner();

/** Parses the table of messages. A row with an empty first cell continues the previous workload. */
function parseMessageTable(): [name: string, request: string, reply: string][] {
  let name = '';
  return [...page.matchAll(/^\| (.*?) *\| `({.*?})` *\| `({.*?})` *\|$/gm)].map(
    ([, firstCell = '', request = '', reply = '']) => {
      name = firstCell.replaceAll('`', '') || name;
      return [name, request, reply];
    },
  );
}

describe('the Gossip Glomers tutorial', () => {
  it('lists the messages of every challenge workload', () => {
    expect(new Set(parseMessageTable().map(([name]) => name))).toEqual(new Set(Object.keys(nodes)));
  });

  it.each(parseMessageTable())(
    '%s: the reply to %s has the documented type and fields',
    async (name, request, reply) => {
      const node = startNode(nodes[name as keyof typeof nodes], { nodeIds: ['n0'] });
      const { in_reply_to: _, msg_id: __, ...fields } = await node.ask(JSON.parse(request));
      const documented = JSON.parse(reply);
      expect(Object.keys(fields).toSorted()).toEqual(Object.keys(documented).toSorted());
      expect(fields.type).toBe(documented.type);
    },
  );

  it('shows a command for every challenge', async () => {
    const { stdout } = await cli.run(['challenge']);
    const ids = [...stdout.matchAll(/^(\d\w?) /gm)].map(([, id]) => id);
    const documentedIds = [...page.matchAll(/^npx maelstate challenge (\w+) /gm)].map(
      ([, id]) => id,
    );
    expect([...new Set(documentedIds)].toSorted()).toEqual(ids.toSorted());
  });
});
