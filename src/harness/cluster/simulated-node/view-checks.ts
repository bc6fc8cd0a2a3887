import type { NodeView, SeenNode, View } from '../../../node/api/view.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import { UsageError } from '../../../node/wire/usage-error.ts';
import { hasPrivateFields } from './serialize-state.ts';

/**
 * Returns a copy of a node's view, so that updating the context in place doesn't change it later.
 *
 * @param previous An earlier result. Each part that is still equal is reused, so the result is
 *   `previous` itself if nothing has changed.
 */
export function captureView(view: View<never>, snapshot: unknown, previous?: NodeView): NodeView {
  return copyValue(view.node(snapshot as never), previous, []) as NodeView;
}

/** Returns the message of the view's `invariant` if the running nodes violate it. */
export function checkInvariant(view: View<never>, nodes: readonly SeenNode[]): string | undefined {
  const result: unknown = view.invariant?.(nodes);
  // `false` is ambiguous: it can come from `isBroken && message` or from a predicate that fails.
  return result === false ? rejectResult('invariant', result) : toMessage('invariant', result);
}

/** Returns a message if a node's step violates the view's `transitionInvariant`. */
export function checkTransitionInvariant(
  view: View<never>,
  node: EndpointId,
  before: NodeView,
  after: NodeView,
): string | undefined {
  const message = toMessage('transitionInvariant', view.transitionInvariant?.(before, after));
  return message && `${node} ${message}`;
}

function toMessage(name: string, result: unknown): string | undefined {
  if (!result) return undefined;
  return result === true ? rejectResult(name, result) : String(result);
}

function rejectResult(name: string, result: boolean): never {
  throw new UsageError(
    `view.${name} returned ${result}. Return a message if the invariant is violated, or undefined if it holds, for example:\n  isViolated ? 'what went wrong' : undefined`,
  );
}

/** Copies arrays, collections, and objects. Objects with private contents can't be copied. */
function copyValue(value: unknown, previous: unknown, ancestors: object[]): unknown {
  if (typeof value !== 'object' || value === null || ancestors.includes(value)) return value;
  ancestors.push(value);
  const copy = copyObject(value, previous, ancestors);
  ancestors.pop();
  return copy;
}

function copyObject(value: object, previous: unknown, ancestors: object[]): unknown {
  if (Array.isArray(value)) {
    const old: unknown[] = Array.isArray(previous) ? previous : [];
    const items = value.map((item, index) => copyValue(item, old[index], ancestors));
    const isSame = old.length === items.length && items.every((item, index) => item === old[index]);
    return isSame && old === previous ? previous : items;
  }
  const tag = Object.prototype.toString.call(value);
  if (tag === '[object Set]') return new Set(copyValue([...(value as [])], [], ancestors) as []);
  if (tag === '[object Map]') return new Map(copyValue([...(value as [])], [], ancestors) as []);
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (tag !== '[object Object]' || (prototype && hasPrivateFields(prototype))) return value;
  const isComparable = !!previous && Object.getPrototypeOf(previous) === prototype;
  const old = (isComparable ? previous : {}) as Record<string, unknown>;
  const copy: Record<string, unknown> = { ...value };
  const names = Object.keys(copy);
  let isSame = isComparable && names.length === Object.keys(old).length;
  for (const name of names) {
    copy[name] = copyValue(copy[name], old[name], ancestors);
    isSame &&= copy[name] === old[name] && name in old;
  }
  return isSame ? previous : Object.setPrototypeOf(copy, prototype);
}
