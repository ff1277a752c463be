import type { Node, Task } from '@skep/contracts';
import { hasHostPorts, isTerminal, resolvePort } from '@skep/objects';
import { VolumeChooser, VolumeNeeds, VolumeUses } from '@skep/scheduling';
import { hasRoomFor } from './node-room.ts';
import type { Slot } from './slot.ts';
import type { SlotCondition } from './slot-step.ts';
import { isOrderedToStop, isRunning, type ServiceContext } from './task-condition.ts';

/**
 * Whether a new task of the service has room while the old one runs: ports of its node, a node below the limit of
 * replicas, cluster volumes, the node of its local volumes. Without any,
 * an update in the order start-first would wait for ever.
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

  isBeside({ place, outdated }: SlotCondition): boolean {
    // Where the old or the new task binds ports on its node, the new one might find no room while the old one runs.
    if (hasHostPorts(this.context.service.spec) || outdated.some(bindsPorts)) return false;
    if (outdated.some((task) => this.lacksRoomAtVolumes(task))) return false;
    if ((this.limit === 0 && this.volumes === undefined) || this.isIn(place)) return true;
    // When it would not get its volumes after the old one either, that one had better run on.
    return this.volumes !== undefined && !this.getsVolumesAfter(outdated.filter(isRunning), this.volumes);
  }

  private lacksRoomAtVolumes(old: Task): boolean {
    const { service, view } = this.context;
    const { task: spec } = service.spec;
    const nodes = VolumeNeeds.for({ ...old, spec }, view)?.nodeIds?.flatMap((id) => view.get('node', id) ?? []);
    return nodes?.some((node) => this.isOn(node) && hasRoomFor(view, node, spec)) === false;
  }

  private isIn({ nodeId }: Slot): boolean {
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
      // A volume may leave it this node alone, where only the old one's end makes room.
      (this.volumes === undefined || (hasRoomFor(view, node, spec) && this.volumes.on(node).kind === 'chosen'))
    );
  }

  /** Whether a new task could have its volumes where the old ones are, were these gone. */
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
