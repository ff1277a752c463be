import { isProxyNode } from '@skep/assignments';
import type { Activity, Cluster, GetManagerStatusResponse, Node, Problem } from '@skep/contracts';
import { hostnameOf } from '@skep/objects';
import { findWeakness } from '@skep/orchestration';
import type { Connection } from '../client/connection.ts';
import { type ListedService, listNodes, listServices, READ } from '../client/listing.ts';

/** What decides whether the cluster can spare a machine. */
export interface ClusterHealth {
  readonly cluster: Cluster;
  readonly managers: GetManagerStatusResponse;
  readonly nodes: readonly Node[];
  readonly services: readonly ListedService[];
  readonly problems: readonly Problem[];
  readonly activities: readonly Activity[];
}

export async function readHealth({ control, problems }: Connection): Promise<ClusterHealth> {
  const [{ cluster }, managers, { nodes }, services, listed] = await Promise.all([
    control.getCluster({}, READ),
    control.getManagerStatus({}, READ),
    listNodes(control),
    listServices(control, { withStates: true }),
    problems.listProblems({}, READ),
  ]);
  const activities = listed.activities?.items ?? [];
  return { cluster, managers, nodes, services, problems: listed.problems, activities };
}

/** A drained worker that is down was switched off on purpose. */
export function isSwitchedOff({ spec, status, manager }: Node): boolean {
  return spec.availability === 'drain' && status.state === 'down' && manager === undefined;
}

/** What is not healthy, a sentence each, with causes before their effects. `ignored` are names of services. */
export function findObstacles(health: ClusterHealth, ignored: readonly string[]): readonly string[] {
  const services = health.services.filter(({ service }) => !ignored.includes(service.spec.annotations.name));
  return [...findClusterObstacles(health), ...services.flatMap((service) => serviceObstacle(service) ?? [])];
}

/** The obstacles other than services, whose tasks are on the move during an evacuation. */
export function findClusterObstacles(health: ClusterHealth): readonly string[] {
  const inUse = health.nodes.filter((node) => !isSwitchedOff(node));
  const problems = health.problems.filter(({ subject, severity }) => subject === 'node' && severity === 'error');
  const activities = health.activities.filter(({ subject }) => subject !== 'service');
  return [
    ...inUse.flatMap((node) => nodeObstacle(node, health) ?? []),
    ...problems.map(({ title }) => `${title}.`),
    ...activities.map(({ title }) => `In progress: ${title}.`),
  ];
}

function nodeObstacle(node: Node, { cluster, managers }: ClusterHealth): string | undefined {
  const { status, manager, description } = node;
  const name = hostnameOf(node);
  const member = managers.members.find(({ nodeId }) => nodeId === node.id);
  if (manager !== undefined && (manager.reachability !== 'reachable' || member?.voter !== true)) {
    return `Manager ${name} is not reachable.`;
  }
  const hasNoWorker = manager !== undefined && status.address === '';
  if (hasNoWorker) return undefined;
  if (status.state !== 'ready') return `Node ${name} is ${status.state}.`;
  const { proxy } = description ?? {};
  const isProxyLate = isProxyNode(cluster.proxy, node) && proxy !== undefined && proxy.serving !== true;
  return isProxyLate ? `The proxy on ${name} does not serve yet.` : undefined;
}

function serviceObstacle({ service, status }: ListedService): string | undefined {
  if (status.completed === true) return undefined;
  const weakness = status.state && findWeakness(service, status.state);
  return weakness && `Service ${service.spec.annotations.name} ${weakness}.`;
}
