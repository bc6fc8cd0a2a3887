import type { NodeView, SeenNode, View } from '../../../node/api/view.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import { UsageError } from '../../../node/wire/usage-error.ts';
import { hasPrivateFields } from './serialize-state.ts';

/** A node that a view can summarize. */
export interface ViewedNode {
  /** `undefined` until the node's machine has started, and for an external process. */
  readonly snapshot: unknown;
  /** Calls a function of the view on the node's clock. An external process doesn't have this. */
  observe?<T>(read: () => T): T;
}

/** Calls `view.node` on the node's clock. Returns `undefined` without a view or a snapshot. */
export function readView(view: View<never> | undefined, node: ViewedNode): NodeView | undefined {
  const { snapshot } = node;
  return view && snapshot ? node.observe?.(() => view.node(snapshot as never)) : undefined;
}

/**
 * Returns a copy of a node's view, so that updating the context in place doesn't change it later.
 * Call it within the node's `observe`.
 *
 * @param previous An earlier result. Each part that is still equal is reused, so the result is
 *   `previous` itself if nothing has changed.
 */
export function captureView(view: View<never>, snapshot: unknown, previous?: NodeView): NodeView {
  return copyValue(view.node(snapshot as never) ?? {}, previous, []) as NodeView;
}

/** Returns the message of the view's `invariant` if the running nodes violate it. */
export function checkInvariant(view: View<never>, nodes: readonly SeenNode[]): string | undefined {
  const result: unknown = view.invariant?.(nodes);
  // `false` is ambiguous: it can come from `isBroken && message` or from a predicate that fails.
  return result === false ? rejectResult('invariant', 'false') : toMessage('invariant', result);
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
  if (result === true) return rejectResult(name, 'true');
  const message = String(result);
  // An empty array can be a list of no violations, or a mistake such as `filter` for `find`.
  if (!message.trim()) return rejectResult(name, JSON.stringify(result));
  if (message === '[object Promise]') return rejectResult(name, 'a promise');
  return message;
}

function rejectResult(name: string, result: string): never {
  throw new UsageError(
    `view.${name} returned ${result}. Return a message if the invariant is violated, or undefined if it holds, for example:\n  isViolated ? 'what went wrong' : undefined`,
  );
}

/**
 * Copies arrays, collections, dates, and objects. Objects with private contents can't be copied,
 * and frozen records don't need to be.
 */
function copyValue(value: unknown, previous: unknown, ancestors: object[]): unknown {
  if (typeof value !== 'object' || value === null || value === previous) return value;
  if (ancestors.includes(value)) return value;
  ancestors.push(value);
  const copy = copyObject(value, previous, ancestors);
  ancestors.pop();
  return copy;
}

function copyObject(value: object, previous: unknown, ancestors: object[]): unknown {
  if (Array.isArray(value)) return copyArray(value, previous, ancestors);
  const tag = getTag(value);
  if (tag === '[object Set]' || tag === '[object Map]') {
    const old = getTag(previous) === tag ? [...(previous as [])] : undefined;
    const items = copyArray([...(value as [])], old, ancestors) as [];
    if (items === old) return previous;
    return tag === '[object Set]' ? new Set(items) : new Map(items);
  }
  if (tag === '[object Date]')
    return getTag(previous) === tag && Object.is(+value, Number(previous))
      ? previous
      : new Date(+value);
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (tag !== '[object Object]' || (prototype && hasPrivateFields(prototype))) return value;
  const isComparable = !!previous && Object.getPrototypeOf(previous) === prototype;
  const old = (isComparable ? previous : {}) as Record<string, unknown>;
  const copy: Record<string, unknown> = { ...value };
  const names = Object.keys(copy);
  let isSame = isComparable && names.length === Object.keys(old).length;
  for (const name of names) {
    copy[name] = copyValue(copy[name], old[name], ancestors);
    isSame &&= Object.is(copy[name], old[name]) && name in old;
  }
  if (isSame) return previous;
  return isFrozenRecord(value) ? value : Object.setPrototypeOf(copy, prototype);
}

function copyArray(items: unknown[], previous: unknown, ancestors: object[]): unknown[] {
  const old: unknown[] = Array.isArray(previous) ? previous : [];
  let copy = old === previous && old.length === items.length ? old : old.slice(0, items.length);
  for (let index = 0; index < items.length; index++) {
    if (index < old.length && items[index] === old[index]) continue;
    const item = copyValue(items[index], old[index], ancestors);
    if (index < old.length && Object.is(item, old[index])) continue;
    if (copy === old) copy = old.slice();
    copy[index] = item;
  }
  return copy;
}

const getTag = (value: unknown) => Object.prototype.toString.call(value);

/** Returns whether an object is frozen and holds only primitive values, so that it can't change. */
function isFrozenRecord(value: object): boolean {
  return (
    Object.isFrozen(value) &&
    Object.values(Object.getOwnPropertyDescriptors(value)).every(
      (property) => !property.get && Object(property.value) !== property.value,
    )
  );
}
