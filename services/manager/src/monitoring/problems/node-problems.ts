import { isProxyNode, proxyProblemOf } from '@skep/assignments';
import type { Node, Problem, Service, VolumePin } from '@skep/contracts';
import { hasStoppedWorker, hostnameIn, hostnameOf, isBeingRestoredElsewhere, minuteOf, routesOf } from '@skep/objects';
import { quorumSize } from '@skep/raft';
import { findRejoinedNode } from '@skep/scheduling';
import { isUnconfirmed, type StoreView } from '@skep/store';
import type { ManagerMember } from '../../state/replicated-store.ts';
import { isCancellable, mustFinish } from '../../volumes/local-volumes/operations/phases.ts';
import { nodeDownId, toProblem } from './problem.ts';

const FAULT_COMMANDS = new Map([
  ['disk', 'docker system df'],
  ['address fault', 'swarmctl set-address --help'],
]);

const STOPPED_WORKER_REASON = 'Its containers cannot resolve names, so requests may fail. Start skep-worker there.';

/** How long a promoted node may take to start its manager. */
const PROMOTION_MS = 60_000;

/** What one manager knows about the others. */
export interface Quorum {
  readonly hasLeader: boolean;
  readonly members: readonly ManagerMember[];
}

export function quorumProblems(view: StoreView, { hasLeader, members }: Quorum): readonly Problem[] {
  const voters = members.filter(({ voter }) => voter);
  const reachable = voters.filter((member) => member.reachable).length;
  const needed = quorumSize(voters.length);
  const tally = `${reachable} of ${voters.length} managers answer, and a quorum needs ${needed}.`;
  const risk = hasLeader && reachable === needed ? ' If one more fails, nothing can change.' : '';
  const missing = members
    .filter((member) => !member.reachable)
    .map(({ nodeId, address }) =>
      toProblem({
        kind: 'quorum',
        severity: 'warning',
        subject: 'node',
        subjectId: nodeId,
        title: `Manager ${hostnameIn(view, nodeId)} is unreachable`,
        reason: `No connection to ${address}. ${tally}${risk}${managerProblemOf(view.get('node', nodeId))}`,
        command: 'swarmctl --stale node ls',
        causeId: nodeDownId(nodeId),
      }),
    );
  if (hasLeader) return missing;
  const leaderless = toProblem({
    kind: 'no-leader',
    severity: 'error',
    subject: 'cluster',
    title: 'The cluster has no leader',
    reason:
      `${tally} Tasks keep running, but nothing can change, and their states are the last known ones. ` +
      'Start the other managers. If they are lost for good, see "swarmctl cluster recover --help".',
    command: 'swarmctl --stale node ls',
  });
  return [leaderless, ...missing];
}

/** For a node that is to be a manager, but is no Raft member. One that is not ready has a problem of its own. */
export function promotionProblem(node: Node, { hasLeader, members }: Quorum, nowMs: number): Problem | undefined {
  const { id, spec, status, manager, meta } = node;
  if (!hasLeader || spec.role !== 'manager' || status.state !== 'ready') return undefined;
  if (manager !== undefined || members.some(({ nodeId }) => nodeId === id)) return undefined;
  const report = managerProblemOf(node);
  if (report === '' && nowMs - meta.updatedAtMs < PROMOTION_MS) return undefined;
  return toProblem({
    kind: 'quorum',
    severity: 'warning',
    subject: 'node',
    subjectId: id,
    title: `Manager ${hostnameOf(node)} has not joined the other managers`,
    reason: `Check that its manager process runs, and run "swarmctl cluster rejoin" there, or demote it.${report}`,
    command: `swarmctl node inspect --pretty ${id.slice(0, 12)}`,
  });
}

/** A sentence with the manager's problem that a node reports. Empty unless it is ready: the report may be outdated. */
function managerProblemOf(node: Node | undefined): string {
  const problem = node?.status.state === 'ready' ? node.description?.managerProblem : undefined;
  return problem === undefined ? '' : ` It last reported: ${problem}`;
}

export function nodeProblems(view: StoreView, node: Node, members: Quorum['members'] = []): readonly Problem[] {
  const { id, spec, status, description, manager } = node;
  const name = hostnameOf(node);
  const about = {
    subject: 'node',
    subjectId: id,
    command: `swarmctl node inspect --pretty ${id.slice(0, 12)}`,
  } as const;
  if (status.refusal !== undefined) {
    const title = `Node ${name} is refused by the managers`;
    const severity = spec.availability === 'drain' ? 'warning' : 'error';
    return [toProblem({ ...about, ...status.refusal, kind: 'node-down', severity, title })];
  }
  // A manager that has never run a worker is neither ready nor down.
  if (status.address === '' && manager !== undefined && status.state !== 'ready') return [];
  const staysStopped = hasStoppedWorker(node);
  if (status.state === 'down' || status.state === 'disconnected' || staysStopped) {
    const isDown = status.state === 'down';
    const isMaintenance = spec.availability === 'drain' || (!isDown && description?.plannedStop !== undefined);
    const cause = status.message || 'Its worker has no connection to the leader.';
    const since = `It has been down since ${minuteOf(status.sinceAtMs)} (${cause.replace(/\.$/, '')}).`;
    const reason = isDown ? `${since} ${remedyForDown(view, node, members)}` : cause;
    const title = `Node ${name} is ${status.state}`;
    const severity = isDown ? 'error' : 'warning';
    if (!isMaintenance) return [toProblem({ ...about, kind: 'node-down', severity, title, reason })];
    // The proxy of a stopped worker still serves, which is expected until it misses a change.
    const isBehind = !isDown && status.proxyBehind === true && haveRoutesChanged(view, status.sinceAtMs);
    const ofProxy = isBehind ? proxyProblems(view, node) : [];
    if (!staysStopped || spec.availability === 'drain') return ofProxy;
    const stopped = { title: `The worker of node ${name} is stopped`, reason: STOPPED_WORKER_REASON };
    return [toProblem({ ...about, ...stopped, kind: 'node-down', severity }), ...ofProxy];
  }
  const engine = description?.engine.problem;
  const faults = [
    ...(engine === undefined ? [] : [{ kind: 'engine down', message: engine, blocksTasks: true }]),
    ...(description?.faults?.items ?? []),
  ];
  // A disk that was filling and is now full is still the same problem.
  const byKey = Map.groupBy(faults, ({ kind }) => (kind.startsWith('disk') ? 'disk' : kind));
  const problems = [...byKey].map(([key, same]) => {
    const worst = same.find(({ blocksTasks }) => blocksTasks) ?? same[0];
    return toProblem({
      ...about,
      key,
      kind: key === 'disk' ? 'disk' : 'node-fault',
      severity: worst?.blocksTasks === true ? 'error' : 'warning',
      title: `Node ${name}: ${worst?.kind}`,
      reason: same.map(({ message }) => message).join(' '),
      command: FAULT_COMMANDS.get(key) ?? 'swarmctl doctor',
    });
  });
  return [...problems, ...proxyProblems(view, node)];
}

function remedyForDown(view: StoreView, node: Node, members: Quorum['members']): string {
  if (members.some(({ nodeId, reachable }) => reachable && nodeId === node.id)) {
    return 'Its manager answers, so check that its worker is running.';
  }
  const start = remedyForMovedManagers(view, node, members) ?? 'Start the machine, its Docker Engine and skep-worker.';
  return [start, remedyForVolumes(view, node)].filter((remedy) => remedy !== undefined).join(' ');
}

function remedyForVolumes(view: StoreView, node: Node): string | undefined {
  const pins = view.list('pin').filter(({ nodeId }) => nodeId === node.id);
  if (pins.length === 0) return undefined;
  if (pins.every(isBeingRestoredElsewhere)) return 'Its volumes are being restored.';
  const hasNamesake = view.list('node').some((one) => one.id !== node.id && hostnameOf(one) === hostnameOf(node));
  const reference = hasNamesake ? node.id : hostnameOf(node);
  const [blocker] = pins.flatMap((pin) => {
    if (pin.operation === undefined || isBeingRestoredElsewhere(pin)) return [];
    if (mustFinish(pin.operation)) return `node rm --force ${reference}`;
    return isCancellable(pin.operation) ? `volume cancel ${pin.id}` : [];
  });
  const first = blocker === undefined ? '' : `"swarmctl ${blocker}", and then `;
  const restore = `"swarmctl volume restore --lost-node ${reference}"`;
  const rejoined = findRejoined(view, pins);
  if (rejoined === undefined) return `If the machine is lost for good, run ${first}${restore}.`;
  const [name, ...others] = rejoined.volumes;
  const copies = others.length === 0 ? `a copy of ${name}` : `copies of ${name} and ${others.length} more`;
  return (
    `Another node of that name has ${copies}. ` +
    `If it is the same machine, run ${first}"swarmctl volume adopt --all ${rejoined.nodeId}". ` +
    `Only for data that is lost for good, run ${restore}.`
  );
}

function findRejoined(
  view: StoreView,
  pins: readonly VolumePin[],
): { readonly nodeId: string; readonly volumes: readonly string[] } | undefined {
  // Such an operation may have replaced only part of the data.
  if (pins.some((pin) => pin.operation && !isBeingRestoredElsewhere(pin) && mustFinish(pin.operation)))
    return undefined;
  const found = Map.groupBy(
    pins.filter((pin) => !isBeingRestoredElsewhere(pin)),
    (pin) => findRejoinedNode(view, pin)?.id,
  );
  const nodeId = [...found.keys()].find((id) => id !== undefined);
  return nodeId === undefined ? undefined : { nodeId, volumes: found.get(nodeId)?.map(({ id }) => id) ?? [] };
}

/** The remedy for a worker that cannot find any manager, even if it runs, because their addresses have changed. */
function remedyForMovedManagers(view: StoreView, node: Node, members: Quorum['members']): string | undefined {
  const manager = members.find(({ reachable }) => reachable);
  if (manager === undefined || node.role === 'manager') return undefined;
  const faults = view.get('node', manager.nodeId)?.description?.faults?.items ?? [];
  if (members.length === 1 && faults.some(({ kind }) => kind === 'address fault')) {
    return (
      `The only manager has lost its address, ${manager.address}. Restore that, or set the new one there and run ` +
      `"swarmctl rejoin NEW-ADDRESS" on ${hostnameOf(node)}.`
    );
  }
  const known = node.description?.knownManagers?.addresses;
  if (known === undefined || members.some(({ address }) => known.includes(address))) return undefined;
  return (
    `It last knew the managers at ${known.join(', ')}, where none is now. ` +
    `Run "swarmctl rejoin ${manager.address}" on ${hostnameOf(node)}.`
  );
}

function haveRoutesChanged(view: StoreView, sinceAtMs: number): boolean {
  const isChanged = ({ spec, meta }: Service): boolean => routesOf(spec).length > 0 && meta.updatedAtMs > sinceAtMs;
  if (view.list('maintenance').some(({ meta }) => meta.updatedAtMs > sinceAtMs)) return true;
  return view.list('task').some(isUnconfirmed) || view.list('service').some(isChanged);
}

function proxyProblems(view: StoreView, node: Node): readonly Problem[] {
  const reason = isProxyNode(view.cluster()?.proxy, node) ? proxyProblemOf(node) : '';
  if (reason === '') return [];
  const title = `The proxy on ${hostnameOf(node)} does not serve every route`;
  const command = 'swarmctl proxy status';
  return [toProblem({ subject: 'node', subjectId: node.id, kind: 'proxy', severity: 'error', title, reason, command })];
}
