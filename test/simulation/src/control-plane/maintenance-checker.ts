import type { Operation } from '@skep/contracts';
import type { FakeRestic } from '@skep/manager/testing/fake-restic';
import { routesOf } from '@skep/objects';
import type { CommitEvent } from '@skep/store';
import type { PlaneTruth } from './plane-truth.ts';
import { letsVisitorsThrough } from './sim-proxy.ts';
import type { StackBackupChecker } from './stack-backup-checker.ts';
import type { VolumeChecker } from './volume-checker.ts';

/** A lock that was taken more recently may have come after the leader's last look at the repository. */
const LOCK_UNSEEN_MS = 1_000;

/** Checks when operations close and open the routes, and what visitors lose. For runs with one stack. */
export class MaintenanceChecker {
  private readonly truth: PlaneTruth;
  private readonly volumes: VolumeChecker;
  private readonly backups: StackBackupChecker;
  private readonly repository: FakeRestic;
  /** By volume: its rows when visitors last got through. Any of them may have been confirmed to a visitor. */
  private readonly confirmed = new Map<string, string>();
  /** The operation that has begun the present maintenance. No user begins one. */
  private closerId: string | undefined;
  private lockedSinceMs: number | undefined;

  constructor(truth: PlaneTruth, volumes: VolumeChecker, backups: StackBackupChecker, repository: FakeRestic) {
    this.truth = truth;
    this.volumes = volumes;
    this.backups = backups;
    this.repository = repository;
  }

  committed({ events }: CommitEvent): void {
    for (const { kind, action, object } of events) {
      if (kind === 'maintenance' && action === 'created') this.closed(object.id);
      if (kind === 'maintenance' && action === 'removed') this.closerId = undefined;
    }
    for (const event of events) {
      if (event.kind !== 'upgrade' || event.action !== 'updated') continue;
      const [before, { running, ended }] = [event.previous.running, event.object];
      const isRestoring = running?.phase === 'restoring' && running.kind !== 'restore';
      if (isRestoring && running.partId !== undefined && before?.partId === undefined) this.checkBackup(running);
      const closer = ended?.items.find(({ id }) => id === this.closerId);
      if (closer !== undefined) this.leftClosed(closer);
    }
  }

  /** To be called now and then. */
  look(): void {
    const { nowMs, wallTimeMs } = this.truth;
    const view = this.truth.view();
    this.lockedSinceMs = this.repository.lock === undefined ? undefined : (this.lockedSinceMs ?? nowMs());
    if (view.list('service').every(({ spec }) => routesOf(spec).length === 0)) return;
    for (const { id, stack = '' } of view.list('pin'))
      if (letsVisitorsThrough(view, stack, wallTimeMs())) this.confirmed.set(id, this.volumes.rowsOf(id));
  }

  private closed(stack: string): void {
    const view = this.truth.view();
    const running = view.get('upgrade', stack)?.running;
    this.closerId = running?.id;
    const parts = view.list('pin').flatMap(({ operation }) => operation ?? []);
    const isReady = parts.some(({ stack: whole, phase }) => whole?.id === running?.partId && phase === 'copying');
    if (!isReady && running?.backupId === undefined)
      this.report(`the routes of ${stack} close before its backup has begun to copy`);
    const nowMs = this.truth.nowMs();
    if (this.repository.lock !== undefined && nowMs - (this.lockedSinceMs ?? nowMs) > LOCK_UNSEEN_MS)
      this.report(`the routes of ${stack} close while another program has locked the repository`);
  }

  /** Only a release that leaves the choice of the data to a user may leave the routes closed, and it must say so. */
  private leftClosed({ kind, outcome, summary }: Operation): void {
    this.closerId = undefined;
    if (outcome === 'stopped' && summary.includes('stack maintenance off')) this.truth.mark('left-closed', summary);
    else this.report(`a ${kind} ends as ${outcome}, and leaves the routes closed: ${summary}`);
  }

  /** The restore of this backup has begun. Other checkers see to it that it installs what the backup has. */
  private checkBackup({ kind, backupId = '' }: Operation): void {
    for (const [name, rows] of this.confirmed) {
      // A user has given these rows up.
      if (!this.volumes.rowsOf(name).startsWith(rows)) continue;
      const isRestored = this.truth.view().get('pin', name)?.operation !== undefined;
      const saved = this.backups.dataOf(backupId, name);
      if (isRestored && !saved.startsWith(rows))
        this.report(`a failed ${kind} restores ${name} without the visitors' rows ${rows.slice(saved.length)}`);
    }
  }

  private report(text: string): void {
    this.truth.findings.report('releases', text);
  }
}
