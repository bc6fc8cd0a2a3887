import { stateIn } from 'xstate';
import { SeededRandom } from './seeded-random.ts';
import { actionNames, guardNames, type Trace } from './implementations.ts';

export const eventTypes = ['a', 'b', 'c', 'd', 'mouse.up', 'mouse.down', 'later', 'mouse', 'other'];
const descriptors = ['a', 'a', 'b', 'b', 'c', 'd', 'later', 'mouse.up', 'mouse.*', '*', 'b.*'];

type Config = Record<string, unknown>;

const escapeDots = (name: string) => name.replaceAll('.', '\\.');

/** Generates the config of a random machine with up to about `size` states. */
export function generateChart(seed: number, size: number, trace: Trace): Config {
  const chart = new ChartGenerator(new SeededRandom(seed), size, trace);
  return chart.create();
}

class ChartGenerator {
  readonly #random: SeededRandom;
  readonly #trace: Trace;
  /**
   * Whether the machine uses the `*` wildcard. Such a machine gets no `onSnapshot` handlers,
   * because a snapshot event could restart the invoked actor and loop forever.
   */
  readonly #hasWildcards: boolean;
  #budget: number;
  #count = 0;
  /** The IDs of possible transition targets, including history states. */
  readonly #ids: string[] = [];
  /** Callbacks that choose transition targets after all states exist. */
  readonly #pendingTargets: (() => void)[] = [];

  constructor(random: SeededRandom, size: number, trace: Trace) {
    this.#random = random;
    this.#budget = size;
    this.#trace = trace;
    this.#hasWildcards = random.chance(60);
  }

  create(): Config {
    const random = this.#random;
    const root = this.#generateState(0, 'root');
    for (const assignTarget of this.#pendingTargets) assignTarget();
    return {
      ...root,
      id: 'root',
      context: { n: random.nextInt(4), fuel: 6, kids: [] },
      output: ({ context, event }: any) => ({ n: context.n, event }),
      options: { maxIterations: 40 },
    };
  }

  #generateState(depth: number, parentType: string): Config {
    const random = this.#random;
    const id = depth === 0 ? 'root' : `s${++this.#count}${this.#count % 4 === 0 ? '.v1' : ''}`;
    this.#budget--;
    const type = this.#chooseStateType(depth, parentType);
    const config: Config = { id };
    if (type === 'history') {
      this.#ids.push(id, id, id); // history states are rare, so target them more often
      return { ...config, type, history: random.pick(['shallow', 'deep']) };
    }
    if (depth > 0) this.#ids.push(id);
    if (random.chance(40)) config['entry'] = this.#generateActions(2);
    if (random.chance(40)) config['exit'] = this.#generateActions(2);
    if (random.chance(20)) config['tags'] = [`tag${random.nextInt(3)}`];
    if (random.chance(10)) config['meta'] = { id };
    if (type === 'final') {
      if (random.chance(50)) config['output'] = ({ context }: any) => context.n;
      return { ...config, type };
    }
    if (type !== 'atomic') this.#addStates(config, type, depth);
    this.#addTransitions(config, id, type);
    if (random.chance(8)) config['invoke'] = this.#generateInvoke(id);
    return config;
  }

  #chooseStateType(depth: number, parentType: string): string {
    const random = this.#random;
    if (depth > 3 || (depth > 0 && this.#budget <= 0)) return 'atomic';
    if (depth === 0) return random.pick(['compound', 'compound', 'parallel']);
    const kinds = ['atomic', 'atomic', 'compound', 'compound', 'parallel'];
    if (parentType === 'compound') return random.pick([...kinds, 'final', 'history']);
    if (parentType === 'parallel') return random.pick([...kinds, ...kinds, 'final', 'history']);
    return random.pick(kinds);
  }

  #addStates(config: Config, type: string, depth: number): void {
    const random = this.#random;
    const states: Record<string, Config> = {};
    const count = type === 'parallel' ? 1 + random.nextInt(3) : 2 + random.nextInt(3);
    for (let index = 0; index < count; index++) {
      // Integer-like keys are enumerated first, regardless of insertion order.
      const key = random.chance(10)
        ? String(9 - index)
        : (['k', 'k.1', 'k2'][index] ?? `k.${index}`);
      states[key] = this.#generateState(depth + 1, type);
    }
    const nonHistoryKeys = Object.keys(states).filter((key) => states[key]?.['type'] !== 'history');
    if (nonHistoryKeys.length === 0) states['k9'] = { id: `s${++this.#count}` };
    config['states'] = states;
    if (type === 'parallel') config['type'] = 'parallel';
    else config['initial'] = this.#generateInitial(nonHistoryKeys[0] ?? 'k9');
    for (const state of Object.values(states)) {
      if (state['type'] !== 'history' || !random.chance(60)) continue;
      state['target'] = escapeDots(
        random.pick(nonHistoryKeys.length > 0 ? nonHistoryKeys : ['k9']),
      );
    }
    if (random.chance(30)) config['onDone'] = this.#generateTransition('compound');
  }

  #generateInitial(target: string): unknown {
    return this.#random.chance(30) ? { target, actions: this.#generateActions(2) } : target;
  }

  #addTransitions(config: Config, id: string, type: string): void {
    const random = this.#random;
    const on: Record<string, unknown> = {};
    for (const descriptor of random.array(4, () => random.pick(descriptors))) {
      if (descriptor === '*' && !this.#hasWildcards) continue;
      on[descriptor] = random.chance(4)
        ? undefined
        : random.chance(30)
          ? random.array(3, () => this.#generateTransition(type))
          : this.#generateTransition(type);
    }
    config['on'] = on;
    if (random.chance(15)) config['always'] = random.array(2, () => this.#generateEventless(type));
    if (random.chance(15)) {
      config['after'] = {
        [random.pick(['10', 'wait', 'fixed'])]: random.chance(50)
          ? [this.#generateTransition(type)]
          : this.#generateTransition(type),
      };
    }
    // XState can't route to an ID with a dot.
    if (id !== 'root' && random.chance(5) && !id.includes('.'))
      config['route'] = random.chance(50) ? {} : { guard: 'isEven' };
  }

  #generateTransition(type: string): Config {
    const random = this.#random;
    const config: Config = {};
    if (random.chance(45)) config['guard'] = this.#generateGuard();
    if (random.chance(75))
      config['actions'] = random.chance(10) ? 'note' : this.#generateActions(3);
    if (random.chance(15)) config['reenter'] = true;
    if (random.chance(60)) this.#addTarget(config, type);
    return config;
  }

  #addTarget(config: Config, type: string): void {
    const random = this.#random;
    const hasMultipleTargets = random.chance(8);
    const draws = [random.nextInt(1000), random.nextInt(1000)];
    this.#pendingTargets.push(() => {
      const ids = draws.map((draw) => escapeDots(`#${this.#ids[draw % this.#ids.length]}`));
      config['target'] = hasMultipleTargets ? [...new Set(ids)] : ids[0];
    });
    void type;
  }

  /**
   * Generates an eventless transition. Most consume fuel so that they terminate. The rest can
   * trigger the infinite loop error, which stops the actor.
   */
  #generateEventless(type: string): Config {
    const random = this.#random;
    const config = this.#generateTransition(type);
    if (random.chance(90)) {
      config['guard'] = random.pick(['hasFuel', 'both', 'hasFuel']);
      config['actions'] = ['burn', ...((config['actions'] as unknown[] | undefined) ?? [])].flat();
    }
    return config;
  }

  #generateInvoke(id: string): Config {
    const random = this.#random;
    return {
      src: random.pick(['kid', 'talker']),
      id: `invoked-${id}`,
      input: ({ context }: any) => context.n,
      ...(random.chance(50) && { onDone: this.#generateTransition('atomic') }),
      ...(random.chance(50) && { onError: this.#generateTransition('atomic') }),
      ...(!this.#hasWildcards && random.chance(60) && { onSnapshot: { actions: 'note' } }),
    };
  }

  #generateActions(maxCount: number): unknown[] {
    return this.#random.array(maxCount, () => this.#generateAction());
  }

  #generateAction(): unknown {
    const random = this.#random;
    if (random.chance(1)) return 'fail';
    if (random.chance(12)) return { type: 'note', params: { p: random.nextInt(9) } };
    if (random.chance(6))
      return { type: 'note', params: ({ context, event }: any) => [context.n, event.type] };
    if (random.chance(6)) return { type: 'bump', params: { by: random.nextInt(3) } };
    if (random.chance(6)) return ({ context }: any) => void this.#trace.push(['inline', context.n]);
    return random.pick(actionNames);
  }

  #generateGuard(): unknown {
    const random = this.#random;
    if (random.chance(1)) return 'fails';
    if (random.chance(20)) return { type: 'below', params: { limit: random.nextInt(8) } };
    if (random.chance(10)) return { type: 'below', params: () => ({ limit: 4 }) };
    if (random.chance(6)) return 'alias';
    if (random.chance(10)) return stateIn(escapeDots(`#${this.#ids[0] ?? 'root'}`) as never);
    if (random.chance(10)) {
      return ({ context, event }: any) => {
        this.#trace.push(['guard', context.n, event.type]);
        return context.n % 3 !== 0;
      };
    }
    return random.pick(guardNames);
  }
}
