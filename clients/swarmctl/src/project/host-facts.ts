import path from 'node:path';
import type { HostMount } from '@skep/compose';
import type { HostPathFinding, Node } from '@skep/contracts';
import {
  hostnameOf,
  isCheckablePath,
  meetsConstraintsOf,
  nodeOfHostPath,
  pinningOf,
  positionOfTask,
} from '@skep/objects';
import { nameSome } from '@skep/base';
import type { MountPlan } from './mount-plan.ts';

const NAMED_MAX = 5;

/** A mount's `source` is its path on the nodes. A node without a finding could not be asked. */
export class HostFacts {
  readonly plan: MountPlan;
  readonly uses: readonly HostMount[];
  readonly findings: readonly HostPathFinding[];
  /** By service, the node that one of its paths has been pinned to. */
  readonly homes = new Map<string, string>();

  constructor(plan: MountPlan, uses: readonly HostMount[], findings: readonly HostPathFinding[]) {
    this.plan = plan;
    this.uses = uses.toSorted(
      (a, b) => Number(plan.claims(b)) - Number(plan.claims(a)) || a.source.length - b.source.length,
    );
    this.findings = findings;
  }

  hasRun({ service }: HostMount): boolean {
    return this.plan.facts.tasks.some(
      ({ serviceName, status }) => serviceName === service && status.state === 'running',
    );
  }

  runningOf(use: HostMount): ReturnType<MountPlan['runningAt']> {
    const mount = this.plan.runningAt(use);
    return mount?.type === 'bind' && path.resolve(mount.source) === use.source ? mount : undefined;
  }

  /** Where the service runs with the path, or else where it last did. */
  nodesRunning({ service, source }: HostMount): readonly string[] {
    const tasks = this.plan.facts.tasks
      .filter((task) => task.serviceName === service && nodeOfHostPath(task, source))
      .sort((a, b) => positionOfTask(b) - positionOfTask(a));
    const live = tasks.filter(({ desiredState }) => desiredState === 'running');
    return [
      ...new Set((live.length > 0 ? live : tasks.slice(0, 1)).flatMap((task) => nodeOfHostPath(task, source) ?? [])),
    ];
  }

  /** A drained node counts, because the data may be there. */
  nodesOf(use: HostMount): readonly string[] {
    const running = this.nodesRunning(use);
    const { task } = this.plan.specOf(use);
    const allowed = this.plan.facts.nodes.filter(
      (node) => node.description?.engine.version && meetsConstraintsOf(task, node),
    );
    return running.length > 0 ? running : allowed.map(({ id }) => id);
  }

  homeOf(use: HostMount): string | undefined {
    const spec = this.plan.specOf(use);
    const pinned = spec.task.container.mounts.filter((mount) => pinningOf(spec, mount) === 'claims');
    return this.homes.get(use.service) ?? pinned.map(({ source }) => this.pinnedNodeOf(source)).find(Boolean);
  }

  pinnedNodeOf(volume: string): string | undefined {
    return this.plan.facts.volumes.find(({ name }) => name === volume)?.nodeId || undefined;
  }

  kindAt(nodeId: string, source: string): HostPathFinding['kind'] | undefined {
    return isCheckablePath(source)
      ? this.findings.find((one) => one.nodeId === nodeId && one.path === source)?.kind
      : 'empty';
  }

  hasData(nodeId: string, source: string): boolean {
    return !['missing', 'empty', undefined].includes(this.kindAt(nodeId, source));
  }
}

export function namesOf(nodes: readonly Node[]): string {
  return `node${nodes.length === 1 ? '' : 's'} ${nameSome(nodes.map(hostnameOf).sort(), NAMED_MAX)}`;
}
