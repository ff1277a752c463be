import { compareText } from '@skep/base';
import type { Problem } from '@skep/contracts';
import { judgeService } from '@skep/orchestration';
import type { StoreView } from '@skep/store';
import type { ReplicatedStore } from '../../state/replicated-store.ts';
import { controllerProblems } from './controller-problems.ts';
import { backupProblems, certificateProblems, dnsRecordProblems } from './data-problems.ts';
import { encryptionProblems } from './encryption-problems.ts';
import { imageProblems } from './image-problems.ts';
import { memberProblems } from './member-problems.ts';
import { nodeProblems, promotionProblem, type Quorum, quorumProblems } from './node-problems.ts';
import { pathProblems } from './path-problems.ts';
import { receiverProblems } from './receiver-problems.ts';
import { routeProblems } from './route-problems.ts';
import { serviceProblems } from './service-problems.ts';
import { stackProblems, withFailedReleases } from './stack-problems.ts';
import { stallProblem } from './stall-problem.ts';
import { unresolvedRuns } from './unresolved-runs.ts';
import { upgradeProblems } from './upgrade-problems.ts';

/**
 * What is wrong with the cluster: errors first, and causes before what they explain. What is normal, such as an update
 * in progress or a completed job, is not listed.
 */
export function computeProblems(view: StoreView, quorum: Quorum, nowMs: number): readonly Problem[] {
  const nodes = view.list('node');
  const ofServices = view.list('service').flatMap((service) => {
    const state = judgeService(view, service, nowMs);
    return [...serviceProblems(view, service, state, nowMs), ...routeProblems(view, service, state, nowMs)];
  });
  // A failed upgrade's problem stands for those of its release.
  const ofUpgrades = upgradeProblems(view, nowMs);
  const problems = [
    ...quorumProblems(view, quorum),
    ...nodes.flatMap((node) => nodeProblems(view, node, quorum.members)),
    ...nodes.flatMap((node) => promotionProblem(node, quorum, nowMs) ?? []),
    ...nodes.flatMap((node) => stallProblem(view, node, nowMs) ?? []),
    ...pathProblems(view),
    ...encryptionProblems(view, nowMs),
    ...withFailedReleases(view, ofServices),
    ...nodes.flatMap((node) => unresolvedRuns(view, node)),
    ...ofUpgrades,
    ...stackProblems(view, ofServices, nowMs).filter(({ stack }) => !ofUpgrades.some((one) => one.stack === stack)),
    ...memberProblems(view),
    ...backupProblems(view, nowMs),
    ...imageProblems(view),
    ...certificateProblems(view, nowMs),
    ...dnsRecordProblems(view),
    ...receiverProblems(view),
    ...controllerProblems(view),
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
