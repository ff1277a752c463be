import type { Problem } from '@skep/contracts';
import type { StoreView } from '@skep/store';
import { keepsFailing } from '../notifications/outbox.ts';
import { toProblem } from './problem.ts';

/** Viewers see these, so they contain no part of a URL. */
export function receiverProblems(view: StoreView): readonly Problem[] {
  return view
    .list('receiver')
    .filter(keepsFailing)
    .map(({ id, format, lastAttempt }) =>
      toProblem({
        key: keyOf(id),
        kind: 'receiver',
        severity: 'warning',
        subject: 'cluster',
        title: `${format === 'heartbeat' ? 'Heartbeats' : 'Notifications'} do not reach the receiver ${id}`,
        reason: `The last attempt failed: ${lastAttempt?.error ?? ''}.`,
        command: `swarmctl notify test ${id}`,
      }),
    );
}

export function isAboutReceiver({ id }: Problem, name: string): boolean {
  return id === `cluster//${keyOf(name)}`;
}

function keyOf(name: string): string {
  return `receiver-${name}`;
}
