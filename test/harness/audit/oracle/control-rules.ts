import { COUNTER_RULES, hasDiverged } from './counter-rules.ts';
import { Facts, type Transcript } from './facts.ts';
import { LASTING_RULES } from './lasting-rules.ts';
import { LOSS_RULES } from './loss-rules.ts';
import { ORIGIN_RULES } from './origin-rules.ts';
import { PATH_RULES } from './path-rules.ts';
import { REPLY_RULES } from './reply-rules.ts';
import { type Context, isAbout, isSameSet, rule, type Rule, toNodes } from './rule.ts';
import { getMissingValues } from './set-facts.ts';
import { SET_RULES } from './set-rules.ts';
import { SHARED_RULES } from './shared-rules.ts';

const FAULT = String.raw`the \S+(?: of [n\d, ad]+)? at \d+\.\d+ s`;
const WITHOUT = `Without (any fault|these \\d+ faults|${FAULT}(?:(?:, | and )${FAULT})*), `;

/** Returns whether a run has the kind of failure that the original run's headline states. */
function fails(control: Facts, original: Facts): boolean {
  const { type } = original.transcript.results.findings.find(
    ({ evidence }) => evidence[0]?.isTried,
  )!;
  const isAboutData = ['lost', 'hidden', 'wrong sum', 'not converged'].includes(type);
  if (isAboutData && control.isSet) return getMissingValues(control).certain.length > 0;
  if (isAboutData && control.isCounter)
    return control.nodes.some((node) => hasDiverged(control, node));
  return control.transcript.results.findings.some((finding) => finding.type === type);
}

/** Creates the rules for statements about the same operations with fewer faults. */
export function createControlRules(rerun: (options: object) => Promise<Transcript>): Rule[] {
  async function runWithout({ facts }: Context, faults: string): Promise<Facts> {
    const { options, schedule } = facts.transcript;
    const named = [...faults.matchAll(/the (\S+)( of .+?)? at (\S+) s/g)];
    const rest = schedule.filter(
      ({ kind, from, nodes = [] }) =>
        faults !== 'any fault' &&
        !named.some(
          ([, name, of, at]) =>
            name === kind && isAbout(at!, from) && isSameSet(toNodes(of), nodes),
        ),
    );
    const operations = facts.operations
      .filter(({ isFinal }) => !isFinal)
      .map(({ start, worker, f, input }) => ({
        time: Math.round(start * 1e9),
        worker,
        f,
        value: input,
      }));
    return new Facts(await rerun({ ...options, schedule: rest, operations }));
  }

  /** Checks a statement about a control run with the rules for any other run. */
  async function describes(context: Context, facts: Facts, text: string): Promise<boolean> {
    if (!facts.isSet && !facts.isCounter) return true;
    const rules = [
      SHARED_RULES,
      REPLY_RULES,
      LASTING_RULES,
      facts.isSet ? SET_RULES : COUNTER_RULES,
    ].flat();
    const found = rules.find(({ pattern }) => pattern.test(text));
    const parts = found?.pattern.exec(text)!.slice(1) ?? [];
    return found !== undefined && found.isTrue({ ...context, facts, label: 'control' }, ...parts);
  }

  const controlRule = (
    ending: string,
    isTrue: (control: Facts, context: Context, part: string) => boolean | Promise<boolean>,
  ) =>
    rule(WITHOUT + ending, async (context, faults, part) =>
      isTrue(await runWithout(context, faults), context, part),
    );

  return [
    rule('In that run: TEXT', async (context, text) => {
      const control = { ...context, facts: await runWithout(context, 'any fault'), line: text };
      const rules = [SHARED_RULES, LOSS_RULES, ORIGIN_RULES, PATH_RULES, SET_RULES].flat();
      for (let rest = text; rest !== '';) {
        const found = rules.find(({ pattern }) => pattern.test(rest));
        const [sentence = '', ...parts] = found?.pattern.exec(rest) ?? [];
        if (!(await found?.isTrue(control, ...parts))) return false;
        rest = rest.slice(sentence.length);
      }
      return true;
    }),
    rule('The failure also occurs without any faults', async (context) =>
      fails(await runWithout(context, 'any fault'), context.facts),
    ),
    controlRule('this does not happen', (control, { facts }) => !fails(control, facts)),
    controlRule('values are still missing', (control, { facts }) => fails(control, facts)),
    controlRule('value (\\S+) is not missing, but other values still are', (control, _, value) => {
      const { certain } = getMissingValues(control);
      return certain.length > 0 && !certain.includes(JSON.parse(value));
    }),
    controlRule(
      'the test reports: TEXT',
      async (control, context, text) =>
        control.transcript.results.findings.length > 0 && describes(context, control, text),
    ),
    controlRule(
      '((?:[^.]|\\.\\d)+)',
      async (control, context, text) =>
        !fails(control, context.facts) && describes(context, control, text),
    ),
  ];
}
