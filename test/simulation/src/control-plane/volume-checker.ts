import type { Task, VolumeOperation } from '@skep/contracts';
import { TASK_ID_LABEL } from '@skep/objects';
import type { CommitEvent } from '@skep/store';
import { machineIn, type PlaneTruth } from './plane-truth.ts';
import type { SimWorker } from './sim-worker.ts';

/** A task that has been reported as running for this long has clients. */
const SERVING_AFTER_MS = 1_000;

/** A running container, and a volume that it mounts. */
export interface Writer {
  readonly machine: SimWorker;
  readonly name: string;
  readonly target: string;
  readonly taskId: string;
}

/** A volume's text is a log of rows. Every copy that is in service must begin with `rows`. */
interface Ledger {
  rows: string;
}

/** The volumes of a task, worked out without the product's code. */
export function volumesOf({ spec, slot }: Task): readonly string[] {
  return spec.container.mounts.map(({ source }) => source.replace('{{.Task.Slot}}', String(slot)));
}

/**
 * Knows the acknowledged rows of each volume, and finds every container and every pinned copy that lacks one. A row is
 * acknowledged when it is written. During a move or restore, that takes a task which has clients.
 */
export class VolumeChecker {
  private readonly truth: PlaneTruth;
  private readonly ledgers = new Map<string, Ledger>();
  /** By volume: the rows of the backup that a restore puts into service, and what has been added to them. */
  private readonly trials = new Map<string, Ledger & { readonly restored: string }>();
  /** By task and volume. A task that runs on after a user has given up its data keeps a ledger of its own. */
  private readonly followed = new Map<string, Ledger>();
  /** The volumes of every task that has had a node. A container can start after its task has been removed. */
  private readonly placed = new Map<string, readonly string[]>();
  private readonly runningSinceMs = new Map<string, number>();
  /** Volumes that a user has removed on their engine. */
  private readonly vanished = new Set<string>();

  constructor(truth: PlaneTruth) {
    this.truth = truth;
  }

  rowsOf(name: string): string {
    return this.ledgerOf(name).rows;
  }

  hasVanished(name: string): boolean {
    return this.vanished.has(name);
  }

  started(writer: Writer): void {
    const { machine, name, target, taskId } = writer;
    const { truth: engine } = machine.engine;
    const writers = engine.all.filter(
      ({ id, status }) =>
        status === 'running' &&
        engine.creationOf(id)?.spec.mounts.some((one) => one.source === name && one.target === target),
    );
    if (writers.length > 1) {
      const tasks = writers.map(({ labels }) => labels[TASK_ID_LABEL]).join(' and ');
      this.report(`tasks ${tasks} both write to volume ${name} on ${machine.nodeId}`);
    }
    const phase = this.truth.view().get('pin', name)?.operation?.phase ?? '';
    const trial = ['starting', 'reverting', 'withdrawing'].includes(phase) ? this.trials.get(name) : undefined;
    const ledger = this.followed.get(`${taskId} ${name}`) ?? trial ?? this.ledgerOf(name);
    this.followed.set(`${taskId} ${name}`, ledger);
    if (ledger.rows !== '') this.truth.mark('volume-reused', name);
    this.check(machine, name, ledger, `task ${taskId} starts`);
  }

  wrote({ machine, name, taskId }: Writer): void {
    const ledger = this.followed.get(`${taskId} ${name}`);
    if (ledger === undefined || !this.check(machine, name, ledger, `task ${taskId} writes`)) return;
    const nowMs = this.truth.nowMs();
    const hasClients = nowMs - (this.runningSinceMs.get(taskId) ?? nowMs) >= SERVING_AFTER_MS;
    if (!hasClients && this.truth.view().get('pin', name)?.operation !== undefined) return;
    ledger.rows = machine.engineApi.disk.volumes.get(name) ?? '';
  }

  committed({ events }: CommitEvent): void {
    for (const { kind, action, object } of events) {
      if (kind === 'task' && object.nodeId !== '') this.placed.set(object.id, volumesOf(object));
      if (kind === 'task' && object.status.state === 'running' && !this.runningSinceMs.has(object.id)) {
        this.runningSinceMs.set(object.id, this.truth.nowMs());
      }
      // The leader forgets a volume that a user has removed, once no service mounts it.
      const isForgotten = kind === 'pin' && (action === 'removed' || object.nodeId === '');
      if (isForgotten && this.vanished.has(object.id)) this.released(object.id);
    }
  }

  /** To be called now and then. */
  look(): void {
    for (const { id, operation } of this.truth.view().list('pin')) {
      if (operation === undefined) this.checkPinned(id, 'the pinned copy is');
    }
  }

  /** `subject` begins the finding. A copy that a user has removed, or taken away with its machine, is excused. */
  checkPinned(name: string, subject: string): void {
    const machine = machineIn(this.truth, this.truth.view().get('pin', name)?.nodeId ?? '');
    if (machine !== undefined && !this.vanished.has(name)) this.check(machine, name, this.ledgerOf(name), subject);
  }

  /** A user has deleted its rows. */
  emptied(name: string): void {
    this.ledgerOf(name).rows = '';
  }

  destroyed(name: string): void {
    this.vanished.add(name);
  }

  /** A user has chosen to start empty. The nodes of its tasks may not have heard. */
  released(name: string): void {
    for (const [taskId, volumes] of this.placed) {
      if (volumes.includes(name)) this.followed.set(`${taskId} ${name}`, { rows: '' });
    }
    this.ledgers.delete(name);
    this.vanished.delete(name);
  }

  /** A user has asked for a restore or an undo that puts these rows into service. */
  restoreBegun(name: string, rows: string): void {
    this.trials.set(name, { rows, restored: rows });
  }

  /** Rows that were added to the data of a failed restore must be in a copy that its notes name. */
  restoreEnded(name: string, { state, notes, targetNodeId }: VolumeOperation): void {
    const trial = this.trials.get(name);
    this.trials.delete(name);
    if (trial === undefined) return;
    if (state === 'succeeded') {
      this.ledgers.set(name, trial);
      this.vanished.delete(name);
    } else if (trial.rows !== trial.restored) {
      const disk = machineIn(this.truth, targetNodeId)?.engineApi.disk;
      const named = notes.join().split('"');
      if (disk === undefined || named.some((copy) => disk.volumes.get(copy)?.startsWith(trial.rows))) {
        this.truth.mark('written-copy-kept', name);
        return;
      }
      const lost = trial.rows.slice(trial.restored.length);
      this.report(`a failed restore of volume ${name} drops the rows ${lost} that were added to the restored data`);
    }
  }

  private check(machine: SimWorker, name: string, { rows }: Ledger, subject: string): boolean {
    const found = machine.engineApi.disk.volumes.get(name) ?? '';
    if (found.startsWith(rows)) return true;
    const present = new Set(found.split(','));
    const lost = rows.split(',').filter((row) => !present.has(row));
    this.report(`${subject} on ${machine.nodeId} without ${lost.length} rows of volume ${name}, from row ${lost[0]}`);
    return false;
  }

  private ledgerOf(name: string): Ledger {
    const ledger = this.ledgers.get(name) ?? { rows: '' };
    this.ledgers.set(name, ledger);
    return ledger;
  }

  private report(text: string): void {
    this.truth.findings.report('volumes', text);
  }
}
