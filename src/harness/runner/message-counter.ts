import type { EndpointId } from '../../node/wire/message.ts';
import { ByteCounter } from '../cluster/network/byte-counter.ts';
import {
  isClient,
  isReply,
  type Journal,
  type NetworkMessage,
} from '../cluster/network/network.ts';
import { isService } from '../cluster/services/services.ts';
import type { HistoryEvent } from '../history/history.ts';
import type { Results } from '../checkers/checker.ts';
import { getOwn } from '../../node/wire/get-own.ts';

/** Counts network messages and their bytes, client operations, and client requests that timed out. */
export class MessageCounter implements Journal {
  /** The number of timed-out requests, by node and request type. */
  readonly unanswered: Record<EndpointId, Record<string, number>> = {};
  /** Whether no node has sent another node anything but a reply since the first client operation. */
  isQuietAfterSetup = true;
  readonly #getNode: (process: number) => EndpointId;
  readonly #sent = { clients: 0, servers: 0 };
  readonly #serverBytes = new ByteCounter();
  #serviceMessageCount = 0;
  #operations = 0;

  /** @param getNode Returns the node that a client process sends requests to. */
  constructor(getNode: (process: number) => EndpointId) {
    this.#getNode = getNode;
  }

  sent(message: NetworkMessage): void {
    const group = classifyMessage(message);
    this.#sent[group]++;
    if (group === 'servers') this.#serverBytes.add(message.body);
    if (isService(message.src) || isService(message.dest)) this.#serviceMessageCount++;
    else if (group === 'servers' && this.#operations > 0 && !isReply(message.body))
      this.isQuietAfterSetup = false;
  }

  readonly add = ({ type, process, f, error }: HistoryEvent, requests = [f]): void => {
    if (process === 'nemesis') return;
    if (type === 'invoke') this.#operations++;
    if (error !== 'net-timeout') return;
    const timeoutsByType = (this.unanswered[this.#getNode(process)] ??= {});
    const request = requests.at(-1) ?? f;
    timeoutsByType[request] = (getOwn(timeoutsByType, request) ?? 0) + 1;
  };

  /** The number of messages sent so far between nodes or to and from services. */
  get serverMessageCount(): number {
    return this.#sent.servers;
  }

  result(): NonNullable<Results['net']> {
    const counts = (sent: number) => ({
      'msg-count': sent,
      'msgs-per-op': sent / Math.max(1, this.#operations),
    });
    return {
      clients: counts(this.#sent.clients),
      servers: { ...counts(this.#sent.servers), ...this.#serverBytes.result() },
      ...(this.#serviceMessageCount > 0 && {
        services: { 'msg-count': this.#serviceMessageCount },
      }),
    };
  }
}

function classifyMessage({ src, dest }: NetworkMessage): 'clients' | 'servers' {
  return isClient(src) || isClient(dest) ? 'clients' : 'servers';
}
