import type { VolumeOperation, VolumePin } from '@skep/contracts';
import { wholeOperation } from '@skep/manager/leadership';
import { isTerminal, resolveReplicas } from '@skep/objects';
import type { CommitEvent } from '@skep/store';
import { containersIn, imagesIn, type PlaneTruth, QUIET_MS, textIn } from './plane-truth.ts';
import { BROKEN_IMAGES, isMigration, MISSING_IMAGE } from './sim-image.ts';
import type { StackBackupChecker } from './stack-backup-checker.ts';

/** Covers an election. Much longer, and a user would nearly always have begun something else. */
const STOPPED_MS_MAX = 5_000;
/** The phases in which some volumes may have the restored data, and others not. */
const SWAPPING = ['installing', 'releasing'];

type Side = 'former' | 'restored';

/** Data, and the code that belongs to it. */
interface Version {
  /** By volume. */
  readonly texts: Map<string, string>;
  readonly images: Set<string>;
}

interface Restore extends Record<Side, Version> {
  readonly id: string;
  readonly begunAtMs: number;
  /** It has written a revision, so the former code changes no more. */
  hasReleased: boolean;
  /** A user has chosen a new image, or a rollback, since it began. */
  isOvertaken: boolean;
  hasEnded: boolean;
}

/** Compares the data and the code on the engines with the stack's latest restore or undo. For runs with one stack. */
export class StackRestoreChecker {
  private readonly truth: PlaneTruth;
  private readonly backups: StackBackupChecker;
  private readonly seenImages = new Set<string>();
  private restore: Restore | undefined;
  /** What an undo must bring back. */
  private replaced: Version = { texts: new Map(), images: new Set() };
  /** By image of a migration: when it first completed, in wall time. */
  private readonly migratedAtMs = new Map<string, number>();
  /** By service: since when it has had no task that is to run. */
  private stoppedAtMs = new Map<string, number>();

  constructor(truth: PlaneTruth, backups: StackBackupChecker) {
    this.truth = truth;
    this.backups = backups;
  }

  committed({ events }: CommitEvent): void {
    for (const event of events) {
      if (event.kind === 'pin' && event.action !== 'removed') {
        this.notePin(event.object, event.action === 'updated' ? event.previous.operation : undefined);
      }
      if (event.kind === 'task' && event.object.status.state === 'complete') {
        const { image } = event.object.spec.container;
        this.migratedAtMs.set(image, this.migratedAtMs.get(image) ?? this.truth.wallTimeMs());
      }
      if (event.kind === 'service') this.noteImage(event.object.spec.task.container.image);
      const isRollback = event.kind === 'upgrade' && event.object.running?.kind === 'rollback';
      if (isRollback && this.restore !== undefined) this.restore.isOvertaken = true;
      const isRelease = event.kind === 'revision' && event.object.restoredData?.operationId === this.restore?.id;
      if (isRelease && this.restore !== undefined) this.restore.hasReleased = true;
    }
    if (this.restore?.hasReleased !== false) return;
    // A failed deploy may still be rolled back, or have left tasks of the version before it.
    const live = this.truth
      .view()
      .list('task')
      .flatMap(({ status, spec }) => (isTerminal(status.state) ? [] : spec.container.image));
    for (const image of [...imagesIn(this.truth), ...live]) this.restore.former.images.add(image);
  }

  /** To be called now and then. */
  look(): void {
    const { restore } = this;
    if (restore === undefined || restore.isOvertaken) return;
    this.checkCode(restore);
    this.checkResumed(restore);
  }

  /** Restarts the timers for the next leader, and marks the phases in which a leader was lost. */
  leaderLost(): void {
    this.stoppedAtMs.clear();
    for (const { id, operation } of this.truth.view().list('pin')) {
      if (operation?.stack !== undefined) this.truth.mark(`leader-lost-${operation.phase}`, id);
    }
  }

  private noteImage(image: string): void {
    const isNew = !this.seenImages.has(image);
    if (isNew && this.restore !== undefined) this.restore.isOvertaken = true;
    this.seenImages.add(image);
  }

  private notePin({ id: name, operation, history }: VolumePin, before: VolumeOperation | undefined): void {
    const ended = history?.items.find(({ id }) => id === before?.id && id !== operation?.id);
    if (ended?.kind === 'restore' && ended.stack !== undefined) this.ended(ended);
    if (operation?.kind !== 'restore' || operation.stack === undefined) return;
    if (this.restore?.id !== operation.stack.id) this.restore = this.begin(operation.stack.id, operation);
    if (operation.phase === before?.phase) return;
    this.truth.mark(`stack-restore-${operation.phase}`, name);
    if (operation.phase !== 'installing') return;
    const { backupId } = this.releaseOf(operation);
    const { former, restored } = this.restore;
    former.texts.set(name, textIn(this.truth, operation.sourceNodeId, name) ?? '');
    restored.texts.set(name, backupId ? this.backups.dataOf(backupId, name) : (this.replaced.texts.get(name) ?? ''));
  }

  /** `number` is unset if the running revision is to stay, and `backupId` is empty in an undo. */
  private releaseOf(operation: VolumeOperation): { readonly number?: number; readonly backupId: string } {
    const { parameters } = wholeOperation(this.truth.view(), operation);
    return JSON.parse(parameters['release'] ?? '') as ReturnType<typeof this.releaseOf>;
  }

  private begin(id: string, operation: VolumeOperation): Restore {
    const { number, backupId } = this.releaseOf(operation);
    const former: Version = { texts: new Map(), images: new Set() };
    const returning = backupId === '' ? this.replaced.images : this.backups.imagesOf(backupId);
    const restored: Version = { texts: new Map(), images: number === undefined ? former.images : new Set(returning) };
    const flags = { hasReleased: false, isOvertaken: false, hasEnded: false };
    return { id, begunAtMs: this.truth.wallTimeMs(), former, restored, ...flags };
  }

  private ended(operation: VolumeOperation): void {
    const { restore } = this;
    if (restore === undefined || restore.hasEnded) return;
    restore.hasEnded = true;
    const { state, error } = operation;
    const { number, backupId } = this.releaseOf(operation);
    const noun = backupId === '' ? 'undo' : number === undefined ? 'data-restore' : 'restore';
    this.truth.mark(`stack-${noun}-${state}`, `${restore.id} ${error}`);
    const pins = this.truth.view().list('pin');
    const parts = pins.flatMap((pin) => [pin.operation ?? [], pin.history?.items ?? []].flat());
    const other = parts.find((one) => one.stack?.id === restore.id && one.state !== state);
    if (other !== undefined) this.report(`the parts of one ${noun} are ${state} and ${other.state}`);
    const wrong = state === 'succeeded' ? 'former' : 'restored';
    const name = this.findVolumeWith(restore, wrong);
    if (name !== undefined) this.report(`the ${noun} has ${state}, and volume ${name} has the ${wrong} data`);
    if (state === 'succeeded') this.replaced = restore.former;
  }

  /** Checks that running images match the data in place, except on nodes that were away and may have missed a stop. */
  private checkCode(restore: Restore): void {
    const { view, nowMs } = this.truth;
    const phase =
      view()
        .list('pin')
        .find(({ operation }) => operation?.stack?.id === restore.id)?.operation?.phase ?? '';
    const inPlace = (['former', 'restored'] as const).map(
      (side) => [side, this.findVolumeWith(restore, side)] as const,
    );
    for (const { machine, taskId, image, isRunning } of containersIn(this.truth)) {
      if (!isRunning) continue;
      const createdAtMs = view().get('task', taskId)?.meta.createdAtMs ?? 0;
      if (createdAtMs > Math.max(restore.begunAtMs, this.migratedAtMs.get(image) ?? Infinity)) {
        this.report(`the migration ${image} runs again in task ${taskId}`);
      }
      if (!machine.isInTouchSince(nowMs() - QUIET_MS)) continue;
      if (SWAPPING.includes(phase)) this.report(`task ${taskId} runs ${image} in the phase ${phase} of a restore`);
      // A broken image belongs to several versions.
      if (BROKEN_IMAGES.includes(image)) continue;
      for (const [side, name] of inPlace) {
        if (name === undefined || restore[side].images.has(image)) continue;
        this.report(`task ${taskId} runs ${image} while volume ${name} has the ${side} data`);
      }
    }
  }

  /** Checks that no service stays stopped after the restore. A task that awaits a dependency or a retry is enough. */
  private checkResumed({ hasEnded }: Restore): void {
    const view = this.truth.view();
    const nowMs = this.truth.nowMs();
    const isAtRest = hasEnded && view.list('pin').every(({ operation }) => operation === undefined);
    const stopped = (isAtRest ? view.list('service') : []).filter(
      ({ id, spec }) =>
        resolveReplicas(spec.mode) !== 0 &&
        !isMigration(spec.task.container.image) &&
        // A task that cannot pull its image ends at once, and the next one is created only after the back-off.
        spec.task.container.image !== MISSING_IMAGE &&
        view.tasksOfService(id).every(({ desiredState }) => desiredState !== 'running' && desiredState !== 'ready'),
    );
    const before = this.stoppedAtMs;
    this.stoppedAtMs = new Map(
      stopped.map(({ spec: { annotations: one } }) => [one.name, before.get(one.name) ?? nowMs]),
    );
    for (const [name, sinceMs] of this.stoppedAtMs) {
      if (nowMs - sinceMs > STOPPED_MS_MAX) this.report(`${name} is left stopped for ${STOPPED_MS_MAX} ms`);
    }
  }

  /** A volume whose pinned copy continues that side's text. Of two texts that it continues, the longer one counts. */
  private findVolumeWith(restore: Restore, side: Side): string | undefined {
    return [...restore.former.texts.keys()].find((name) => {
      const text = textIn(this.truth, this.truth.view().get('pin', name)?.nodeId ?? '', name) ?? '';
      const matchOf = (one: Side): number => {
        const start = restore[one].texts.get(name) ?? '';
        return text.startsWith(start) ? start.length : 0;
      };
      return matchOf(side) > matchOf(side === 'former' ? 'restored' : 'former');
    });
  }

  private report(text: string): void {
    this.truth.findings.report('stack-restores', text);
  }
}
