import type { SeededRandom } from '@skep/base';
import type { Operation, OperationPhase } from '@skep/contracts';
import type { FakeRestic } from '@skep/manager/testing/fake-restic';
import type { CommitEvent } from '@skep/store';
import type { SimScheduler } from '@skep/testing/simulation';
import type { PlaneTruth } from './plane-truth.ts';

const LEADER_CHANCE = 0.9;
/** A cancellation in an early phase keeps the operation from the later ones, so it is rarer there. */
const CANCEL_CHANCES: Readonly<Record<OperationPhase, number>> = {
  preparing: 0.2,
  'backing-up': 0.25,
  closing: 0.4,
  releasing: 0.6,
  'rolling-back': 1,
  restoring: 0.8,
  ended: 0,
};
/** Scales those chances once the fault has met the kind and phase, so that a few runs meet all of them. */
const REPEAT_SHARE = 0.2;
/** The shortest delays hit the writes with which a phase begins. */
const DELAYS_MS_MAX = [30, 200, 1_000, 2_000];
const LOCK_CHANCE = 0.1;
const LOCK_DELAY_MS_MAX = 500;
/** The longer one outlasts a backup's patience while the routes are closed. */
const LOCK_MS = [8_000, 45_000];

/** A new leader has found the operation in a phase, or a cancellation was stored in it. */
type Fault = 'inherited' | 'cancelled';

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
  private readonly metMarks = new Set<string>();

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

  private met(fault: Fault, stack: string, operation: Operation): void {
    this.metMarks.add(markOf(fault, operation));
    this.parts.mark(markOf(fault, operation), stack);
  }

  private maybeAim(stack: string, operation: Operation): void {
    const { phase } = operation;
    const { random, scheduler, isAiming, killLeader, cancel } = this.parts;
    if (!isAiming()) return;
    const after = (delayMs: number, act: () => void): void =>
      void scheduler.schedule(delayMs, undefined, () => isAiming() && act());
    const drawDelayMs = (): number => random.nextFloat() * random.pick(DELAYS_MS_MAX);
    const strikes = (fault: Fault, chance: number): boolean =>
      random.chance(this.metMarks.has(markOf(fault, operation)) ? chance * REPEAT_SHARE : chance);
    const killMs = strikes('inherited', LEADER_CHANCE) ? drawDelayMs() : undefined;
    if (killMs !== undefined) after(killMs, killLeader);
    // It follows the kill, or the next leader would seldom find the phase.
    if (strikes('cancelled', CANCEL_CHANCES[phase])) after((killMs ?? 0) + drawDelayMs(), () => cancel(stack));
    if (phase === 'backing-up' && random.chance(LOCK_CHANCE))
      after(random.nextFloat() * LOCK_DELAY_MS_MAX, () => this.lockRepository());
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

export function markOf(fault: Fault, { kind, phase }: Pick<Operation, 'kind' | 'phase'>): string {
  return `${kind}-${fault}-${phase}`;
}
