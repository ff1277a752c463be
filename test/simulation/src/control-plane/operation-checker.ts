import type { VolumeOperation, VolumePin } from '@skep/contracts';
import type { FakeRestic } from '@skep/manager/testing/fake-restic';
import { toVolumeSnapshots } from '@skep/objects';
import type { CommitEvent } from '@skep/store';
import { machineIn, type PlaneTruth } from './plane-truth.ts';
import type { VolumeChecker } from './volume-checker.ts';

/** Compares the verdict on each move, backup and restore with what the engines and the repository hold at that time. */
export class OperationChecker {
  private readonly truth: PlaneTruth;
  private readonly volumes: VolumeChecker;
  private readonly repository: FakeRestic;
  /** By operation and volume: the rows that were acknowledged when it began. */
  private readonly rowsBefore = new Map<string, string>();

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
      if (ended !== undefined) this.ended(pin, ended);
      if (operation !== undefined) this.begun(pin, operation);
    }
  }

  private begun({ id: name }: VolumePin, { id, kind, parameters, sourceNodeId, targetNodeId }: VolumeOperation): void {
    this.truth.mark(`${kind}-begun`, `${name} ${sourceNodeId} ${targetNodeId}`);
    this.rowsBefore.set(`${id} ${name}`, this.volumes.rowsOf(name));
    if (kind === 'restore') this.volumes.restoreBegun(name, this.snapshotOf(parameters['snapshot'])?.data ?? '');
  }

  private ended(pin: VolumePin, operation: VolumeOperation): void {
    const { kind, state, error, sourceNodeId, targetNodeId } = operation;
    const { id: name, nodeId } = pin;
    const subject = `the ${kind} of ${name} has ${state}, and`;
    const hasSucceeded = state === 'succeeded';
    this.truth.mark(`${kind}-${state}`, `${name} ${error}`);
    if (kind === 'restore') this.volumes.restoreEnded(name, hasSucceeded);
    this.volumes.checkPinned(name, `${subject} its copy is`);
    // A failed move may say that another one takes the volume back.
    const wanted = kind !== 'backup' && (hasSucceeded || pin.operation) ? targetNodeId : sourceNodeId;
    if (nodeId !== wanted && machineIn(this.truth, nodeId) !== undefined) {
      this.report(`${subject} the volume is on ${nodeId} instead of ${wanted}`);
    }
    if (kind === 'backup' && hasSucceeded) this.checkBackup(name, operation, subject);
  }

  private checkBackup(name: string, { id, parameters }: VolumeOperation, subject: string): void {
    const snapshot = this.snapshotOf(parameters['snapshot']);
    const isListed = toVolumeSnapshots(this.repository.snapshots).some((one) => one.id === snapshot?.id);
    if (snapshot === undefined || !isListed) this.report(`${subject} the repository does not list it`);
    else if (!snapshot.data.startsWith(this.rowsBefore.get(`${id} ${name}`) ?? '')) {
      this.report(`${subject} lacks rows that were acknowledged before it began`);
    }
  }

  private snapshotOf(reference = 'none'): FakeRestic['snapshots'][number] | undefined {
    return this.repository.snapshots.find(({ id, formerId }) =>
      [id, formerId].some((one) => one?.startsWith(reference)),
    );
  }

  private report(text: string): void {
    this.truth.findings.report('volume-operations', text);
  }
}
