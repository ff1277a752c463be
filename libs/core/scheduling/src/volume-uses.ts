import type { Task } from '@skep/contracts';
import { isTerminal, TASK_STATE_RANK } from '@skep/objects';
import type { ChangeEvent, StoreView } from '@skep/store';

/** The number of tasks that use a volume on one node. */
interface NodeUse {
  readonly readers: number;
  readonly writers: number;
}

const UNUSED: ReadonlyMap<string, NodeUse> = new Map();
const NO_VOLUMES: ReadonlySet<string> = new Set();

/**
 * Tracks which nodes have tasks that use each cluster volume. A task uses its volumes from its assignment until it is
 * seen to end. That includes tasks on a down node, which may still be writing.
 */
export class VolumeUses {
  private readonly byVolume = new Map<string, Map<string, NodeUse>>();
  private readonly byNode = new Map<string, Set<string>>();

  static fromView(view: StoreView): VolumeUses {
    const uses = new VolumeUses();
    for (const task of view.tasksWithVolumes()) if (hasItsVolumes(task)) uses.count(task.nodeId, task, 1);
    return uses;
  }

  /** The uses of a volume by node ID. Nodes that do not use it are absent. */
  of(volumeId: string): ReadonlyMap<string, NodeUse> {
    return this.byVolume.get(volumeId) ?? UNUSED;
  }

  /** Ids of the volumes that tasks on the node have. */
  on(nodeId: string): ReadonlySet<string> {
    return this.byNode.get(nodeId) ?? NO_VOLUMES;
  }

  /** Applies a store event. Returns the IDs of the volumes whose use changed. */
  follow(event: ChangeEvent): readonly string[] {
    if (event.kind !== 'task') return [];
    const before = event.action === 'updated' ? event.previous : event.action === 'removed' ? event.object : undefined;
    const after = event.action === 'removed' ? undefined : event.object;
    if (before?.volumes === undefined && after?.volumes === undefined) return [];
    const had = before !== undefined && hasItsVolumes(before);
    const has = after !== undefined && hasItsVolumes(after);
    if (had === has) return [];
    if (had) this.count(before.nodeId, before, -1);
    if (has) this.count(after.nodeId, after, 1);
    return ((has ? after : before)?.volumes?.items ?? []).map(({ volumeId }) => volumeId);
  }

  /** Adds (`sign` 1) or removes (`sign` -1) a task's volume uses on a node. */
  count(nodeId: string, task: Task, sign: 1 | -1): void {
    for (const { volumeId, readOnly } of task.volumes?.items ?? []) {
      const nodes = this.byVolume.get(volumeId) ?? new Map<string, NodeUse>();
      this.byVolume.set(volumeId, nodes);
      const { readers, writers } = nodes.get(nodeId) ?? { readers: 0, writers: 0 };
      const use = readOnly ? { readers: readers + sign, writers } : { readers, writers: writers + sign };
      const isUsed = use.readers + use.writers > 0;
      if (isUsed) nodes.set(nodeId, use);
      else nodes.delete(nodeId);
      if (nodes.size === 0) this.byVolume.delete(volumeId);
      this.noteOnNode(nodeId, volumeId, isUsed);
    }
  }

  private noteOnNode(nodeId: string, volumeId: string, isUsed: boolean): void {
    const volumes = this.byNode.get(nodeId) ?? new Set<string>();
    if (isUsed) volumes.add(volumeId);
    else volumes.delete(volumeId);
    if (volumes.size === 0) this.byNode.delete(nodeId);
    else this.byNode.set(nodeId, volumes);
  }
}

function hasItsVolumes({ volumes, status }: Task): boolean {
  return (
    volumes !== undefined && TASK_STATE_RANK[status.state] >= TASK_STATE_RANK.assigned && !isTerminal(status.state)
  );
}
