// Which paths of the nodes are pinned, and to which node.
import type { HostMount } from '@skep/compose';
import type { HostPin, Node } from '@skep/contracts';
import { hostDataOn, hostnameOf, hostPathOf, isSystemPath, pathWithin, runsOneTask } from '@skep/objects';
import { type HostFacts, namesOf } from './host-facts.ts';

/** The mounts that share a path, or a folder inside it. */
export interface PinGroup {
  readonly pin: Omit<HostPin, 'isExplicit'>;
  readonly uses: HostMount[];
  /** The nodes that all of them may use. */
  nodeIds: readonly string[];
}

export function choosePins(hosts: HostFacts): readonly PinGroup[] {
  const groups = group(hosts);
  // A path with data decides the node, and the service's other paths follow.
  const weightOf = ({ pin }: PinGroup): number =>
    Number(hosts.plan.facts.nodes.some(({ id }) => hosts.hasData(id, pin.path)));
  for (const one of groups.toSorted((a, b) => weightOf(b) - weightOf(a))) chooseNode(hosts, one);
  return groups;
}

function group(hosts: HostFacts): readonly PinGroup[] {
  const { plan } = hosts;
  const groups: PinGroup[] = [];
  const isPinned = (use: HostMount): boolean => hosts.runningOf(use)?.project?.pin !== undefined;
  for (const use of [...hosts.uses.filter(isPinned), ...hosts.uses.filter((one) => !isPinned(one))]) {
    if (use.pin === false || !(isPinned(use) || mayPin(hosts, use))) continue;
    const stored = hosts.runningOf(use)?.project?.pin;
    const nodeIds = hosts.nodesOf(use);
    const overlaps = ({ pin }: PinGroup): boolean =>
      (pathWithin(pin.path, use.source) ?? (plan.claims(use) ? undefined : pathWithin(use.source, pin.path))) !==
      undefined;
    const shared = groups.find((one) =>
      stored ? one.pin.volume === stored.volume : overlaps(one) && one.nodeIds.some((id) => nodeIds.includes(id)),
    );
    if (shared !== undefined) {
      shared.uses.push(use);
      if (!stored) shared.nodeIds = shared.nodeIds.filter((id) => nodeIds.includes(id));
      continue;
    }
    const pin = stored ?? choosePin(hosts, use, groups);
    const pinnedTo = hosts.pinnedNodeOf(pin.volume);
    if (stored ?? pinnedTo ?? plan.claims(use))
      groups.push({ pin, uses: [use], nodeIds: pinnedTo ? [pinnedTo] : nodeIds });
  }
  return groups;
}

/** Another stack's pin of the same folder is shared, so that two servers of its data are noticed. */
function choosePin(hosts: HostFacts, use: HostMount, groups: readonly PinGroup[]): PinGroup['pin'] {
  const { plan } = hosts;
  // Services that are placed apart mean the path of their own nodes.
  const [usual, apart] = [plan.volumeName(use.source, 'host'), plan.volumeName(use.source, `host ${use.service}`)];
  const existing = plan.facts.volumes
    .filter(({ nodeId }) => hosts.nodesOf(use).includes(nodeId) && nodeId === (hosts.homeOf(use) ?? nodeId))
    .flatMap((one) => [hostPathOf(one) ?? []].flat().map((folder) => ({ volume: one.name, path: folder })))
    .find((one) => (use.policy ? one.path === use.source : pathWithin(one.path, use.source) !== undefined));
  if (existing && !hosts.pinnedNodeOf(usual) && !hosts.pinnedNodeOf(apart)) return existing;
  const runsElsewhere = hosts.nodesRunning(use).some((id) => id !== (hosts.pinnedNodeOf(usual) ?? id));
  const isApart =
    runsElsewhere || hosts.pinnedNodeOf(apart) !== undefined || groups.some(({ pin }) => pin.volume === usual);
  return { volume: isApart ? apart : usual, path: use.source };
}

export function mayPin(hosts: HostFacts, use: HostMount): boolean {
  return use.pin === true || (isLocalData(hosts, use) && !hosts.plan.isGlobal(use) && !hasOwnCopies(hosts, use));
}

/** Whether replicas have the path on several nodes. A new step must not put stopped ones on one copy either. */
function hasOwnCopies(hosts: HostFacts, use: HostMount): boolean {
  const { plan, findings } = hosts;
  const isStopped = hosts.runningOf(use) !== undefined && !hosts.hasRun(use);
  if (!isStopped || !plan.hasSteps(use) || runsOneTask(plan.specOf(use))) return hosts.nodesRunning(use).length > 1;
  return findings.filter(({ path, kind }) => path === use.source && kind !== 'missing').length > 1;
}

export function isLocalData({ findings }: HostFacts, { source }: HostMount): boolean {
  const found = findings.filter((one) => one.path === source);
  return (
    found.length > 0 && !found.some(({ kind, isShared }) => isShared || kind === 'special') && !isSystemPath(source)
  );
}

function chooseNode(hosts: HostFacts, { pin, uses, nodeIds }: PinGroup): void {
  const { plan } = hosts;
  const [first] = uses as [HostMount];
  const settle = (nodeId: string | undefined): void => {
    for (const { service } of uses) if (nodeId !== undefined) hosts.homes.set(service, nodeId);
  };
  const adopt = (node: string): void => {
    settle(node);
    plan.adoptions.set(pin.volume, {
      node,
      hostPath: plan.projectOf(first.path, { pin: { ...pin, isExplicit: false } }),
    });
  };
  const [known] = nodeIds;
  if (hosts.pinnedNodeOf(pin.volume)) return settle(known);
  // The managers pin a path where its service last ran. A step starts before they know that the service has the path.
  if (uses.every((use) => hosts.nodesRunning(use).length > 0))
    return known && uses.some((use) => plan.hasSteps(use)) ? adopt(known) : settle(known);
  const home = uses.map((use) => hosts.homeOf(use)).find(Boolean);
  const nodes = plan.facts.nodes.filter((node) => nodeIds.includes(node.id));
  const filled = nodes.filter(({ id }) => hosts.hasData(id, pin.path));
  const usable = nodes.filter((node) => (home === undefined ? node.spec.availability === 'active' : node.id === home));
  const holders = filled.length > 0 ? filled : usable.filter(({ id }) => hosts.kindAt(id, pin.path) === 'empty');
  const silent = nodes.filter(({ id }) => hosts.kindAt(id, pin.path) === undefined);
  const remedy = 'Choose the node with a placement constraint, or set "x-pin: false"';
  const hadData = (node: Node): boolean => hostDataOn(node, first.service)?.paths.includes(pin.path) === true;
  if (silent.some(hadData) || (holders.length === 0 && silent.length > 0 && home === undefined)) {
    return plan.refuse(first, `${pin.path} may be on ${namesOf(silent)}, which cannot be asked. ${remedy}`, 'refused');
  }
  const node = holders.find(hadData) ?? holders.find((one) => usable.includes(one)) ?? holders[0];
  if (node === undefined || (filled.length === 0 && holders.length === usable.length)) return;
  if (home !== undefined && node.id !== home) {
    return plan.refuse(
      first,
      `${pin.path} is on ${namesOf(holders)}, but the other data of ${first.service} is not. Bring them to one node`,
      'refused',
    );
  }
  if (filled.length > 1)
    plan.warn(
      first,
      `${pin.path} has data on ${namesOf(filled)}, and is pinned to ${hostnameOf(node)}. For another, run ` +
        `"swarmctl volume adopt ${pin.volume} NODE" while its services are stopped`,
    );
  adopt(node.id);
}
