import { type Body, defineProtocol, RpcError } from 'maelstate';
import { throwIfError } from '../call-handler.ts';
import { readCounts } from './crdts/counter-map.ts';
import { isSameJson } from './crdts/entry-json.ts';
import { toPlainRecord } from './crdts/lazy-record.ts';
import { lastWriterWins, type MapLog, raiseToClock, usesClock } from './crdts/replicated-values.ts';
import { checkResult, type NamedService } from './machine/client-requests.ts';

/** Whether a changed key had a value before the change, and has one after it. */
export interface Presence {
  had: boolean;
  has: boolean;
}

/**
 * Lets a service's watchers read a log without an event for the machine, and tells them which reads a
 * change affects. A read depends on the changes whose _names_ start with one of its prefixes. A name is
 * the key of a ready-made service, the JSON of a register's key in a map, and `''` in any other value.
 */
export class LogReader {
  /** Whether the service is `sharedMap` or `sharedCounters`. */
  readonly isReadyMade: boolean;
  readonly #service: NamedService;
  readonly #protocol: ReturnType<typeof defineProtocol>;
  /** A program's own `valueOf` can read the entries, so its reads depend on the whole log. */
  readonly #isMap: boolean;
  /** Enumerating a lazy record is slow, so the reads that list all keys share one object. */
  readonly #records = new WeakMap<MapLog, WeakRef<object>>();

  constructor(service: NamedService) {
    const { nothing, valueOf } = service.value;
    this.#service = service;
    this.#protocol = defineProtocol(service.requests);
    this.#isMap = valueOf === lastWriterWins().valueOf || valueOf === readCounts;
    this.isReadyMade = usesClock(nothing) && nothing.values.index !== undefined;
  }

  /**
   * Returns the reply to a read at the system time `nowMs`.
   *
   * @param prefixes Collects the read's prefixes, until the reply has been copied. If it already has
   *   `''`, the read is expected to list all keys.
   * @throws If the request is invalid, or its handler fails.
   */
  read(log: any, request: Body, nowMs: number, prefixes = new Set<string>()): object {
    const { type, body } = this.#protocol.decode({
      src: '',
      dest: '',
      body: { ...request, msg_id: 1 },
    }) as any;
    if (type !== request.type) throw new RpcError('malformed-request', 'Invalid request');
    if (this.isReadyMade) prefixes.add(body.prefix ?? '');
    else if (!this.#isMap) prefixes.add('');
    const value = this.#getValue(log, nowMs, prefixes);
    const result = throwIfError(this.#service.answer[type]!(value, body));
    checkResult(result, type, true);
    return throwIfError(result.reply);
  }

  #getValue(log: MapLog, nowMs: number, prefixes: Set<string>): unknown {
    const { value } = this.#service;
    const current = raiseToClock(log, () => nowMs);
    if (!this.#isMap) return value.valueOf(current);
    if (!prefixes.has(''))
      return value.valueOf(log.withValues(current.values.observe((name) => prefixes.add(name))));
    const record = this.#records.get(log)?.deref() ?? toPlainRecord(value.valueOf(current));
    this.#records.set(log, new WeakRef(record));
    return record;
  }

  /** Returns the names whose values may differ. */
  listChanges(before: any, after: any): Iterable<string> {
    if (!this.#isMap && !this.isReadyMade) return [''];
    const { values } = after as MapLog;
    const registers = values.listChanges(before.values);
    return values.index?.toKeys(registers) ?? registers;
  }

  /** Returns `undefined` if a name from `listChanges` is known to have the same value. */
  compare(before: any, after: any, name: string, nowMs: number): Presence | undefined {
    const layout = this.isReadyMade && (after as MapLog).values.index!.layout;
    if (!layout) return { had: true, has: true };
    const getValues = (ms: number) =>
      [before, after].map(({ values }: MapLog) => layout.get(values.raiseTime(ms), name));
    // At the time 0, a key is present until the node forgets it, so each expiry is a change of the log.
    const [old, current] = getValues(0);
    // A read hides an expired key sooner, so writing its value again is a change too.
    const isSame = isSameJson(old, current) && isSameJson(...(getValues(nowMs) as [never, never]));
    return isSame ? undefined : { had: old !== undefined, has: current !== undefined };
  }
}
