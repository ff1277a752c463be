import type { Problem } from '@skep/contracts';
import type { StoreView } from '@skep/store';
import { toProblem } from './problem.ts';

/** Every user sees these, so the objects and the errors are only in the leader's log. */
export function controllerProblems(view: StoreView): readonly Problem[] {
  return (view.cluster()?.failingControllers?.items ?? []).map(({ name, keyCount }) =>
    toProblem({
      key: `controller-${name}`,
      kind: 'node-fault',
      severity: 'error',
      subject: 'cluster',
      title: `The leader's controller "${name}" keeps failing`,
      reason:
        `Its work on ${keyCount === 1 ? '1 item' : `${keyCount} items`} ends in an unexpected error, and is being ` +
        "retried. The leader's log names each item and its error.",
      command: 'journalctl -u skep-manager --grep controller-failed',
    }),
  );
}
