import type { Problem } from '@skep/contracts';
import { operationsOfStack } from '@skep/orchestration';
import type { StoreView } from '@skep/store';
import { revisionsOf } from '../../state/stack-revisions.ts';
import { toProblem } from './problem.ts';

/** An upgrade runs at night, so its failure is shown through the next day. */
const FAILURE_SHOWN_MS = 24 * 3_600_000;

/** Failed upgrades and restoring deploys, until a later release succeeds. It expires if the stack was left working. */
export function upgradeProblems(view: StoreView, nowMs: number): readonly Problem[] {
  return view.list('upgrade').flatMap(({ id: stack }) => {
    const latest = operationsOfStack(view, stack).find((one) => one.kind === 'upgrade' || one.onFailure === 'restore');
    const { id, kind, isCancelled, outcome = 'succeeded', endedAtMs = 0, summary = '' } = latest ?? {};
    const isStopped = outcome === 'stopped';
    if (outcome === 'succeeded' || (!isStopped && (isCancelled || nowMs - endedAtMs > FAILURE_SHOWN_MS))) return [];
    const later = revisionsOf(view, stack).filter(({ meta }) => meta.createdAtMs > endedAtMs);
    if (later.some(({ state }) => state === 'succeeded')) return [];
    const hint = outcome === 'not-started' && kind === 'upgrade' ? 'upgrade --plan' : 'history';
    return toProblem({
      ...{ key: `upgrade/${id}`, kind: 'update', subject: 'stack', subjectId: stack, stack },
      severity: isStopped ? 'error' : 'warning',
      title: `The ${kind} of ${stack} ${outcome === 'not-started' ? 'could not start' : 'failed'}`,
      reason: summary,
      command: `swarmctl stack ${hint} ${stack}`,
    });
  });
}
