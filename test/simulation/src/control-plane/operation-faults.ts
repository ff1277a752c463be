import type { SeededRandom } from '@skep/base';
import type { Operation, OperationPhase } from '@skep/contracts';
import type { FakeRestic } from '@skep/manager/testing/fake-restic';
import type { CommitEvent } from '@skep/store';
import type { SimScheduler } from '@skep/testing/simulation';
import type { PlaneTruth } from './plane-truth.ts';

/** Few operations reach the later phases, and a fault in an early one can end them, so those get fewer. */
const CHANCES: Readonly<Record<OperationPhase, { readonly leader: number; readonly cancel: number }>> = {
  preparing: { leader: 0.15, cancel: 0.08 },
  'backing-up': { leader: 0.2, cancel: 0.08 },
  closing: { leader: 0.4, cancel: 0.2 },
  releasing: { leader: 0.4, cancel: 0.25 },
  'rolling-back': { leader: 0.6, cancel: 0.5 },
  restoring: { leader: 0.6, cancel: 0.4 },
  ended: { leader: 0, cancel: 0 },
};
/** The shortest delays hit the writes with which a phase begins. */
const DELAYS_MS_MAX = [30, 200, 1_000, 3_000];
const LOCK_CHANCE = 0.1;
const LOCK_DELAY_MS_MAX = 500;
/** The longer one outlasts a backup's patience while the routes are closed. */
const LOCK_MS = [8_000, 45_000];

interface Dependencies extends PlaneTruth {
  readonly scheduler: SimScheduler;
  readonly random: SeededRandom;
  readonly repository: FakeRestic;
  readonly isAiming: () => boolean;
  readonly killLeader: () => void;
  readonly cancel: (stack: string) => void;
}

/** Aims faults at the phases of the stacks' operations, and marks each kind and phase that a fault has met. */
export class OperationFaults {
  private readonly parts: Dependencies;

  constructor(parts: Dependencies) {
    this.parts = parts;
  }

  committed({ events }: CommitEvent): void {
    for (const event of events) {
      if (event.kind !== 'upgrade' || event.action === 'removed') continue;
      const { id: stack, running } = event.object;
      const before = event.action === 'updated' ? event.previous.running : undefined;
      if (running === undefined) continue;
      if (running.id !== before?.id || running.phase !== before.phase) this.maybeAim(stack, running);
      else if (running.isCancelled && running.stopReason && !before.stopReason) this.met('cancelled', stack, running);
    }
  }

  /** Only now is it known which of the former leader's proposals were committed. */
  leaderChanged(): void {
    for (const { id, running } of this.parts.view().list('upgrade')) if (running) this.met('inherited', id, running);
  }

  private met(fault: string, stack: string, { kind, phase }: Operation): void {
    this.parts.mark(`${kind}-${fault}-${phase}`, stack);
  }

  private maybeAim(stack: string, { phase }: Operation): void {
    const { random, scheduler, isAiming, killLeader, cancel } = this.parts;
    if (!isAiming()) return;
    const maybe = (chance: number, delayMsMax: number, act: () => void): void => {
      if (random.chance(chance))
        scheduler.schedule(random.nextFloat() * delayMsMax, undefined, () => isAiming() && act());
    };
    maybe(CHANCES[phase].leader, random.pick(DELAYS_MS_MAX), killLeader);
    maybe(CHANCES[phase].cancel, random.pick(DELAYS_MS_MAX), () => cancel(stack));
    if (phase === 'backing-up') maybe(LOCK_CHANCE, LOCK_DELAY_MS_MAX, () => this.lockRepository());
  }

  /** Another program takes the exclusive lock. */
  private lockRepository(): void {
    const { repository, scheduler, random, mark } = this.parts;
    if (repository.lock !== undefined) return;
    repository.lock = 'exclusive';
    mark('repository-locked', '');
    scheduler.schedule(random.pick(LOCK_MS), undefined, () => {
      repository.lock = undefined;
    });
  }
}
