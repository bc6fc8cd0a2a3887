import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { createCliRunner } from '../../support/processes/cli-runner.ts';
import { createDirectPythonEnv } from '../../support/processes/python.ts';
import { some } from '../../support/runs.ts';

const cli = createCliRunner(createDirectPythonEnv());
const node = join(import.meta.dirname, '../nodes/python/odd.py');

const broadcast = '-w broadcast --node-count 2 --time-limit 3 --rate 20 --quiet-time 1';
const kafka = '-w kafka --node-count 1 --time-limit 4 --rate 50 --quiet-time 1';

/**
 * A variant of odd.py, the test arguments, the exit code that Maelstrom's source implies, and the
 * expected output.
 */
type Case = [kind: string, test: string, status: 0 | 1, output: RegExp];

/** By default, the verdict is unknown if a node is ignored, because it is never read. */
const asMaelstrom = `${broadcast} --maelstrom-rules`;
const clean = /^VALID[^]*Everything looks good/;
const cases: Case[] = [
  ['no_type', broadcast, 0, clean],
  [
    'stray_line',
    asMaelstrom,
    0,
    /^VALID[^]*invalid message .* does not fail the test\.\n *Node n0 printed a line that is not JSON\n *stdout, line \d+: eight req/,
  ],
  ['replies_twice', broadcast, 0, /^VALID[^]*answered twice .*\n.* more than once: .*broadcast_ok/],
  ['hands_on', broadcast, 0, clean],
  ['null_ids', broadcast, 0, clean],
  ['text_ids', broadcast, 0, clean],
  ['float_ids', broadcast, 0, clean],
  ['large_ids', broadcast, 0, clean],
  ['type_is_a_list', broadcast, 0, clean],
  ['error_between_nodes', broadcast, 0, clean],
  ['no_body', broadcast, 0, clean],
  ['stray_parts', asMaelstrom, 0, /^VALID[^]*invalid message .*\n.*\/time is not allowed/],
  ['false_name', asMaelstrom, 0, /^VALID[^]*invalid message .*\n.*with unknown src "n7"/],
  ['stranger', asMaelstrom, 0, /^VALID[^]*invalid message .*\n.*a message to unknown dest "n7"/],
  ['asks_clients', broadcast, 0, /^VALID[^]*unmatched reply .*\n.*in_reply_to is missing/],
  ['parts_too_many', broadcast, 0, /^VALID[^]*wrong reply .*\n.*\/message is not allowed/],
  [
    'error_without_code',
    broadcast,
    0,
    /^VALID[^]*wrong reply .*\n.*an error that has no integer code/,
  ],
  [
    'init_ok_with_parts',
    broadcast,
    0,
    /^VALID(?![^]*Maelstrom treats)[^]*wrong reply .*\n.*\/node_id is not allowed[^]*Maelstrom accepts this reply/,
  ],
  ['no_newline', broadcast, 1, /^INVALID[^]*n\d wrote \{.*"init_ok".* without a trailing newline/],
  ['init_okay', broadcast, 1, /^INVALID[^]*\/type must be "init_ok", found "init_okay"/],
  ['speaks_first', broadcast, 1, /^INVALID[^]*Node n\d printed a line that is not JSON/],
  ['newline_first', broadcast, 1, /^INVALID[^]*Node n\d printed a blank line/],
  [
    'null_offsets',
    kafka,
    0,
    /^VALID[^]*wrong reply .*\n.*\/offsets\/\d+ must be integer, found null/,
  ],
  ['zero_offsets', `${kafka} --strict`, 0, clean],
];

it.concurrent.each(some(cases, 3))(
  'a node with the %s variant (%s) results in exit code %d',
  async (kind, test, status, expectedOutput) => {
    const args = `test --bin ${node} ${test} -- ${kind}`.split(' ');
    const run = await cli.run(args, kind);
    expect(run.stdout).toMatch(expectedOutput);
    expect(run.status).toBe(status);
  },
);
