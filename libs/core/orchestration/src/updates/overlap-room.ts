import type { Node, Task } from '@skep/contracts';
import { hasHostPorts, isTerminal, resolvePort, writesAlone } from '@skep/objects';
import { bindingHostDataOf, VolumeChooser, VolumeNeeds, VolumeUses } from '@skep/scheduling';
import { hasRoomFor } from '../node-room.ts';
import type { Slot } from '../slots/slot.ts';
import { isOrderedToStop, isRunning, type ServiceContext } from '../task-condition.ts';

/**
 * Decides whether a service's new task can run while the old one still does. Host ports, the limit of replicas per
 * node, cluster volumes and the resources of a pinned volume's node can prevent that. A start-first update would then
 * wait forever, so it must stop the old task first. So must that of a database, whose data two servers would corrupt.
 */
export class OverlapRoom {
  private readonly context: ServiceContext;
  private readonly limit: number;
  private readonly copies = new Map<string, number>();
  private readonly volumeUses: VolumeUses | undefined;
  /** Undefined for a service without cluster volumes. */
  private readonly volumes: VolumeChooser | undefined;
  private anywhere: boolean | undefined;

  constructor(context: ServiceContext) {
    const { service, view } = context;
    const { task: spec } = service.spec;
    this.context = context;
    this.limit = spec.placement?.maxReplicasPerNode ?? 0;
    if (spec.container.mounts.some(({ type }) => type === 'cluster')) {
      this.volumeUses = VolumeUses.fromView(view);
      this.volumes = VolumeChooser.for({ spec }, view, this.volumeUses);
    }
    if (this.limit === 0) return;
    for (const task of view.tasksOfService(service.id)) {
      if (task.nodeId === '' || isOrderedToStop(task) || isTerminal(task.status.state)) continue;
      this.copies.set(task.nodeId, (this.copies.get(task.nodeId) ?? 0) + 1);
    }
  }

  canOverlap({ slot, outdated }: { readonly slot: Pick<Slot, 'nodeId'>; readonly outdated: readonly Task[] }): boolean {
    const { service } = this.context;
    if (writesAlone(service)) return false;
    // If the old or the new task binds host ports, the old one might block the new one.
    if (hasHostPorts(service.spec) || outdated.some(bindsPorts)) return false;
    if (outdated.some((task) => this.lacksRoomAtVolumes(task))) return false;
    if ((this.limit === 0 && this.volumes === undefined) || this.isIn(slot)) return true;
    // If stopping the old task would not free the volumes for the new one either, keep the old one running.
    return this.volumes !== undefined && !this.getsVolumesAfter(outdated.filter(isRunning), this.volumes);
  }

  private lacksRoomAtVolumes(old: Task): boolean {
    const { service, view } = this.context;
    const { task: spec } = service.spec;
    const hostData = bindingHostDataOf(view, { ...old, spec });
    const nodeIds = hostData ? [hostData.nodeId] : VolumeNeeds.for({ ...old, spec }, view)?.nodeIds;
    const nodes = nodeIds?.flatMap((id) => view.get('node', id) ?? []);
    return nodes?.some((node) => this.isOn(node) && hasRoomFor(view, node, spec)) === false;
  }

  private isIn({ nodeId }: Pick<Slot, 'nodeId'>): boolean {
    const { view } = this.context;
    if (nodeId === '') return (this.anywhere ??= view.list('node').some((node) => this.isOn(node)));
    const node = view.get('node', nodeId);
    return node !== undefined && this.isOn(node);
  }

  private isOn(node: Node): boolean {
    const { service, view } = this.context;
    const { task: spec } = service.spec;
    return (
      node.status.state === 'ready' &&
      node.spec.availability === 'active' &&
      (this.limit === 0 || (this.copies.get(node.id) ?? 0) < this.limit) &&
      this.context.meetsConstraints(spec.placement?.constraints ?? [], node) &&
      // A volume may restrict the task to this node, so its free resources matter too.
      (this.volumes === undefined || (hasRoomFor(view, node, spec) && this.volumes.on(node).kind === 'chosen'))
    );
  }

  /** Whether a new task could get its volumes on an old task's node if the old tasks were gone. */
  private getsVolumesAfter(old: readonly Task[], volumes: VolumeChooser): boolean {
    for (const task of old) this.volumeUses?.count(task.nodeId, task, -1);
    const isFreed = old.some((task) => {
      const node = this.context.nodeOf(task);
      return node !== undefined && volumes.on(node).kind === 'chosen';
    });
    for (const task of old) this.volumeUses?.count(task.nodeId, task, 1);
    return isFreed;
  }
}

function bindsPorts({ ports }: Task): boolean {
  return ports.some((port) => resolvePort(port).publishMode === 'host');
}
