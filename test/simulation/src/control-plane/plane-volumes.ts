import type { SeededRandom } from '@skep/base';
import type { Task, VolumeOperation, VolumePin } from '@skep/contracts';
import { compareTaskStates, isTerminal } from '@skep/objects';
import { pinAt } from '@skep/scheduling';
import type { SimScheduler } from '@skep/testing/simulation';
import type { PlaneMachines } from './plane-machines.ts';
import type { SimLog } from './sim-log.ts';
import type { SimWorker } from './sim-worker.ts';
import { type VolumeChecker, volumeOf } from './volume-checker.ts';

const MOVE_POLL_MS = 300;
/** Long enough for the managers to give up on a node's tasks, which run on. */
const OUTAGE_MS = 8_000;

const FINAL_COPY: Omit<VolumeOperation, 'volumes' | 'sourceNodeId' | 'targetNodeId'> = {
  id: 'move',
  kind: 'move',
  state: 'running',
  phase: 'final-copy',
  stopsUsers: true,
  startedAtMs: 0,
  endedAtMs: 0,
  error: '',
  notes: [],
  parameters: {},
  cancelRequested: false,
  stoppedContainerIds: [],
  needsCleanup: false,
};

export interface PlaneVolumesDependencies {
  readonly scheduler: SimScheduler;
  readonly random: SeededRandom;
  readonly log: SimLog;
  readonly machines: PlaneMachines;
  readonly checker: VolumeChecker;
  readonly mark: (what: string, detail: string) => void;
}

/** Disturbs pinned volumes: they vanish, their nodes are partitioned, and users move or release them. */
export class PlaneVolumes {
  private readonly parts: PlaneVolumesDependencies;

  constructor(parts: PlaneVolumesDependencies) {
    this.parts = parts;
  }

  disturb(): void {
    const { random, log } = this.parts;
    const pins = log.store.list('pin').filter(({ nodeId, operation }) => nodeId !== '' && operation === undefined);
    if (pins.length === 0) return;
    const pin = random.pick(pins);
    if (log.store.get('node', pin.nodeId)?.status.state !== 'ready') this.release(pin);
    else if (random.chance(0.4)) this.machineOf(pin.nodeId)?.partition(OUTAGE_MS);
    else if (random.chance(0.4)) this.destroy(pin);
    else this.beginMove(pin);
  }

  /** Gives up the data that is lost for good, so that its tasks can run again. */
  lookAfter(): void {
    for (const pin of this.parts.log.store.list('pin')) {
      const machine = this.machineOf(pin.nodeId);
      const isLost = machine === undefined || (pin.created === true && !machine.engine.truth.volumes.has(pin.id));
      if (pin.nodeId !== '' && pin.operation === undefined && isLost) this.release(pin);
    }
  }

  private release({ id }: VolumePin): void {
    this.parts.checker.released(id);
    this.write(pinAt(this.parts.log.store, id, '', { created: false }), 'volume-released');
  }

  /** Somebody removes a running container and its volume on the engine. */
  private destroy(pin: VolumePin): void {
    const truth = this.machineOf(pin.nodeId)?.engine.truth;
    const users = this.usersOf(pin);
    if (truth === undefined || pin.created !== true || users.length !== 1 || users[0]?.status.state !== 'running')
      return;
    for (const { id } of truth.all) if (truth.creationOf(id)?.spec.mounts[0]?.source === pin.id) truth.destroy(id);
    truth.volumes.delete(pin.id);
    this.parts.mark('volume-vanished', pin.id);
  }

  /** The part of a move that the controllers see. Copying takes no time. */
  private beginMove(pin: VolumePin): void {
    const { random, machines } = this.parts;
    const { nodeId: targetNodeId } = random.pick(machines.all);
    if (targetNodeId === pin.nodeId || pin.created !== true) return;
    const operation = { ...FINAL_COPY, targetNodeId, volumes: [pin.id], sourceNodeId: pin.nodeId };
    this.write({ ...pin, operation }, 'volume-move-begun');
    this.finishMove(pin.id, targetNodeId);
  }

  private finishMove(name: string, targetNodeId: string): void {
    const { log, scheduler, checker } = this.parts;
    const held = log.store.get('pin', name);
    if (held === undefined) return;
    const { operation: _, ...pin } = held;
    const source = this.machineOf(pin.nodeId)?.engine.truth;
    const target = this.machineOf(targetNodeId)?.engine.truth;
    const original = source?.volumes.get(name);
    if (target === undefined || original === undefined) return this.write(pin, 'volume-move-failed');
    if (this.usersOf(pin).length > 0) {
      scheduler.schedule(MOVE_POLL_MS, undefined, () => this.finishMove(name, targetNodeId));
      return;
    }
    const copy = { ...original };
    target.volumes.set(name, copy);
    checker.moved(name, copy);
    const { operation: __, ...moved } = pinAt(log.store, name, targetNodeId, { created: true });
    this.write(moved, 'volume-moved');
  }

  private usersOf({ id }: VolumePin): readonly Task[] {
    return this.parts.log.store.list('task').filter((task) => {
      const { state } = task.status;
      return volumeOf(task) === id && compareTaskStates(state, 'assigned') >= 0 && !isTerminal(state);
    });
  }

  private machineOf(nodeId: string): SimWorker | undefined {
    return this.parts.machines.all.find((worker) => worker.nodeId === nodeId);
  }

  private write(object: VolumePin, what: string): void {
    this.parts.log.write({ action: 'update', kind: 'pin', object });
    this.parts.mark(what, object.id);
  }
}
