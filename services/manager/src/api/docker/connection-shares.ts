import type { Duplex } from 'node:stream';

/**
 * Limits the connections of a port. Refusing new ones would let one client lock out all others, so a connection beyond
 * the limit closes the oldest one of the owner that has the most.
 */
export class ConnectionShares {
  private readonly countMax: number;
  /** By the address and port of the client, oldest first. */
  private readonly open = new Map<string, { readonly socket: Duplex; owner: string }>();

  constructor(countMax: number) {
    this.countMax = countMax;
  }

  add(key: string, socket: Duplex, owner: string): void {
    // A client can use one port for connections to two addresses of this machine.
    this.open.get(key)?.socket.destroy();
    this.open.set(key, { socket, owner });
    socket.once('close', () => this.open.get(key)?.socket === socket && this.open.delete(key));
    if (this.open.size <= this.countMax) return;
    const shares = [...Map.groupBy(this.open, ([, connection]) => connection.owner).values()];
    const [oldest] = shares.reduce((largest, share) => (share.length > largest.length ? share : largest));
    if (oldest !== undefined && this.open.delete(oldest[0])) oldest[1].socket.destroy();
  }

  assign(key: string, owner: string | undefined): void {
    const connection = this.open.get(key);
    if (connection !== undefined && owner !== undefined) connection.owner = owner;
  }
}
