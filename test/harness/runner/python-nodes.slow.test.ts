import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { createCliRunner, cliBin } from '../../support/processes/cli-runner.ts';
import { createDirectPythonEnv } from '../../support/processes/python.ts';
import { some } from '../../support/runs.ts';

const cli = createCliRunner(createDirectPythonEnv());
cpSync(join(import.meta.dirname, '../nodes/python'), cli.folder, { recursive: true });

/** The code in broadcast.py that handles a new value. */
const broadcastHandlerCode = `        if m not in values:
            values.append(m)
            for n in neighbors:
                if n != msg["src"]:
                    send(n, {"type": "broadcast", "message": m})
        if "msg_id" in body:
            reply(msg, {"type": "broadcast_ok"})
`;
const acknowledgeCode = 'reply(msg, {"type": "broadcast_ok"})';
const readReplyCode = 'reply(msg, {"type": "read_ok", "messages": values})';

/** Nodes with one bug each, created by replacing text in a correct node. */
const bugs: Record<string, [node: string, find: string, replacement: string]> = {
  keeps_doubles: [
    'broadcast',
    broadcastHandlerCode,
    `        values.append(m)
        if msg["src"].startswith("c"):
            for n in 2 * node_ids:
                if n != node_id: send(n, {"type": "broadcast", "message": m})
            ${acknowledgeCode}
`,
  ],
  forwards_for_ever: [
    'broadcast',
    broadcastHandlerCode,
    `        values.append(m)
        for n in neighbors: send(n, {"type": "broadcast", "message": m})
        if "msg_id" in body: ${acknowledgeCode}
`,
  ],
  forwards_nothing: [
    'broadcast',
    broadcastHandlerCode,
    `        values.append(m)\n        ${acknowledgeCode}\n`,
  ],
  wrong_field: ['broadcast', '"messages": values', '"values": values'],
  replies_a_set: ['broadcast', '"messages": values', '"messages": set(values)'],
  reads_nothing: ['broadcast', '"messages": values', '"messages": []'],
  ignores_reads: ['broadcast', readReplyCode, 'pass'],
  no_flush: ['broadcast', ', flush=True', ''],
  no_in_reply_to: ['broadcast', 'body["in_reply_to"] = msg["body"]["msg_id"]', 'pass'],
  prints: ['broadcast', '    pass\n', '    print("got", t, flush=True)\n'],
  counter_key_error: ['counter', ' if r["type"] == "read_ok" else 0', ''],
};

for (const [name, [node, find, replacement]] of Object.entries(bugs)) {
  const source = readFileSync(join(cli.folder, `${node}.py`), 'utf8');
  if (!source.includes(find)) throw new Error(`${node}.py does not contain ${find}`);
  writeFileSync(join(cli.folder, `${name}.py`), source.replace(find, replacement), { mode: 0o755 });
}

const broadcast = '-w broadcast --node-count 5 --time-limit 3 --rate 10';

/** A node, the test arguments, Maelstrom's verdict for those arguments, and the expected output. */
type Case = [node: string, test: string, verdict: 'valid' | 'invalid', output: RegExp];

const cases: Case[] = [
  // This node has a bug but passes in Maelstrom, so the harness only warns.
  ['keeps_doubles', broadcast, 'valid', /repeated .*This alone does not fail the test\./],
  [
    'counter_key_error',
    '-w g-counter --time-limit 3 --rate 20',
    'invalid',
    /^INVALID.*\n.*\n\n *error {2}.* n0, n1, n2[^]*KeyError: 'value'\n[^]*key_error\.py", line \d+, in /,
  ],
  [
    'unique_ids',
    '-w unique-ids --time-limit 5 --rate 200 --availability total --nemesis partition',
    'valid',
    /untested .*: fault partition\. .* does not fail the test\./,
  ],
  [
    'wrong_field',
    broadcast,
    'invalid',
    /Expected \{"type": "read_ok", .*"messages": \[any JSON, …\]/,
  ],
  ['counter', '-w g-counter --time-limit 5 --rate 50 --nemesis partition', 'valid', /sum/],
  ['echo', '-w echo --node-count 1 --time-limit 3', 'valid', /^VALID/],
  ['echo_in_place', '-w echo --node-count 1 --time-limit 3', 'invalid', /\/note is not allowed/],
  ['broadcast', broadcast, 'valid', /^VALID/],
  ['replies_a_set', broadcast, 'invalid', /Object of type set is not JSON serializable/],
  ['reads_nothing', broadcast, 'invalid', /lost {2}/],
  ['ignores_reads', broadcast, 'invalid', /no success {2}No read .*\n *nothing read {2}No/],
  ['no_flush', broadcast, 'invalid', /flush/],
  ['no_in_reply_to', broadcast, 'invalid', /in_reply_to is missing/],
  ['forwards_nothing', broadcast, 'invalid', /no replication {2}[^]*lost {2}\d+ values/],
  ['forwards_nothing', `${broadcast} --node-count 1`, 'valid', /^VALID/],
  ['prints', broadcast, 'invalid', /a line that is not JSON/],
];

it.concurrent.each(some(cases, 2))(
  '%s.py (%s) is %s, as in Maelstrom',
  async (node, test, verdict, expectedOutput) => {
    // PYTHONUNBUFFERED would hide a missing flush, which is a common beginner's bug.
    const command = `env -u PYTHONUNBUFFERED ${cliBin} test --bin ../${node}.py --node-count 3 ${test}`;
    const { status, stdout } = await cli.runShell(command, `in ${node} ${test.length}`);
    expect(stdout).toMatch(expectedOutput);
    expect(status).toBe(verdict === 'valid' ? 0 : 1);
  },
);

it.concurrent('forwards_for_ever.py fails challenge 3b', async () => {
  const command =
    'challenge 3b --bin ../forwards_for_ever.py --time-limit 3 --seed 1 --max-messages 50000';
  const { status, stdout } = await cli.run(command.split(' '), 'loop');
  expect(stdout).toMatch(/Message limit exceeded[^]* loop {2}Nodes sent many duplicate messages/);
  const [, headline] = /^[A-Z]+ {2}broadcast: .*\n(.*)/m.exec(stdout)!;
  expect(stdout.split(headline!)).toHaveLength(2);
  expect(status).toBe(1);
});
