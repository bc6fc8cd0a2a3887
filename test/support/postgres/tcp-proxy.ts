import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';

/** The message that ends a statement in PostgreSQL's extended query protocol. */
const SYNC = Buffer.from([0x53, 0, 0, 0, 4]);

/** A loopback proxy that can be slow, reset its connections, or go silent, like a failing network. */
export class TcpProxy {
  /** New connections go to this port. */
  targetPort: number;
  /** How long the data of a client takes to reach the server. */
  delayMs = 0;
  /** Whether new connections are closed immediately. */
  isRefusing = false;
  readonly #server = createServer({ noDelay: true }, (client) => this.#accept(client));
  readonly #sockets = new Set<Socket>();
  readonly #dropping = new WeakSet<Socket>();
  #cut: { marker: string; onCut(): void } | undefined;
  #isSilent = false;

  private constructor(targetPort: number) {
    this.targetPort = targetPort;
  }

  static async start(targetPort: number): Promise<TcpProxy> {
    const proxy = new TcpProxy(targetPort);
    await once(proxy.#server.listen(0, '127.0.0.1'), 'listening');
    return proxy;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** Resets every connection, and returns whether there was one. */
  reset(): boolean {
    const hadConnections = this.#sockets.size > 0;
    for (const socket of this.#sockets) {
      // Node.js can reset only a connected socket that it hasn't started to shut down.
      if (socket.connecting || socket.writableEnded) socket.destroy();
      else socket.resetAndDestroy();
    }
    this.#sockets.clear();
    return hadConnections;
  }

  /**
   * Forwards the next statement that contains `marker` without its Sync message. From then on, the
   * proxy forwards nothing and keeps the server's connections open, as if the client's host had vanished.
   */
  cutBeforeSync(marker: string): Promise<void> {
    return new Promise((onCut) => (this.#cut = { marker, onCut }));
  }

  /** Drops all further packets of the open connections, as after a failover. New connections work. */
  dropPackets(): void {
    for (const socket of this.#sockets) this.#dropping.add(socket);
  }

  /** Undoes `cutBeforeSync`, and returns whether the proxy had gone silent. */
  reconnect(): boolean {
    const wasSilent = this.#isSilent;
    if (wasSilent) this.reset();
    this.#cut = undefined;
    this.#isSilent = false;
    return wasSilent;
  }

  stop(): void {
    this.#server.close();
    this.reset();
  }

  #accept(client: Socket): void {
    if (this.isRefusing) return void client.destroy();
    const server = connect({ port: this.targetPort, host: '127.0.0.1', noDelay: true });
    client.on('data', async (chunk: Buffer) => {
      if (this.delayMs > 0) {
        client.pause();
        await delay(this.delayMs);
        client.resume();
      }
      if (this.#isSilent || this.#dropping.has(client)) return;
      if (!this.#cut || !chunk.includes(this.#cut.marker)) return void server.write(chunk);
      const end = chunk.lastIndexOf(SYNC);
      server.write(end === -1 ? chunk : chunk.subarray(0, end));
      this.#isSilent = true;
      this.#cut.onCut();
    });
    server.on(
      'data',
      (chunk) => this.#isSilent || this.#dropping.has(client) || client.write(chunk),
    );
    for (const [socket, peer] of [
      [client, server],
      [server, client],
    ] as const) {
      this.#sockets.add(socket);
      socket.on('error', () => {});
      socket.on('close', () => {
        this.#sockets.delete(socket);
        if (!this.#isSilent) peer.destroySoon();
      });
    }
  }
}
