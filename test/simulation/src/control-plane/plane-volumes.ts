import { messageOf, type SeededRandom } from '@skep/base';
import type { Task, VolumePin } from '@skep/contracts';
import { READ } from '@skep/deploy/control';
import { compareTaskStates, isTerminal } from '@skep/objects';
import { pinAt } from '@skep/scheduling';
import type { PlaneMachines } from './plane-machines.ts';
import type { ApiClient } from './sim-api.ts';
import type { SimLog } from './sim-log.ts';
import { type VolumeChecker, volumesOf } from './volume-checker.ts';

/** Long enough for the managers to give up on a node's tasks, which run on. */
const OUTAGE_MS = 8_000;

export interface PlaneVolumesDependencies {
  readonly api: ApiClient;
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
    else if (random.chance(0.4)) this.parts.machines.find(pin.nodeId)?.partition(OUTAGE_MS);
    else if (random.chance(0.4)) this.destroy(pin);
    else this.move(pin);
  }

  /** Gives up the data that is lost for good, so that its tasks can run again. */
  lookAfter(): void {
    for (const pin of this.parts.log.store.list('pin')) {
      const machine = this.parts.machines.find(pin.nodeId);
      const isLost = machine === undefined || (pin.created === true && !machine.engine.truth.volumes.has(pin.id));
      if (pin.nodeId !== '' && pin.operation === undefined && isLost) this.release(pin);
      else if (pin.nodeId === '' && pin.operation === undefined) this.removeStaleCopies(pin);
    }
  }

  /** A released volume does not start empty beside an old copy. The task's message asks for this. */
  private removeStaleCopies({ id: name }: VolumePin): void {
    const { log, machines, api, mark } = this.parts;
    const isBlocked = (task: Task): boolean =>
      volumesOf(task).includes(name) && task.status.error.includes('a stale copy');
    if (!log.store.list('task').some(isBlocked)) return;
    for (const { nodeId: node } of machines.all.filter(({ engine }) => engine.truth.volumes.has(name))) {
      const removal = api.VolumePins.removeVolumeCopy({ name, node, force: true }, READ);
      removal.catch((error: unknown) => mark('refused', messageOf(error)));
    }
  }

  private release({ id }: VolumePin): void {
    this.parts.checker.released(id);
    this.write(pinAt(this.parts.log.store, id, '', { created: false }), 'volume-released');
  }

  /** Somebody removes a running container and its volume on the engine. */
  private destroy(pin: VolumePin): void {
    const truth = this.parts.machines.find(pin.nodeId)?.engine.truth;
    const users = this.usersOf(pin);
    if (truth === undefined || pin.created !== true || users.length !== 1 || users[0]?.status.state !== 'running')
      return;
    for (const { id } of truth.all)
      if (truth.creationOf(id)?.spec.mounts.some(({ source }) => source === pin.id)) truth.destroy(id);
    truth.volumes.delete(pin.id);
    this.parts.checker.destroyed(pin.id);
    this.parts.mark('volume-vanished', pin.id);
  }

  private move({ id: name }: VolumePin): void {
    const { random, machines, api, mark } = this.parts;
    const { nodeId: node } = random.pick(machines.all);
    api.VolumeOperations.moveVolume({ name, node }, READ).catch((error: unknown) => mark('refused', messageOf(error)));
  }

  private usersOf({ id }: VolumePin): readonly Task[] {
    return this.parts.log.store.list('task').filter((task) => {
      const { state } = task.status;
      return volumesOf(task).includes(id) && compareTaskStates(state, 'assigned') >= 0 && !isTerminal(state);
    });
  }

  private write(object: VolumePin, what: string): void {
    this.parts.log.write({ action: 'update', kind: 'pin', object });
    this.parts.mark(what, object.id);
  }
}
