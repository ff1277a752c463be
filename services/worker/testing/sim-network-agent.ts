import type { NetworkState, Task } from '@skep/contracts';
import type { Clock } from '@skep/ports';
import type { NetworkAgent } from '../src/network/model/network-agent.ts';
import { locateTask } from '../src/network/model/task-networking.ts';
import { WakeSignal } from '../src/base/wake-signal.ts';

/** A pass over the kernel's tables. */
const PASS_MS = 20;
const IDLE_MS = 10 * 60_000;
/** How often a task that waits for its networks looks for them. */
const LOOK_PERIOD_MS = 50;

/** The worker's network agent without a kernel: it carries every state a moment after it was told. */
export class SimNetworkAgent implements NetworkAgent {
  readonly publishFindings = [];
  carried: NetworkState | undefined;
  private readonly clock: Clock;
  private readonly news: WakeSignal;
  private newest: NetworkState | undefined;
  private acknowledge: (version: number) => void = () => undefined;

  constructor(clock: Clock) {
    this.clock = clock;
    this.news = new WakeSignal(clock);
  }

  applyState(state: NetworkState): void {
    this.newest = state;
    this.news.raise();
  }

  onAcknowledge(listener: (version: number) => void): void {
    this.acknowledge = listener;
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.news.wait(IDLE_MS, signal);
      await this.clock.sleep(PASS_MS, signal);
      if (signal.aborted || this.newest === undefined) continue;
      this.carried = this.newest;
      this.acknowledge(this.carried.version);
    }
  }

  async prepareTask(task: Task, signal: AbortSignal): ReturnType<NetworkAgent['prepareTask']> {
    while (locateTask(task, this.carried).kind === 'waiting') {
      signal.throwIfAborted();
      await this.clock.sleep(LOOK_PERIOD_MS, signal);
    }
    return { networks: [], resolvConf: '' };
  }

  async planHostPorts(): ReturnType<NetworkAgent['planHostPorts']> {
    return { kind: 'bound', ports: [] };
  }

  async findHostPortConflict(): Promise<undefined> {
    return undefined;
  }

  async taskStarted(): Promise<void> {
    // Nobody connects to simulated containers.
  }

  taskStopped(): void {
    // As above.
  }

  async settle(): Promise<void> {
    // As above.
  }

  resynchronise(): void {
    // There is no kernel that an engine could have changed.
  }

  async removeAll(): Promise<void> {
    // Simulated machines leave with all that is on them.
  }
}
