import { evictOldest } from '@skep/base';
import type { Task } from '@skep/contracts';
import { type Clock, EngineError } from '@skep/ports';
import { isOneOffContainer } from '@skep/objects';

/** Bounds the wait for a client to attach, because the client may have gone. */
export const ATTACH_WAIT_MS = 30_000;
const REMEMBERED_MAX = 1_000;

/** Delays the start of an interactive task until its client is attached, so that the client misses no output. */
export class AttachGate {
  private readonly clock: Clock;
  private readonly attached = new Map<string, AbortController>();

  constructor(clock: Clock) {
    this.clock = clock;
  }

  noteAttached(containerId: string): void {
    this.gateOf(containerId).abort();
  }

  async beforeStart(task: Task, containerId: string, signal: AbortSignal): Promise<void> {
    if (task.spec.container.awaitAttach !== true) return;
    const either = AbortSignal.any([signal, this.gateOf(containerId).signal]);
    if (!either.aborted) await this.clock.sleep(ATTACH_WAIT_MS, either);
    signal.throwIfAborted();
    // Nobody would see the output of a one-off command, or ever close its input.
    if (!either.aborted && isOneOffContainer(task.spec.container)) {
      throw new EngineError('failed', 'no client attached, so the command was not started', 'terminal');
    }
  }

  private gateOf(containerId: string): AbortController {
    const gate = this.attached.get(containerId) ?? new AbortController();
    this.attached.set(containerId, gate);
    evictOldest(this.attached, REMEMBERED_MAX);
    return gate;
  }
}
