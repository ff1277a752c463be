import type { VolumeOperation, VolumePin, VolumeSnapshot } from '@skep/contracts';
import { wholeOperation } from '@skep/manager/leadership';
import type { FakeRestic } from '@skep/manager/testing/fake-restic';
import { setOf, toVolumeSnapshots } from '@skep/objects';
import type { CommitEvent } from '@skep/store';
import { machineIn, type PlaneTruth } from './plane-truth.ts';
import { DAMAGED_ROW } from './sim-image.ts';
import type { VolumeChecker } from './volume-checker.ts';

/** Compares the verdict on each operation with what the engines and the repository hold at that time. */
export class OperationChecker {
  private readonly truth: PlaneTruth;
  private readonly volumes: VolumeChecker;
  private readonly repository: FakeRestic;
  /** By operation and volume: the rows that were acknowledged when it began. */
  private readonly rowsBefore = new Map<string, string>();
  /** By volume: the rows that an undo must bring back, and the volumes that it must cover. */
  private readonly replaced = new Map<string, { readonly rows: string; readonly volumes: readonly string[] }>();
  /** The first IDs of the damaged backups whose latest verification has said so. */
  private readonly rejected = new Set<string>();

  constructor(truth: PlaneTruth, volumes: VolumeChecker, repository: FakeRestic) {
    this.truth = truth;
    this.volumes = volumes;
    this.repository = repository;
  }

  committed({ events }: CommitEvent): void {
    for (const event of events) {
      if (event.kind !== 'pin' || event.action === 'removed') continue;
      const pin = event.object;
      const before = event.action === 'updated' ? event.previous.operation : undefined;
      const { operation } = pin;
      if (operation && operation.phase !== before?.phase) this.truth.mark('phase', `${pin.id} ${operation.phase}`);
      if (before?.id === operation?.id) continue;
      const ended = pin.history?.items.find(({ id }) => id === before?.id);
      if (ended !== undefined) this.ended(pin, wholeOperation(this.truth.view(), ended));
      if (operation !== undefined) this.begun(pin, wholeOperation(this.truth.view(), operation));
    }
  }

  /** A restore that names no backup has chosen this one. */
  restoredByDefault({ id, formerId = id, volume }: VolumeSnapshot): void {
    if (this.rejected.has(formerId)) this.report(`a plain restore of ${volume} installs a backup that was rejected`);
  }

  private begun({ id: name }: VolumePin, operation: VolumeOperation): void {
    const { id, sourceNodeId, targetNodeId } = operation;
    const kind = nounOf(operation);
    this.truth.mark(`${kind}-begun`, `${name} ${sourceNodeId} ${targetNodeId}`);
    this.rowsBefore.set(`${id} ${name}`, this.volumes.rowsOf(name));
    if (kind === 'restore') this.volumes.restoreBegun(name, this.snapshotOf(operation, name)?.data ?? '');
    if (kind === 'undo') this.undoBegun(name, operation);
  }

  private undoBegun(name: string, { volumes }: VolumeOperation): void {
    const replaced = this.replaced.get(name);
    const wanted = replaced?.volumes.filter((one) => this.truth.view().get('pin', one) !== undefined).join();
    if (wanted !== volumes.join()) this.report(`an undo covers ${volumes.join()}, but its restore covered ${wanted}`);
    if (replaced?.rows === '') this.truth.mark('undo-to-empty', name);
    this.volumes.restoreBegun(name, replaced?.rows ?? '');
  }

  private ended(pin: VolumePin, operation: VolumeOperation): void {
    const { id, kind, state, error, volumes, sourceNodeId, targetNodeId } = operation;
    const noun = nounOf(operation);
    const { id: name, nodeId } = pin;
    const subject = `the ${noun} of ${name} has ${state}, and`;
    const hasSucceeded = state === 'succeeded';
    this.truth.mark(`${noun}-${state}`, `${name} ${error}`);
    if (hasSucceeded && (kind === 'restore' || 'returns' in operation.parameters)) {
      // The rows of the data that a move back replaces are unknown.
      const hadRows = kind === 'restore' && !this.volumes.hasVanished(name);
      this.replaced.set(name, { volumes, rows: (hadRows && this.rowsBefore.get(`${id} ${name}`)) || '' });
    }
    if (kind === 'restore') this.volumes.restoreEnded(name, operation);
    this.volumes.checkPinned(name, `${subject} its copy is`);
    // A failed move may say that another one takes the volume back.
    const wanted = kind !== 'backup' && (hasSucceeded || pin.operation) ? targetNodeId : sourceNodeId;
    // A released volume gets a node when its next task does, also during a verification.
    const isPlacedAnew = noun === 'verification' && wanted === '';
    if (nodeId !== wanted && !isPlacedAnew && machineIn(this.truth, nodeId) !== undefined) {
      this.report(`${subject} the volume is on ${nodeId} instead of ${wanted}`);
    }
    if (noun === 'verification') this.verified(name, operation);
    if (noun === 'backup' && hasSucceeded) this.checkBackup(name, operation, subject);
  }

  private checkBackup(name: string, operation: VolumeOperation, subject: string): void {
    const snapshot = this.snapshotOf(operation, name);
    if (snapshot === undefined) this.report(`${subject} the repository does not list it`);
    else if (!snapshot.data.startsWith(this.rowsBefore.get(`${operation.id} ${name}`) ?? '')) {
      this.report(`${subject} lacks rows that were acknowledged before it began`);
    }
  }

  private verified(name: string, operation: VolumeOperation): void {
    const snapshot = this.snapshotOf(operation, name);
    if (snapshot?.data.includes(DAMAGED_ROW) !== true) return;
    const { id, formerId = id } = snapshot;
    if (operation.state === 'succeeded') this.rejected.delete(formerId);
    if (operation.state !== 'failed' || !('rejected' in operation.parameters)) return;
    this.rejected.add(formerId);
    this.truth.mark('backup-rejected', name);
  }

  /** The volume's part of the operation's backup, if the repository lists it. */
  private snapshotOf({ parameters }: VolumeOperation, name: string): FakeRestic['snapshots'][number] | undefined {
    const { snapshot: reference = 'none' } = parameters;
    const listed = toVolumeSnapshots(this.repository.snapshots);
    const named = listed.find(({ id, formerId }) => [id, formerId].some((one) => one?.startsWith(reference)));
    const own = named && setOf(listed, named).find(({ volume }) => volume === name);
    return this.repository.snapshots.find(({ id }) => id === own?.id);
  }

  private report(text: string): void {
    this.truth.findings.report('volume-operations', text);
  }
}

function nounOf({ kind, verifies, parameters }: VolumeOperation): string {
  if (verifies === true) return 'verification';
  return 'copies' in parameters ? 'undo' : kind;
}
