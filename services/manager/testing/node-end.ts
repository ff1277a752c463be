import { applyNetworkChange } from '@skep/assignments';
import type { NetworkState, SessionRequest, SessionResponse, TaskState } from '@skep/contracts';

/** A node's end of its session. */
export class NodeEnd {
  readonly nodeId: string;
  readonly received: SessionResponse[] = [];
  /** Why its session has ended; empty when nothing was wrong. */
  ended: Promise<string> | undefined;
  network: NetworkState | undefined;
  private readonly queue: SessionRequest[] = [];
  private wake: () => void = () => undefined;

  constructor(nodeId: string) {
    this.nodeId = nodeId;
  }

  say(request: SessionRequest): void {
    this.queue.push(request);
    this.wake();
  }

  async *requests(): AsyncGenerator<SessionRequest> {
    for (;;) {
      const next = this.queue.shift();
      if (next !== undefined) yield next;
      else {
        await new Promise<void>((resolve) => {
          this.wake = resolve;
        });
      }
    }
  }

  take(response: SessionResponse): void {
    this.received.push(response);
    if (response.kind === 'network-state') this.network = response;
    if (response.kind !== 'network-change') return;
    if (this.network?.version !== response.appliesTo) throw new Error('the change does not follow');
    this.network = applyNetworkChange(this.network, response);
  }

  /** Acknowledges the newest network state. */
  acknowledge(): void {
    this.say({ kind: 'network-acknowledgement', version: this.network?.version ?? 0 });
  }

  /** Replicas that the node sends connections to its published ports to. */
  backends(): string[] {
    return this.network?.ports.flatMap(({ backends }) => backends.map(({ taskId }) => taskId)) ?? [];
  }

  /** What the node was last told to make of the task. */
  order(taskId: string): TaskState | undefined {
    const told = this.received.flatMap((one) => {
      if (one.kind === 'assignment-set') return one.tasks;
      return one.kind === 'assignment-change' ? one.updated : [];
    });
    return told.findLast((task) => task.id === taskId)?.desiredState;
  }
}
