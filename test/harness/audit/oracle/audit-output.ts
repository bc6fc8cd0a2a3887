import { CHALLENGE_RULES, EXPLORE_RULES, isTrueOfLogs } from './command-rules.ts';
import { createControlRules } from './control-rules.ts';
import { COUNTER_RULES } from './counter-rules.ts';
import { EXCERPT_RULES } from './excerpt-rules.ts';
import { Facts, type Transcript } from './facts.ts';
import { IGNORED_RULES } from './ignored-rules.ts';
import { LASTING_RULES } from './lasting-rules.ts';
import { LOSS_RULES } from './loss-rules.ts';
import { ORIGIN_RULES } from './origin-rules.ts';
import { PATH_RULES } from './path-rules.ts';
import { REPLY_RULES } from './reply-rules.ts';
import { REPORT_RULES } from './report-rules.ts';
import type { Rule } from './rule.ts';
import { SET_RULES } from './set-rules.ts';
import { SHARED_RULES } from './shared-rules.ts';

/** What a run printed, what happened in it, and a way to run its node again. */
export interface Output {
  summary: string;
  /** The sentences of the report's opening paragraph. */
  paragraph: string[];
  /** The lines that `challenge` and `explore` would print about the run. */
  challenge: string[];
  exploration: string[];
  /** Each node's stderr. */
  logs: Record<string, string>;
  transcript: Transcript;
  rerun(options: object): Promise<Transcript>;
}

export interface Statement {
  verdict: 'true' | 'false' | 'unparsed' | 'too long';
  label: string;
  text: string;
}

const MAX_SENTENCE_LENGTH = 160;

/** These rows hold paths, commands, and the speed of the host. */
const UNAUDITED_ROWS = new Set(['results', 'report', 'repeat', 'replay', 'simulated']);

/** In other workloads, only these rows and the control runs are audited. */
const SHARED_ROWS = new Set(
  [
    ['verdict', 'operations', 'timeouts', 'messages', 'bytes', 'errors', 'throughput'],
    ['faults', 'effects', 'excerpt', 'lasted', 'progress', 'no progress', 'paragraph', 'explore'],
  ].flat(),
);

/** Splits a summary into lines, each with the label of its row. */
function splitRows(summary: string): [label: string, text: string][] {
  const [verdict, headline, , ...lines] = summary.split('\n');
  const width = /^ *\S+( \S+)*/.exec(lines[0]!)![0].length;
  let label = '';
  const rows = lines.filter(Boolean).map((line): [string, string] => {
    label = line.slice(0, width).trim() || label;
    return [label, line.slice(width).trim()];
  });
  return [
    ['verdict', verdict!],
    ['headline', headline!.replace(/^[a-z ]+: /, '')],
    ...rows.filter(([name]) => !UNAUDITED_ROWS.has(name)),
  ];
}

function auditStderr(lines: string[], logs: Output['logs']): Statement[] {
  const rows = lines.length > 0 ? lines.join('\n').split(/\n(?=last lines from )/) : [];
  return rows.map((text) => ({
    verdict: isTrueOfLogs(logs, text.split('\n')) ? 'true' : 'false',
    label: 'stderr',
    text,
  }));
}

/** Parses each line of an output into statements, and checks them against the run. */
export async function auditOutput(output: Output): Promise<Statement[]> {
  const { summary, paragraph, challenge, exploration, logs, transcript, rerun } = output;
  const facts = new Facts(transcript);
  const isKnownWorkload = facts.isSet || facts.isCounter;
  const rules: Rule[] = [
    ...[
      CHALLENGE_RULES,
      EXPLORE_RULES,
      SHARED_RULES,
      REPLY_RULES,
      IGNORED_RULES,
      EXCERPT_RULES,
      REPORT_RULES,
      LASTING_RULES,
      createControlRules(rerun),
    ].flat(),
    ...(facts.isSet ? [...SET_RULES, ...LOSS_RULES, ...ORIGIN_RULES, ...PATH_RULES] : []),
    ...(facts.isCounter ? COUNTER_RULES : []),
  ];
  const rows = splitRows(summary);
  const stderr = rows.flatMap(([label, line]) => (label === 'stderr' ? line : []));
  const statements = auditStderr(stderr, logs);
  for (const [label, line] of [
    ...rows.filter(([name]) => name !== 'stderr'),
    ...challenge.map(
      (text) => ['challenge', text.replace(/^A node did not reply in time: /, '')] as const,
    ),
    ...exploration.map((text) => ['explore', text] as const),
    ['paragraph', paragraph.join(' ')] as const,
  ]) {
    // An excerpt is a table of messages.
    for (const text of label === 'excerpt' ? [] : line.split(/(?<=[.?]) /))
      if (text.length > MAX_SENTENCE_LENGTH) statements.push({ verdict: 'too long', label, text });
    const isAudited = isKnownWorkload || SHARED_ROWS.has(label);
    let rest = isAudited ? line : (/(Without (the|any) |The failure also).*/.exec(line)?.[0] ?? '');
    while (rest !== '') {
      const text = rest;
      const found = rules.find(({ pattern }) => pattern.test(text));
      if (!found) {
        statements.push({ verdict: 'unparsed', label, text });
        break;
      }
      const [sentence, ...parts] = found.pattern.exec(text)!;
      const isTrue = await found.isTrue({ facts, label, summary, line }, ...parts);
      statements.push({ verdict: isTrue ? 'true' : 'false', label, text: sentence });
      rest = rest.slice(sentence.length);
    }
  }
  return statements;
}
