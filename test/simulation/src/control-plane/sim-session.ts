import type { SessionRequest, SessionResponse } from '@skep/contracts';
import type { Dispatcher } from '@skep/manager/leadership';
import { Feed, type SimProcess } from '@skep/testing/simulation';
import type { DispatcherStream } from '@skep/worker/agent';
import type { Deliver, SimLink } from './sim-link.ts';

/** The leader, as a worker finds it. */
export interface LeaderContact {
  readonly dispatcher: () => Dispatcher;
  readonly process: SimProcess;
}

export interface SimSessionDependencies {
  readonly link: SimLink;
  readonly worker: SimProcess;
  readonly nodeId: string;
  readonly address: string;
  /** Undefined while nobody leads: the connection is refused. */
  readonly leader: LeaderContact | undefined;
  /** Hears of all that the worker says. */
  readonly onRequest: (request: SessionRequest) => void;
}

/** One stream from a worker to the leader, in place of gRPC. */
export class SimSession implements DispatcherStream {
  readonly responses: AsyncIterable<SessionResponse>;
  private readonly parts: SimSessionDependencies;
  private readonly inbox = new Feed<SessionResponse>();
  private readonly requests = new Feed<SessionRequest>();
  /** Aborts at the leader when it hears that the worker has hung up. */
  private readonly hungUp = new AbortController();
  private readonly toLeader: Deliver;
  private readonly toWorker: Deliver;

  constructor(parts: SimSessionDependencies) {
    this.parts = parts;
    this.responses = this.inbox.read();
    this.toLeader = parts.link.openLane();
    this.toWorker = parts.link.openLane();
    // Whoever is cut off gets no answer, not even a refusal.
    if (!parts.link.isCut) this.open();
  }

  async write(request: SessionRequest): Promise<void> {
    this.parts.onRequest(request);
    this.toLeader(this.parts.leader?.process, () => this.requests.give(request));
  }

  cancel(): void {
    this.inbox.end();
    this.hangUp();
  }

  /** The connection breaks, and both ends hear of it. */
  reset(): void {
    this.hangUp();
    this.refuse('the connection was reset');
  }

  /** What the leader sees when the worker's process has ended. */
  hangUp(): void {
    this.toLeader(this.parts.leader?.process, () => {
      this.hungUp.abort();
      this.requests.end();
    });
  }

  private open(): void {
    const { leader, nodeId, address } = this.parts;
    if (leader === undefined) return this.refuse('nobody leads');
    leader.process.onDeath(() => this.refuse('the manager has ended'));
    const caller = { kind: 'certificate', nodeId, role: 'worker', clusterId: 'simulated' } as const;
    const context = { caller, signal: this.hungUp.signal, remoteAddress: address };
    const write = async (response: SessionResponse): Promise<void> => {
      this.toWorker(this.parts.worker, () => this.inbox.give(response));
    };
    this.toLeader(leader.process, () => {
      leader
        .dispatcher()
        .serve(this.requests.read(), context, { write })
        .then(
          () => this.refuse('the manager has ended the stream'),
          (error: unknown) => this.refuse(String(error)),
        );
    });
  }

  private refuse(why: string): void {
    this.toWorker(this.parts.worker, () => this.inbox.end(new Error(why)));
  }
}
