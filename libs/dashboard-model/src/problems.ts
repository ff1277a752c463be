import type { GetManagerStatusResponse } from '@skep/contracts';
import type { ClusterPicture } from './cluster-picture.ts';
import type { NodeSummary, ServiceSummary } from './summaries.ts';

/** How the message of an update begins whose new task could not run where its volume is. */
const VOLUME_HOLD = 'volume: ';

export interface Problem {
  /** An error means that something does not work. A warning may become one, or pass by itself. */
  readonly severity: 'error' | 'warning';
  readonly subject: { readonly kind: 'node' | 'service'; readonly id: string } | { readonly kind: 'cluster' };
  readonly title: string;
  readonly reason: string;
}

/** What is wrong with the cluster, errors first. */
export function computeProblems(
  picture: ClusterPicture,
  status: GetManagerStatusResponse | undefined,
): readonly Problem[] {
  const problems = [
    ...(status === undefined ? [] : managerProblems(picture, status)),
    ...[...picture.nodes.values()].flatMap(nodeProblems),
    ...[...picture.services.values()].flatMap((service) => serviceProblems(picture, service)),
  ];
  return problems.toSorted((a, b) => Number(b.severity === 'error') - Number(a.severity === 'error'));
}

/** How many voting managers answer, and how many must. */
export function quorumOf({ members }: GetManagerStatusResponse): Record<'reachable' | 'voters' | 'needed', number> {
  const voters = members.filter(({ voter }) => voter);
  const reachable = voters.filter(({ reachability }) => reachability === 'reachable').length;
  return { reachable, voters: voters.length, needed: Math.floor(voters.length / 2) + 1 };
}

export function nodeProblems({ id, name, state, message, hasWorker, faults }: NodeSummary): readonly Problem[] {
  const subject = { kind: 'node', id } as const;
  if (hasWorker && (state === 'down' || state === 'disconnected')) {
    const reason = message || 'Its worker has no connection to the leader.';
    return [{ severity: state === 'down' ? 'error' : 'warning', subject, title: `Node ${name} is ${state}`, reason }];
  }
  return faults.map((reason) => ({ severity: 'warning', subject, title: `Node ${name} has a fault`, reason }));
}

export function serviceProblems(picture: ClusterPicture, service: ServiceSummary): readonly Problem[] {
  const { id, name, update, lastRun, mode } = service;
  const subject = { kind: 'service', id } as const;
  if (lastRun?.state === 'failed') {
    const reason = lastRun.message || shortfallReason(picture, id);
    return [{ severity: 'error', subject, title: `The last run of ${name} failed`, reason }];
  }
  const problems: Problem[] = [];
  const { running, desired } = picture.countsOf(service);
  const isPending = (): boolean => picture.tasksOfService(id).some(({ state, note }) => state === 'pending' && note);
  if (mode.endsWith('job') ? isPending() : running < desired) {
    const title = mode.endsWith('job') ? `${name} is waiting` : `${name} runs ${running} of ${desired} tasks`;
    problems.push({
      severity: running === 0 ? 'error' : 'warning',
      subject,
      title,
      reason: shortfallReason(picture, id),
    });
  }
  if (update?.state === 'paused' || update?.state === 'rollback-paused') {
    const title = `The ${update.state === 'paused' ? 'update' : 'rollback'} of ${name} is paused`;
    problems.push({ severity: 'warning', subject, title, reason: update.message });
  } else if (update?.message.startsWith(VOLUME_HOLD) === true) {
    const reason = update.message.slice(VOLUME_HOLD.length);
    problems.push({ severity: 'warning', subject, title: `The update of ${name} waits for a volume`, reason });
  }
  return problems;
}

/** The scheduler's reason, or else the newest failure, says more than the state of the task that is starting. */
function shortfallReason(picture: ClusterPicture, serviceId: string): string {
  const tasks = picture.tasksOfService(serviceId).toSorted((a, b) => b.atMs - a.atMs);
  const waiting = tasks.filter(
    ({ state, desiredState }) => (desiredState === 'running' || desiredState === 'complete') && state !== 'running',
  );
  const explained = waiting.find(({ state, note }) => state === 'pending' && note !== '');
  if (explained !== undefined) return explained.note;
  const failed = tasks.find(({ state }) => state === 'failed' || state === 'rejected');
  if (failed !== undefined) return `Last failure: ${failed.note || failed.state}`;
  const [next] = waiting;
  return next === undefined
    ? 'Tasks are being replaced.'
    : next.note || `${picture.nameOfTask(next)} is ${next.state}.`;
}

function managerProblems(picture: ClusterPicture, status: GetManagerStatusResponse): readonly Problem[] {
  const { reachable, voters, needed } = quorumOf(status);
  const tally = `${reachable} of ${voters} managers answer, and a quorum needs ${needed}.`;
  const missing = status.members
    .filter(({ reachability }) => reachability === 'unreachable')
    .map(({ nodeId, address }): Problem => {
      const title = `Manager ${picture.nameOfNode(nodeId)} is unreachable`;
      return {
        severity: 'warning',
        subject: { kind: 'node', id: nodeId },
        title,
        reason: `No connection to ${address}. ${tally}`,
      };
    });
  if (status.leaderRaftId !== '') return missing;
  const reason = `${tally} Tasks keep running, but nothing can change.`;
  return [{ severity: 'error', subject: { kind: 'cluster' }, title: 'The cluster has no leader', reason }, ...missing];
}
