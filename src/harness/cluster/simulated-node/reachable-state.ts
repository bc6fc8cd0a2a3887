import type { BundleCode } from '../../../node/api/define-node.ts';
import { getOrAdd } from '../../utils/get-or-add.ts';
import { hasPrivateFields } from '../../utils/private-fields.ts';
import { readClosureVariables } from './closure-variables.ts';
import { isPureFunction } from './validate-view.ts';

/** A value, the function that can reach it, and the variable through which it does. */
export interface Part {
  root: string;
  variable: string;
  value: unknown;
}

/** Returns the contents of an object that count, or `undefined` if all of them do. */
type SelectContents = (
  value: object,
  isUsers: (target: Function) => boolean,
) => unknown[] | undefined;

type Variables = [name: string, value: unknown][];

/** Everything that some functions can reach in one copy of their module, except a library's own data. */
export class ReachableState {
  /** The parts when this object was created. */
  readonly parts: readonly Part[];
  readonly #roots: readonly Part[];
  readonly #code: BundleCode | undefined;
  readonly #select: SelectContents | undefined;
  /** Reading a closure is slow, so the result is kept unless one of its variables may be reassigned. */
  readonly #closures = new Map<Function, { variables: Variables; isFixed: boolean }>();
  readonly #isUsers = new Map<Function, boolean>();

  /** @param code Without it, every function counts as the user's. */
  constructor(roots: readonly Part[], code: BundleCode | undefined, select?: SelectContents) {
    this.#select = select;
    this.#roots = roots;
    this.#code = code;
    this.parts = this.#listParts();
  }

  /** Returns a part that has changed since this object was created. */
  findChange(): Part | undefined {
    return this.#compare(this.#listParts(), Object.is);
  }

  /** Returns a part whose contents differ from those in another copy of the module. */
  findDifference(other: ReachableState): Part | undefined {
    const hasIdentity = (value: unknown) => isObject(value) || typeof value === 'symbol';
    return this.#compare(
      other.parts,
      (a, b) => Object.is(a, b) || (hasIdentity(a) && hasIdentity(b)),
    );
  }

  /** Returns a part that can change without being noticed. */
  findPrivateState(): Part | undefined {
    return this.parts.find(({ value }) => {
      if (typeof value === 'function')
        return this.#isUserFunction(value) && /\bstatic\s*#[\w$]+\s*[=;}]/.test(getSource(value));
      if (!isObject(value) || isSchema(value)) return false;
      return getTag(value).startsWith('Weak') || hasPrivateFields(Object.getPrototypeOf(value));
    });
  }

  #compare(parts: readonly Part[], isSame: (a: unknown, b: unknown) => boolean) {
    const different = parts.find(({ value }, index) => !isSame(value, this.parts[index]?.value));
    return different ?? this.parts[parts.length];
  }

  #listParts(): Part[] {
    const parts = [...this.#roots];
    const seen = new Set<object>();
    for (const { root, variable, value } of parts) {
      if (!isObject(value) || seen.has(value) || isSchema(value)) continue;
      seen.add(value);
      const isFunction = typeof value === 'function';
      const contents =
        this.#select?.(value, (target) => this.#isUserFunction(target)) ??
        (!isFunction || this.#isUserFunction(value) ? listContents(value) : []);
      for (const content of contents) parts.push({ root, variable, value: content });
      if (!isFunction) continue;
      for (const [name, content] of this.#getClosure(value))
        parts.push({ root, variable: name.startsWith('[[') ? variable : name, value: content });
    }
    return parts;
  }

  #isUserFunction(target: Function): boolean {
    return getOrAdd(this.#isUsers, target, () => {
      return !isOpaque(target) && (this.#code?.text.includes(getSource(target)) ?? true);
    });
  }

  #getClosure(target: Function): Variables {
    const known = this.#closures.get(target);
    if (known) return known.isFixed ? known.variables : readVariables(target);
    const isUsers = this.#isUserFunction(target);
    const variables = isUsers ? readVariables(target) : this.#findWrapped(target);
    const isFixed = !isUsers || !variables.some(([name]) => mayBeReassigned(name, this.#code));
    this.#closures.set(target, { variables, isFixed });
    return variables;
  }

  /** Returns what a function of a library wraps, as the results of `memoize` and `bind` do. */
  #findWrapped(target: Function): Variables {
    if (String(target.name).startsWith('bound ')) return readVariables(target);
    if (isOpaque(target)) return [];
    return readVariables(target).filter(
      ([, value]) => typeof value === 'function' && this.#isUserFunction(value),
    );
  }
}

const readVariables = (target: Function) => Object.entries(readClosureVariables(target));

/**
 * Returns `false` only if no line of the code can assign to a name. A wrong `true` costs time. The
 * patterns rely on how the bundler prints code that it doesn't minify.
 */
function mayBeReassigned(name: string, code: BundleCode | undefined): boolean {
  if (!code || code.isMinified) return true;
  const word = String.raw`(?<![\w$]|[^.]\.)${name.replaceAll('$', String.raw`\$`)}(?![\w$])`;
  const assignments = [
    String.raw`(?<!(?:const|let|var) )${word} (?:[-+*/%&|^?]*|<<|>>>?)= `,
    String.raw`${word}(?:\+\+|--)|(?:\+\+|--)${word}`,
    String.raw`^(?!\s*(?:const|let|var) [[{]).*${word}.*[\]}] = `,
    String.raw`\bfor (?:await )?\((?!const |let |var ).*${word}.* (?:of|in) `,
  ];
  const pattern = new RegExp(assignments.join('|'));
  return code.text.split('\n').some((line) => line.includes(name) && pattern.test(line));
}

function listContents(value: object): unknown[] {
  const tag = getTag(value);
  const items = tag === 'Map' || tag === 'Set' ? [...(value as Set<unknown>).entries()].flat() : [];
  const keys = [...Object.keys(value), ...Object.getOwnPropertySymbols(value)];
  return [
    // The count attributes a change in size to this object, instead of the one that follows.
    items.length + keys.length,
    // The methods of a class can refer to variables too.
    typeof value === 'function' ? Object.getPrototypeOf(value) : value.constructor,
    tag === 'Date' && Number(value),
    ...items,
    ...keys.flatMap((key) => [key, Reflect.get(value, key)]),
  ];
}

/** A schema has caches, which change no result. */
const isSchema = (value: object) => '~standard' in value;
const isOpaque = (target: Function) =>
  isPureFunction(target) || getSource(target).endsWith('{ [native code] }');
const getSource = (target: Function) => Function.prototype.toString.call(target);
const getTag = (value: object) => Object.prototype.toString.call(value).slice(8, -1);
const isObject = (value: unknown): value is object => Object(value) === value;
