import type { StackBackup, VolumeOperation } from '@skep/contracts';
import { wholeOperation } from '@skep/manager/leadership';
import type { FakeRestic } from '@skep/manager/testing/fake-restic';
import { toStackBackups, toVolumeSnapshots } from '@skep/objects';
import type { CommitEvent } from '@skep/store';
import { imagesIn, type PlaneTruth, textIn } from './plane-truth.ts';

/** The latest attempt to back up the stack, when it began its last copy. */
interface Attempt {
  /** By volume: its node. */
  readonly nodeIds: ReadonlyMap<string, string>;
  readonly images: ReadonlySet<string>;
}

/** A listed backup of a stack has every volume, and they all had its rows at one moment. For runs with one stack. */
export class StackBackupChecker {
  private readonly truth: PlaneTruth;
  private readonly repository: FakeRestic;
  /** By the backup's ID. */
  private readonly attempts = new Map<string, Attempt>();
  private attempt: Attempt | undefined;

  constructor(truth: PlaneTruth, repository: FakeRestic) {
    this.truth = truth;
    this.repository = repository;
  }

  /** The services' images when the backup was taken. */
  imagesOf(backupId: string): ReadonlySet<string> {
    return this.attempts.get(backupId)?.images ?? new Set();
  }

  /** The text of a volume in a listed backup. */
  dataOf(backupId: string, name: string): string {
    const part = this.list()
      .find(({ id }) => id === backupId)
      ?.parts.find(({ volume }) => volume === name);
    return this.repository.snapshots.find(({ id }) => id === part?.id)?.data ?? '';
  }

  committed({ events }: CommitEvent): void {
    for (const event of events) {
      if (event.kind !== 'pin' || event.action !== 'updated') continue;
      const [before, { operation, history }] = [event.previous.operation, event.object];
      if (before?.kind !== 'backup' || before.stack === undefined || before.phase === operation?.phase) continue;
      // Also after a failure: the repository may have taken the backup before the leader heard of that.
      if (before.phase === 'finishing') for (const backup of this.list()) this.check(backup);
      if (operation?.phase === 'final-copy') this.attempt = this.describeAttempt();
      if (operation === undefined && history?.items[0]) this.ended(wholeOperation(this.truth.view(), history.items[0]));
    }
  }

  private describeAttempt(): Attempt {
    const pins = this.truth.view().list('pin');
    const saved = pins.filter(({ operation }) => operation !== undefined);
    return { nodeIds: new Map(saved.map(({ id, nodeId }) => [id, nodeId])), images: new Set(imagesIn(this.truth)) };
  }

  private ended({ state, parameters: { backup = '' }, error }: VolumeOperation): void {
    this.truth.mark(`stack-backup-${state}`, `${backup} ${error}`);
    if (state === 'succeeded' && !this.attempts.has(backup))
      this.report(`backup ${backup} succeeds, and is not listed`);
  }

  private check({ id, parts }: StackBackup): void {
    if (this.attempt === undefined || this.attempts.has(id)) return;
    this.attempts.set(id, this.attempt);
    const { nodeIds } = this.attempt;
    const lacking = [...nodeIds.keys()].find((name) => !parts.some(({ volume }) => volume === name));
    if (lacking !== undefined) this.report(`backup ${id} is listed without volume ${lacking}`);
    if (new Set(nodeIds.values()).size > 1) this.truth.mark('backup-across-nodes', id);
    // Rows are numbered in the order in which they were written, whatever their volume.
    const cuts = [...nodeIds].map(([name, nodeId]) => {
      const [data, text = ''] = [this.dataOf(id, name), textIn(this.truth, nodeId, name)];
      const next = text.startsWith(data) ? Number.parseInt(text.slice(data.length), 10) : Number.NaN;
      return { name, last: Number(data.split(',').at(-2) ?? 0), next };
    });
    for (const { name, last } of cuts) {
      const earlier = cuts.find(({ next }) => next < last);
      if (earlier) this.report(`backup ${id} has row ${last} of ${name}, but not ${earlier.next} of ${earlier.name}`);
    }
  }

  private list(): readonly StackBackup[] {
    return toStackBackups(toVolumeSnapshots(this.repository.snapshots));
  }

  private report(text: string): void {
    this.truth.findings.report('stack-backups', text);
  }
}
