import type { Node, Service, Task } from '@skep/contracts';
import { meetsConstraint, type ParsedConstraint, parseConstraint } from '../services/constraint.ts';
import { bindsHostPorts, sameApartFromPlacement, sameTaskSpec } from './spec-equality.ts';
import { isTerminal, TASK_STATE_RANK } from '../services/task-state.ts';

/** What is around a service, as far as it matters to whether its tasks may stay. */
export interface Surroundings {
  /** All tasks of the service. */
  readonly tasks: () => readonly Task[];
  readonly nodeOf: (task: Task) => Node | undefined;
}

/** How the task spec of one version differs from the present one. */
type Difference = 'none' | 'placement' | 'work';

/**
 * Tells a service's tasks that serve its present spec from those that an update is to replace. A changed placement
 * alone replaces only tasks whose node no longer fits it, and those that run nowhere yet. Remembers what it has worked
 * out for a spec version, since all tasks of one share their spec: to be made anew for each look at the service.
 */
export class PresentSpec {
  private readonly service: Service;
  private readonly surroundings: Surroundings;
  private readonly differences = new Map<number, Difference>();
  private constraints: readonly ParsedConstraint[] | undefined;
  private crowded: ReadonlySet<string> | undefined;

  constructor(service: Service, surroundings: Surroundings) {
    this.service = service;
    this.surroundings = surroundings;
  }

  isServedBy(task: Task): boolean {
    if (task.specVersion === this.service.specVersion) return true;
    const difference = this.differenceOf(task);
    if (difference === 'work' || !this.hasSameHostPorts(task)) return false;
    return difference === 'none' || this.fitsItsNode(task);
  }

  private differenceOf({ spec, specVersion }: Task): Difference {
    let difference = this.differences.get(specVersion);
    if (difference === undefined) {
      const present = this.service.spec.task;
      if (sameTaskSpec(spec, present)) difference = 'none';
      else difference = sameApartFromPlacement(spec, present) ? 'placement' : 'work';
      this.differences.set(specVersion, difference);
    }
    return difference;
  }

  /** Ports bound on the task's own node are part of its container; those of the routing mesh are not. */
  private hasSameHostPorts(task: Task): boolean {
    // The ports are given together with the addresses, from the endpoint as it is then.
    return task.status.state === 'new' || bindsHostPorts(task.ports, this.service.spec);
  }

  /** By what can be said of a task that has a node. Its platform is that of its image, which has not changed. */
  private fitsItsNode(task: Task): boolean {
    // One that no node has yet costs nothing to replace, and is then placed by the new word.
    if (TASK_STATE_RANK[task.status.state] < TASK_STATE_RANK.assigned) return false;
    const node = this.surroundings.nodeOf(task);
    if (node === undefined) return false;
    this.constraints ??= (this.service.spec.task.placement?.constraints ?? []).map(parseConstraint);
    const meetsAll = this.constraints.every(
      (one) => one.kind === 'constraint' && meetsConstraint(node, one.constraint),
    );
    if (!meetsAll) return false;
    this.crowded ??= this.crowdedTasks();
    return !this.crowded.has(task.id);
  }

  /** Tasks beyond the replicas that each node may have now. Those of the present spec stay first, then low slots. */
  private crowdedTasks(): ReadonlySet<string> {
    const limit = this.service.spec.task.placement?.maxReplicasPerNode ?? 0;
    const crowded = new Set<string>();
    if (limit === 0) return crowded;
    const counts = new Map<string, number>();
    const placed = this.surroundings.tasks().filter(({ nodeId, desiredState, status }) => {
      return nodeId !== '' && !isTerminal(desiredState) && !isTerminal(status.state);
    });
    const inOrder = placed.toSorted((a, b) => b.specVersion - a.specVersion || a.slot - b.slot);
    for (const { id, nodeId } of inOrder) {
      const count = (counts.get(nodeId) ?? 0) + 1;
      counts.set(nodeId, count);
      if (count > limit) crowded.add(id);
    }
    return crowded;
  }
}

/**
 * A task that has its node, as its service would place it now: where it may be, and how much it weighs there, is up to
 * the service's present word, whatever the task was made from. For judging only: a task's own spec never changes.
 */
export function asPlacedNow(task: Task, service: Service | undefined): Task {
  if (service === undefined || service.specVersion === task.specVersion) return task;
  const { placement: _, ...spec } = task.spec;
  const { placement } = service.spec.task;
  return { ...task, spec: placement === undefined ? spec : { ...spec, placement } };
}

/** The priority with which a task that has its node holds its room; 0 where nobody says. */
export function presentPriorityOf(task: Task, service: Service | undefined): number {
  return asPlacedNow(task, service).spec.placement?.priority ?? 0;
}
