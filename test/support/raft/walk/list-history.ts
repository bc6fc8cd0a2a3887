import type { Body } from 'maelstate';

/** The error codes that promise that a request had no effect. */
const DEFINITE_CODES = new Set<unknown>([10, 11, 12, 14]);

export interface Operation {
  client: string;
  /** The value that an `append` adds to the list. */
  id: number;
  body: Body;
  /** The longest list that any reply had shown when the operation began. */
  minLength: number;
  attempts: number;
  replies: Body[];
}

/** Records what the clients of the list see, and judges it without looking inside a node. */
export class ListHistory {
  readonly #operations = new Map<string, Operation>();
  /** The membership request that was acknowledged last, for each node that one has named. */
  readonly #lastChanges = new Map<string, string>();
  #knownLength = 0;
  #longestList: number[] = [];

  /**
   * Starts an operation that has its own client.
   *
   * @param idFields The fields that get the operation's ID. The default suits every release.
   */
  begin(fields: Body, idFields = ['id', 'item']): Operation {
    const id = this.#operations.size + 1;
    const ids = Object.fromEntries(idFields.map((name) => [name, id]));
    const body = { ...fields, ...ids, msg_id: 1 };
    const minLength = this.#knownLength;
    const operation = {
      client: `c${id}--generation-0`,
      id,
      body,
      minLength,
      attempts: 0,
      replies: [],
    };
    this.#operations.set(operation.client, operation);
    return operation;
  }

  recordReply(client: string, reply: Body): void {
    const { body, replies } = this.#operations.get(client)!;
    replies.push(reply);
    if (body.node && isOk(reply)) this.#lastChanges.set(body.node as string, body.type);
    const { ids = [], length = ids.length } = reply as { ids?: number[]; length?: number };
    this.#knownLength = Math.max(this.#knownLength, length);
    if (ids.length > this.#longestList.length) this.#longestList = ids;
  }

  /** Yields the violations of linearizability. */
  *checkList(): Generator<string> {
    for (const operation of this.#operations.values()) {
      if (operation.body.type === 'append') yield* checkAppend(operation, this.#longestList);
      if (operation.body.type === 'read') yield* checkRead(operation, this.#longestList);
    }
  }

  /** Yields the acknowledged changes that a stable cluster's `members` contradict. */
  *checkMembers(members: readonly string[]): Generator<string> {
    const operations = [...this.#operations.values()];
    for (const [id, type] of this.#lastChanges) {
      const isCertain = operations.every(
        ({ body, replies }) => body.node !== id || replies.some(isOk),
      );
      if (isCertain && members.includes(id) !== (type === 'members.add'))
        yield `wrong members: ${type} ${id} was acknowledged last`;
    }
  }
}

export const isOk = (reply: Body) => reply.type !== 'error';

function* checkAppend({ id, minLength, attempts, replies }: Operation, list: number[]) {
  const position = list.indexOf(id) + 1;
  const rejections = replies.filter(({ code }) => DEFINITE_CODES.has(code));
  if (list.includes(id, position)) yield `repeated write: ${id}`;
  if (position > 0 && position <= minLength) yield `misordered write: ${id}`;
  if (position > 0 && rejections.length === attempts) yield `rejected write applied: ${id}`;
  for (const reply of replies.filter(isOk)) {
    // A write that is lost from the end of the list makes the next read stale instead.
    const wasRead = (reply.length as number) <= list.length;
    if (reply.id !== id) yield `wrong reply: ${id} got the reply to ${reply.id}`;
    else if (wasRead && reply.length !== position) yield `lost write: ${id}`;
  }
}

function* checkRead({ id, minLength, replies }: Operation, list: number[]) {
  for (const reply of replies.filter(isOk)) {
    const ids = reply.ids as number[];
    if (ids.length < minLength) yield `stale read: ${id}`;
    if (ids.some((item, index) => item !== list[index])) yield `divergent read: ${id}`;
  }
}
