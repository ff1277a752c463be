import type { Node, Service, Task } from '@skep/contracts';
import {
  compareTaskStates,
  isLocalVolume,
  isTerminal,
  localVolumesOf,
  type LocalVolumeUse,
  meetsConstraintsOf,
  pinningOf,
  runsOneTask,
  sharesVolumes,
  STACK_LABEL,
} from '@skep/objects';
import { type Change, type StoreView, writeOf } from '@skep/store';
import { firstPinAt, pinAt } from './pin-changes.ts';
import { siteOf, type VolumeSite } from './volume-site.ts';
import {
  type ServiceMount,
  servicesMounting,
  tasksMounting,
  tasksWithVolume,
  volumesBoundTogether,
} from './volume-users.ts';
import { describeSecondServer, findFirstServer } from './first-server.ts';

export interface VolumeNeed extends LocalVolumeUse {
  readonly site: VolumeSite;
}

/** The nodes to which a task's local volumes restrict it, and the pins to write when it is placed. */
export class VolumeNeeds {
  readonly needs: readonly VolumeNeed[];
  private readonly view: StoreView;
  private readonly task: Task;
  private readonly service: Service;

  private constructor(view: StoreView, task: Task, service: Service) {
    const spec = { ...service.spec, task: task.spec };
    this.view = view;
    this.task = task;
    this.service = service;
    this.needs = localVolumesOf(task).map((use) => ({ ...use, site: siteOf(view, spec, use) }));
  }

  /** Undefined for a task without named volumes. */
  static for(task: Task, view: StoreView): VolumeNeeds | undefined {
    if (!task.spec.container.mounts.some(isLocalVolume)) return undefined;
    const service = view.get('service', task.serviceId);
    if (service === undefined) return undefined;
    return new VolumeNeeds(view, task, service);
  }

  /** Whether the task can use a copy on any node. */
  get isFree(): boolean {
    return this.needs.every(({ site }) => site.kind === 'free' || site.kind === 'except');
  }

  /** The unwritten files that other services mount too. They start on one node, so that all of them see a write. */
  get sharedFiles(): readonly string[] {
    const { view, service } = this;
    return this.needs
      .filter(
        ({ mount, site }) => mount.project?.pinsOnWrite && site.kind === 'free' && isSingleUser({ service, mount }),
      )
      .map(({ name }) => name)
      .filter((name) => servicesMounting(view, name).some((use) => use.service.id !== service.id && isSingleUser(use)));
  }

  /** The only nodes that can have the task's data; undefined if its volumes name none. */
  get nodeIds(): readonly string[] | undefined {
    return this.needs.reduce<readonly string[] | undefined>((left, { site }) => {
      if (site.kind === 'only') return left?.filter((id) => site.nodeIds.includes(id)) ?? site.nodeIds;
      return site.kind === 'free' || site.kind === 'except' || site.kind === 'new' ? left : [];
    }, undefined);
  }

  /** The first volume that keeps the task off a node. */
  refusing(nodeId: string): VolumeNeed | undefined {
    return this.needs.find(({ site }) => !allows(site, nodeId));
  }

  /** Whether the node's copy of the volume is stale: the data is on another node, or has been released. */
  isStaleOn(name: string, nodeId: string): boolean {
    // A released volume gets its next pin when a task is placed, so one that was placed before must not create it.
    const isElsewhere = (site: VolumeSite): boolean =>
      site.kind === 'new' || (site.kind !== 'except' && !allows(site, nodeId));
    return this.needs.some((need) => need.name === name && isElsewhere(need.site));
  }

  /**
   * A volume on the node that the task's predecessor may still write to, although it was told to stop. A task with the
   * desired state `ready` waits here only for a removed service, because the orchestrator orders those of one slot.
   */
  stillWrittenOn(nodeId: string): VolumeNeed | undefined {
    const { view, task } = this;
    const isPredecessor = ({ serviceId, serviceName, slot }: Task): boolean =>
      (task.desiredState !== 'ready' && serviceName === task.serviceName && slot === task.slot) ||
      view.get('service', serviceId) === undefined;
    return this.needs.find(({ name, mount, site }) => {
      if (mount.readOnly || (site.kind !== 'only' && this.service.spec.mode.kind !== 'global')) return false;
      return tasksMounting(view, name, nodeId).some((other) => isPredecessor(other) && isWindingDown(other));
    });
  }

  /** Why the task must wait for another server of one of its volumes: on the node, or else on that of its data. */
  describeFirstServer(node = this.view.get('node', this.nodeIds?.[0] ?? '')): string | undefined {
    const { view, service, task } = this;
    for (const need of this.needs) {
      const first = node && findFirstServer(view, { service, task }, need, node);
      if (first === undefined) continue;
      return view.get('service', first.serviceId) === undefined
        ? `volume "${need.name}" is in use by the removed service "${first.serviceName}", which has yet to stop`
        : describeSecondServer(need.name, first.serviceName, task.serviceName);
    }
    return undefined;
  }

  /** Whether the task's place depends on where the other replicas are. */
  get excludesReplicas(): boolean {
    return !runsOneTask(this.service.spec) && !sharesVolumes(this.service);
  }

  /**
   * For a task with a new volume or a shared file, a predicate for the nodes on which its other services could run
   * too. Undefined if there is no preference.
   */
  preference(): ((node: Node) => boolean) | undefined {
    const { view, sharedFiles } = this;
    const sharer = sharedFiles
      .flatMap((name) => tasksWithVolume(view, name))
      .find((use) => use.service.id !== this.service.id && isSingleUser(use) && isStaying(view, use.task));
    if (sharer !== undefined) return ({ id }) => id === sharer.task.nodeId;
    const fresh = this.needs.filter(({ site }) => site.kind === 'new');
    const names = volumesBoundTogether(view, ...sharedFiles, ...fresh.map(({ name }) => name));
    const home = names.map((name) => view.get('pin', name)).find((pin) => pin?.unused === false && pin.nodeId !== '');
    if (home !== undefined) return ({ id }) => id === home.nodeId;
    const others = names
      .flatMap((name) => servicesMounting(view, name))
      .filter(({ service, mount }) => service.id !== this.service.id && pinningOf(service.spec, mount) !== 'ignores');
    if (others.length === 0) return undefined;
    return (node) => others.every(({ service }) => meetsConstraintsOf(service.spec.task, node));
  }

  /** The pin writes to include in the transaction that assigns the task. They fail if a pin has changed since. */
  changeFor(nodeId: string): Change {
    const { view } = this;
    const facts = { created: false, stack: this.service.spec.annotations.labels[STACK_LABEL] };
    const names = new Set(this.needs.map(({ name }) => name));
    const changes = [...names].map((name): Change => {
      const pin = view.get('pin', name);
      const pins = this.needs.some(({ name: other, site }) => {
        return other === name && (site.kind === 'new' || (site.kind === 'only' && site.pins));
      });
      if (pins && pin?.hostname === undefined) return writeOf('pin', firstPinAt(view, name, nodeId, facts));
      if (pins && (pin?.nodeId !== nodeId || pin.unused)) {
        return writeOf('pin', pinAt(view, name, nodeId, { ...facts, created: pin?.created === true }));
      }
      return { preconditions: [{ kind: 'pin', id: name, versionIndex: pin?.meta.versionIndex ?? 0 }], actions: [] };
    });
    return {
      preconditions: changes.flatMap(({ preconditions }) => preconditions),
      actions: changes.flatMap(({ actions }) => actions),
    };
  }
}

function allows(site: VolumeSite, nodeId: string): boolean {
  switch (site.kind) {
    case 'free':
      return true;
    case 'only':
      return site.nodeIds.includes(nodeId);
    case 'except':
    case 'new':
      return !site.nodeIds.includes(nodeId);
    case 'ambiguous':
    case 'busy':
    case 'missing':
    case 'doubted':
      return false;
  }
}

function isWindingDown({ desiredState, status }: Task): boolean {
  const hasNode = compareTaskStates(status.state, 'assigned') >= 0;
  return hasNode && !isTerminal(status.state) && compareTaskStates(desiredState, 'shutdown') >= 0;
}

function isSingleUser({ service: { spec }, mount }: ServiceMount): boolean {
  return pinningOf(spec, mount) !== 'ignores' && runsOneTask(spec);
}

function isStaying(view: StoreView, task: Task): boolean {
  const node = view.get('node', task.nodeId);
  const isUsable = node?.status.state === 'ready' && node.spec.availability === 'active' && !node.evacuation;
  return isUsable && !isTerminal(task.status.state) && !isWindingDown(task);
}
