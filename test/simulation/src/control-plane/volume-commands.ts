import type { SeededRandom } from '@skep/base';
import type { RestoreStackRequest } from '@skep/contracts';
import { READ } from '@skep/deploy/control';
import type { FakeRestic } from '@skep/manager/testing/fake-restic';
import { toVolumeSnapshots } from '@skep/objects';
import type { OperationChecker } from './operation-checker.ts';
import { machineIn, type PlaneTruth } from './plane-truth.ts';
import type { ApiClient } from './sim-api.ts';
import { DAMAGED_ROW } from './sim-image.ts';
import type { StackFile } from './stack-files.ts';
import type { VolumeChecker } from './volume-checker.ts';

const RESTORE_TIMEOUT_MS = 30_000;

interface Dependencies extends PlaneTruth {
  readonly api: ApiClient;
  readonly random: SeededRandom;
  readonly repository: FakeRestic;
  readonly volumeChecker: VolumeChecker;
  readonly operationChecker: OperationChecker;
}

/** What users do with the volumes of a stack. */
export class VolumeCommands {
  private readonly parts: Dependencies;

  constructor(parts: Dependencies) {
    this.parts = parts;
  }

  move({ volume: name }: StackFile): Promise<unknown> {
    const { api, random, machines } = this.parts;
    return api.VolumeOperations.moveVolume({ name, node: random.pick(machines()).nodeId }, READ);
  }

  /** Moves the second volume to the first one's node, as the warning after a restore on another node asks. */
  async reunite({ volume, spool = volume }: StackFile): Promise<void> {
    const [node, other] = [volume, spool].map((name) => this.parts.view().get('pin', name)?.nodeId);
    if (node && other && node !== other) await this.parts.api.VolumeOperations.moveVolume({ name: spool, node }, READ);
  }

  backup({ volume: name }: StackFile): Promise<unknown> {
    const { api, random } = this.parts;
    const method = random.pick(['stop', 'pause', 'live'] as const);
    return api.Backups.backUpVolume({ name, method, allowEmpty: false }, READ);
  }

  async restore(file: StackFile): Promise<unknown> {
    const { api, random, machines, operationChecker } = this.parts;
    const snapshot = await this.pickSnapshot(file);
    if (snapshot === undefined) return this.backup(file);
    const node = random.chance(0.25) ? random.pick(machines()).nodeId : '';
    const started = await api.Backups.restoreVolume({ name: file.volume, snapshot, node, source: '' }, READ);
    if (snapshot === '') operationChecker.restoredByDefault(started.snapshot);
    return started;
  }

  async verify(file: StackFile): Promise<unknown> {
    const snapshot = await this.pickSnapshot(file);
    if (snapshot === undefined) return this.backup(file);
    return this.parts.api.Backups.verifyVolume({ name: file.volume, snapshot }, READ);
  }

  undo({ volume, spool = volume }: StackFile): Promise<unknown> {
    return this.parts.api.Backups.undoVolumeRestore({ name: this.parts.random.pick([volume, spool]) }, READ);
  }

  backUpStack({ stack }: StackFile): Promise<unknown> {
    return this.parts.api.StackBackups.backUpStack({ stack, allowEmpty: false, deployToken: '' }, READ);
  }

  async restoreStack(file: StackFile): Promise<unknown> {
    const { api, random } = this.parts;
    const { backups } = await api.StackBackups.listStackBackups({ stack: file.stack }, READ);
    if (backups.length === 0) return this.backUpStack(file);
    // The restored data then breaks a healthy database, and everything must go back.
    const isDamaged = random.chance(0.3);
    if (isDamaged) this.damage(file);
    return this.startRestore(file, {
      backup: isDamaged ? 'latest' : random.pick(backups).id,
      dataOnly: random.chance(0.25),
    });
  }

  rollBackWithData(file: StackFile): Promise<unknown> {
    return this.startRestore(file, { beforeRelease: {} });
  }

  undoStackRestore(file: StackFile): Promise<unknown> {
    return this.startRestore(file, { undo: true });
  }

  cancel({ volume: name }: StackFile): Promise<unknown> {
    return this.parts.api.VolumeOperations.cancelVolumeOperation({ name }, READ);
  }

  /** The latest backup turns out to be one that the database cannot use. */
  damage({ volume }: StackFile): void {
    const { repository } = this.parts;
    const latest = toVolumeSnapshots(repository.snapshots).findLast((one) => one.volume === volume);
    repository.snapshots = repository.snapshots.map((one) =>
      one.id === latest?.id ? { ...one, data: `${one.data}${DAMAGED_ROW}` } : one,
    );
  }

  emptySpool({ spool = '' }: StackFile): void {
    const pin = this.parts.view().get('pin', spool);
    if (pin === undefined || pin.operation !== undefined) return;
    machineIn(this.parts, pin.nodeId)?.engineApi.disk.volumes.set(spool, '');
    this.parts.volumeChecker.emptied(spool);
  }

  private startRestore({ stack }: StackFile, choice: Partial<RestoreStackRequest>): Promise<unknown> {
    const flags = { dataOnly: false, undo: false, allowIncomplete: false, validateOnly: false };
    const request = { stack, backup: '', source: '', skipped: [], timeoutMs: RESTORE_TIMEOUT_MS, ...flags, ...choice };
    return this.parts.api.StackBackups.restoreStack(request, READ);
  }

  /** An ID, or empty for the default. Undefined if there is no backup. */
  private async pickSnapshot({ volume: name }: StackFile): Promise<string | undefined> {
    const { api, random } = this.parts;
    const { snapshots } = await api.Backups.listVolumeBackups({ name }, READ);
    if (snapshots.length === 0) return undefined;
    return random.chance(0.4) ? '' : random.pick(snapshots).id;
  }
}
