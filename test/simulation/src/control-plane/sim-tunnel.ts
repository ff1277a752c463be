import type { SimProcess } from '@skep/testing/simulation';
import type { Deliver, SimLink } from './sim-link.ts';

export interface SimTunnelDependencies {
  readonly link: SimLink;
  readonly leader: SimProcess;
  readonly worker: SimProcess;
  /** The machine's open tunnels. */
  readonly open: Set<SimTunnel>;
}

/** One connection from a leader through a worker to its engine. */
export class SimTunnel {
  /** Called at the leader if the node breaks the connection. */
  onBreak = (): void => undefined;
  /** Called on the node when the connection has ended, in whichever way. */
  onClose = (): void => undefined;
  readonly worker: SimProcess;
  private readonly parts: SimTunnelDependencies;
  private readonly there: Deliver;
  private readonly back: Deliver;
  private isAbandoned = false;

  constructor(parts: SimTunnelDependencies) {
    this.parts = parts;
    this.worker = parts.worker;
    this.there = parts.link.openLane();
    this.back = parts.link.openLane();
    parts.open.add(this);
  }

  /** What has not arrived when the leader dies or closes the tunnel is lost. */
  toNode(arrive: () => void): void {
    const { leader, worker, open } = this.parts;
    this.there(worker, () => {
      if (leader.isAlive && !this.isAbandoned && open.has(this)) arrive();
    });
  }

  toLeader(arrive: () => void): void {
    if (this.parts.open.has(this) && !this.isAbandoned) this.back(this.parts.leader, arrive);
  }

  /** The leader's end. */
  close(): void {
    if (this.isAbandoned) return;
    this.isAbandoned = true;
    this.there(undefined, () => this.end());
  }

  /** The node's end: its worker or its engine has stopped. */
  break(): void {
    this.toLeader(() => this.onBreak());
    this.end();
  }

  private end(): void {
    if (this.parts.open.delete(this)) this.onClose();
  }
}
