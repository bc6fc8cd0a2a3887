import type { EndpointId } from '../../../node/wire/message.ts';
import { quote } from '../../../node/wire/quote.ts';
import { type Finding, addExplanation } from '../../checkers/finding.ts';
import { formatWordList } from '../../utils/format.ts';
import type { CallRecorder, ServedRequest, ServiceCall } from '../recording/call-recorder.ts';
import { createMisuseFinding } from './misuse.ts';
import { describeCachedReply } from './stale-reads.ts';
import {
  groupCallsByKey,
  createLostUpdateFinding,
  formatCallKey,
  findUnsafeOverwrites,
  getWrittenValue,
} from './key-calls.ts';

/**
 * Explains a wrong final read of a counter that nodes store in a key-value service.
 *
 * Compares the values in the service with the range of sums that the adds allow. If the stored
 * total is correct, the read was stale or skipped a key. Otherwise, searches for adds that were
 * lost or applied twice.
 *
 * @param reader The node that served the final read.
 * @param value The value that the final read returned.
 */
export function diagnoseWrongSum(
  { calls, requests, areNodesIsolated }: CallRecorder,
  reader: EndpointId,
  value: unknown,
): Finding[] {
  const adds = requests.filter(({ body }) => body.type === 'add' && body.delta !== 0);
  const read = requests.findLast(
    ({ node, body, reply }) => node === reader && body.type === 'read' && reply?.value === value,
  );
  if (!read) return [];
  const keys = groupCallsByKey(calls).map((keyCalls) => new CounterKey(keyCalls, read.repliedAt));
  const readKeys = keys.filter((key) => key.getValueReadFor(read) !== undefined);
  if (readKeys.length === 0)
    return areNodesIsolated
      ? [createMisuseFinding('old copy', [describeCachedReply(read, calls)])]
      : [];
  // The result does not come from the stored values alone.
  if (sumNumbers(readKeys.map((key) => key.getValueReadFor(read) ?? 0)) !== value) return [];
  const validRange = getSumRange(adds);
  const storedSum = sumNumbers(readKeys.map((key) => key.value));
  if (isWithin(storedSum, validRange)) return [createStaleReadFinding(read, readKeys)];
  const unreadKeys = keys.filter((key) => !readKeys.includes(key) && key.value !== 0);
  const skippedKeys = [...unreadKeys.map((key) => [key]), unreadKeys].find((candidates) =>
    isWithin(storedSum + sumNumbers(candidates.map((key) => key.value)), validRange),
  );
  if (skippedKeys && skippedKeys.length > 0)
    return [createSkippedKeysFinding(read, readKeys, skippedKeys)];
  const areShared = readKeys.length > 1 && readKeys.some(({ writers }) => writers.size > 1);
  const findings = areShared
    ? []
    : readKeys.flatMap((key) => key.findWrongAdds(adds, areNodesIsolated));
  const mustGrow = storedSum < validRange[0] && adds.every(({ body }) => Number(body.delta) > 0);
  if (!mustGrow || findings.some(({ count }) => count > 0)) return findings;
  const decreases = readKeys.flatMap((key) => key.describeDecreases());
  return [createMisuseFinding('lowered count', decreases)];
}

/** A numeric key in a service, with all calls for that key up to the reply to the final read. */
class CounterKey {
  readonly #calls: readonly ServiceCall[];
  /** The nodes that sent a write or cas for the key, whether or not it succeeded. */
  readonly writers: ReadonlySet<EndpointId>;
  readonly value: number;

  constructor(calls: readonly ServiceCall[], until: number) {
    this.#calls = calls.filter(({ servedAt }) => servedAt <= until);
    const writes = this.#calls.filter(({ request }) => request.type !== 'read');
    this.writers = new Set(writes.map(({ node }) => node));
    this.value = getWrittenNumber(writes.findLast((call) => getWrittenValue(call)));
  }

  get name(): string {
    return formatCallKey(this.#calls[0] as ServiceCall);
  }

  /**
   * Returns the value that the node read from this key while it served `read`, or `undefined` if it
   * did not read the key.
   */
  getValueReadFor(read: ServedRequest): number | undefined {
    const call = this.#calls.findLast(
      ({ node, request, pendingRequests }) =>
        node === read.node && request.type === 'read' && pendingRequests.includes(read),
    );
    return call && Number(call.reply.value ?? 0);
  }

  describeDecreases(): string[] {
    const writes = this.#calls.filter((call) => getWrittenValue(call));
    return writes.slice(1).flatMap((call, index) => {
      const [before, after] = [getWrittenNumber(writes[index]), getWrittenNumber(call)];
      return after < before
        ? `${call.node} lowered ${this.name} to ${after} with a ${call.request.type}, after ${writes[index]!.node} had stored ${before}.`
        : [];
    });
  }

  /**
   * Finds the adds that moved the value in the direction of its error. A value is too high if a
   * positive add was applied twice or a negative add was lost, and too low in the opposite cases.
   */
  findWrongAdds(adds: readonly ServedRequest[], areNodesIsolated: boolean): Finding[] {
    const writerAdds = adds.filter(({ node }) => this.writers.has(node));
    const range = getSumRange(writerAdds);
    if (isWithin(this.value, range)) return [];
    const errorSign = Math.sign(this.value - range[0]);
    const getAddsWithSign = (sign: number) =>
      writerAdds.filter(({ body }) => Math.sign(Number(body.delta)) === sign);
    const possiblyLost = getAddsWithSign(-errorSign);
    // A failed cas matches an add only by its delta, which proves nothing unless the amounts add up.
    const { finding, lostSum } = this.#findIgnoredCasFailures(writerAdds);
    return [
      // Nodes that talk to each other can write each other's adds.
      ...(areNodesIsolated ? [this.#findExcessWrites(getAddsWithSign(errorSign), errorSign)] : []),
      ...(possiblyLost.length > 0 ? [this.#findLostUpdates()] : []),
      ...(isWithin(this.value + lostSum, range) ? [finding] : []),
    ];
  }

  /**
   * Finds writes that replaced a sum that the writer had not read. Overwriting a node's own write
   * counts only if every write is a read-modify-write, because a node that tracks its sum in memory
   * loses nothing.
   */
  #findLostUpdates(): Finding {
    const overwrites = findUnsafeOverwrites(this.#calls);
    const areAllReadModifyWrite = this.#calls.every((_, index) => this.#isReadModifyWrite(index));
    return createLostUpdateFinding(
      overwrites.filter(
        ({ call, lost, read }) => call.node !== lost.node || (areAllReadModifyWrite && read),
      ),
    );
  }

  /**
   * Returns `false` if the call is a write for an add and the written sum is not a previously read
   * value plus the add's delta.
   */
  #isReadModifyWrite(index: number): boolean {
    const { node, request, pendingRequests } = this.#calls[index] as ServiceCall;
    const adds = pendingRequests.filter(({ body }) => body.type === 'add');
    if (request.type !== 'write' || adds.length === 0) return true;
    for (let earlierIndex = index - 1; earlierIndex >= 0; earlierIndex--) {
      const read = this.#calls[earlierIndex] as ServiceCall;
      if (read.node !== node || read.request.type !== 'read') continue;
      const delta = Number(request.value) - Number(read.reply.value ?? 0);
      if (adds.some((add) => add.body.delta === delta && read.pendingRequests.includes(add)))
        return true;
    }
    return false;
  }

  #findIgnoredCasFailures(adds: readonly ServedRequest[]): { finding: Finding; lostSum: number } {
    const finding = createMisuseFinding('refused cas');
    const lost = new Set<ServedRequest>();
    for (const [index, call] of this.#calls.entries()) {
      const { request, reply, pendingRequests } = call;
      if (request.type !== 'cas' || reply.type !== 'error') continue;
      const delta = Number(request.to) - Number(request.from);
      const matchingAdds = pendingRequests.filter(
        (pending) => adds.includes(pending) && pending.body.delta === delta,
      );
      const add = matchingAdds.find((item) => !lost.has(item));
      if (!add || add.reply?.type !== 'add_ok') continue;
      const later = this.#calls.slice(index + 1);
      const wasRetried = later.some((retry) => {
        if (!getWrittenValue(retry) || !retry.pendingRequests.includes(add)) return false;
        // A cas by the delta of a concurrent add is no retry of this one.
        const change = Number(retry.request.to) - Number(retry.request.from);
        return change === delta || !retry.pendingRequests.some(({ body }) => body.delta === change);
      });
      if (wasRetried) continue;
      lost.add(add);
      const rejection = `${call.service} rejected a "cas" of ${quote(request.from)} to ${quote(request.to)} from ${call.node} (${reply.text as string})`;
      addExplanation(
        finding,
        `${rejection}, but ${call.node} still replied "add_ok" to its client. When a cas fails, read the key again and retry.`,
      );
    }
    const lostSum = sumNumbers([...lost].map(({ body }) => Number(body.delta)));
    const total = `At least ${lost.size} acknowledged adds had a failed cas and no successful write. They total ${lostSum}.`;
    if (lost.size > 1) finding.evidence[0] = { why: [...finding.evidence[0]!.why!, total] };
    return { finding, lostSum };
  }

  /** Finds the nodes whose cas requests moved the value further than all of their adds together. */
  #findExcessWrites(adds: readonly ServedRequest[], sign: number): Finding {
    const finding = createMisuseFinding('written twice');
    const writes = this.#calls.filter((call) => getWrittenValue(call));
    for (const node of this.writers) {
      const changes = writes.map((call, index) =>
        call.node === node && call.request.type === 'cas'
          ? sign * (getWrittenNumber(call) - getWrittenNumber(writes[index - 1]))
          : 0,
      );
      const written = sumNumbers(changes.filter((change) => change > 0));
      const ownAdds = adds.filter((add) => add.node === node);
      const received = sign * sumNumbers(ownAdds.map(({ body }) => Number(body.delta)));
      if (written <= received) continue;
      const [verb, request] = sign > 0 ? ['raised', 'add'] : ['lowered', 'subtract'];
      addExplanation(
        finding,
        `${node} ${verb} ${this.name} by ${written} in total with cas, but its clients asked it to ${request} only ${received}. Did the node retry after a timeout? A request that times out may still have taken effect.`,
      );
    }
    return finding;
  }
}

/** Creates the finding for a stale read of keys that held the correct sum. */
function createStaleReadFinding(read: ServedRequest, readKeys: readonly CounterKey[]): Finding {
  const staleKeys = readKeys.filter((key) => key.getValueReadFor(read) !== key.value);
  const describe = (key: CounterKey) =>
    `${read.node} read the stale value ${key.getValueReadFor(read)} from ${key.name} to compute its reply. The current value was ${key.value}.`;
  return createMisuseFinding('old value', staleKeys.map(describe));
}

function createSkippedKeysFinding(
  { node }: ServedRequest,
  readKeys: readonly CounterKey[],
  skippedKeys: readonly CounterKey[],
): Finding {
  const [read, unread] = [readKeys, skippedKeys].map((keys) =>
    formatWordList(keys.map(({ name }) => name)),
  );
  const why = `${node} read ${read} to compute its reply, but did not read ${unread}, which ${skippedKeys.length > 1 ? 'hold' : 'holds'} the rest of the sum.`;
  return createMisuseFinding('left out', [why]);
}

function getWrittenNumber(call: ServiceCall | undefined): number {
  return Number((call && getWrittenValue(call)?.value) ?? 0);
}

/**
 * Returns the lowest and highest possible sum of the adds. An unacknowledged add may or may not
 * have been applied.
 */
function getSumRange(adds: readonly ServedRequest[]): [least: number, most: number] {
  let [min, max] = [0, 0];
  for (const { body, reply } of adds) {
    const delta = Number(body.delta);
    const isAcknowledged = reply?.type === 'add_ok';
    if (isAcknowledged || delta < 0) min += delta;
    if (isAcknowledged || delta > 0) max += delta;
  }
  return [min, max];
}

const isWithin = (sum: number, [min, max]: [number, number]) => sum >= min && sum <= max;
const sumNumbers = (numbers: readonly number[]) => numbers.reduce((sum, addend) => sum + addend, 0);
