import type { Clock, Logger, Runnable } from '@skep/ports';
import { WakeSignal } from '../../base/wake-signal.ts';
import type { Contact } from './contact.ts';
import type { ContactFile } from './contact-file.ts';

/** How often fencing limits are checked. It also bounds the delay after the machine wakes from suspension. */
const LOOK_PERIOD_MS = 500;

export interface FenceGuardDependencies {
  readonly contact: Contact;
  readonly file: Pick<ContactFile, 'load' | 'save'>;
  readonly tasks: {
    /** Whether any task of the node has a limit. */
    hasLimits(): boolean;
    /** Stops the tasks that have been cut off for longer than their limit. */
    enforceLimits(): void;
  };
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Stops fenced tasks when the managers have been out of reach for too long, and saves the time of the last contact. */
export class FenceGuard implements Runnable {
  readonly name = 'fence-guard';
  private readonly parts: FenceGuardDependencies;
  private readonly assigned: WakeSignal;
  private savedMs: number | undefined;

  constructor(parts: FenceGuardDependencies) {
    this.parts = parts;
    this.assigned = new WakeSignal(parts.clock);
  }

  /** To be called after each change of the assignments. Without a task that has a limit, nothing else wakes it. */
  wake(): void {
    this.assigned.raise();
  }

  /** Called once, before any task is looked at. */
  async load(): Promise<void> {
    this.parts.contact.restore(await this.parts.file.load());
  }

  async run(signal: AbortSignal): Promise<void> {
    const { tasks, clock, logger } = this.parts;
    while (!signal.aborted) {
      if (!tasks.hasLimits()) {
        await this.assigned.wait(Number.POSITIVE_INFINITY, signal);
        continue;
      }
      tasks.enforceLimits();
      try {
        await this.save();
      } catch (error) {
        // This is safe: after a restart, an old or missing record can only make fenced tasks stop sooner.
        logger.error('contact-not-saved', { error: String(error) });
      }
      await clock.sleep(LOOK_PERIOD_MS, signal);
    }
  }

  private async save(): Promise<void> {
    const { record } = this.parts.contact;
    if (record === undefined || record.sinceBootMs === this.savedMs) return;
    await this.parts.file.save(record);
    this.savedMs = record.sinceBootMs;
  }
}
