import { compareText } from '@skep/base';
import type { Problem } from '@skep/contracts';
import type { StoreView } from '@skep/store';
import type { ReplicatedStore } from '../replicated-store.ts';
import { backupProblems, certificateProblems } from './data-problems.ts';
import { nodeProblems, type Quorum, quorumProblems } from './node-problems.ts';
import { toProblem } from './problem.ts';
import { receiverProblems } from './receiver-problems.ts';
import { ROLLBACK_SHOWN_MS, serviceProblems } from './service-problems.ts';

/**
 * What is wrong with the cluster: errors first, and causes before what they explain. What is normal, such as an update
 * in progress or a completed job, is not listed.
 */
export function computeProblems(view: StoreView, quorum: Quorum, nowMs: number): readonly Problem[] {
  const nodes = view.list('node');
  const downNodeIds = new Set(nodes.filter(({ status }) => status.state === 'down').map(({ id }) => id));
  const problems = [
    ...quorumProblems(view, quorum),
    ...nodes.flatMap((node) => nodeProblems(view, node)),
    ...view.list('service').flatMap((service) => serviceProblems(view, service, downNodeIds, nowMs)),
    ...stackProblems(view, nowMs),
    ...backupProblems(view, nowMs),
    ...certificateProblems(view, nowMs),
    ...receiverProblems(view),
  ];
  const ids = new Set(problems.map(({ id }) => id));
  const rank = ({ severity, causeId, subject }: Problem): number =>
    (severity === 'error' ? 0 : 100) +
    (causeId === '' ? 0 : 10) +
    (subject === 'cluster' ? 0 : subject === 'node' ? 1 : 2);
  return problems
    .map((problem) => (ids.has(problem.causeId) ? problem : { ...problem, causeId: '' }))
    .sort((a, b) => rank(a) - rank(b) || compareText(a.title, b.title));
}

/** The problems as this manager sees them. */
export function problemsOf(
  store: Pick<ReplicatedStore, 'view' | 'leadership' | 'members'>,
  nowMs: number,
): readonly Problem[] {
  const quorum = { hasLeader: store.leadership().leaderRaftId !== '', members: store.members() };
  return computeProblems(store.view, quorum, nowMs);
}

/** A deploy that the leader rolled back may have had nobody watching it. */
function stackProblems(view: StoreView, nowMs: number): readonly Problem[] {
  return view.list('revision').flatMap(({ stack, number, cause, user, meta }) => {
    const isAutomatic = cause === 'rollback' && user === '' && nowMs - meta.createdAtMs <= ROLLBACK_SHOWN_MS;
    if (!isAutomatic || view.get('revision', `${stack}/${number + 1}`) !== undefined) return [];
    return toProblem({
      kind: 'update',
      severity: 'warning',
      subject: 'stack',
      subjectId: stack,
      stack,
      title: `The deploy of ${stack} failed, and was rolled back`,
      reason: `Revision ${number - 1} failed.`,
      command: `swarmctl stack history ${stack}`,
    });
  });
}
