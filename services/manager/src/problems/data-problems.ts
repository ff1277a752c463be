import type { Problem, Route } from '@skep/contracts';
import { routesOf, STACK_LABEL } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { type BackupHealth, stateBackupHealth, volumeBackupHealth } from '../backups/backup-health.ts';
import { certificateStatusOf } from '../route-certificates/certificate-status.ts';
import { nodeDownId, toProblem } from './problem.ts';

const DAY_MS = 24 * 3_600_000;
/** A certificate is renewed at two thirds of its life. With a sixth left, or this, that has not happened. */
const EXPIRY_WARNING_MAX_MS = 14 * DAY_MS;

export function backupProblems(view: StoreView, nowMs: number): readonly Problem[] {
  const volumes = volumeBackupHealth(view, nowMs).flatMap((health) => {
    const { name } = health;
    const pin = view.get('pin', name);
    const about = { subject: 'volume', subjectId: name, stack: pin?.stack ?? '' } as const;
    const next = { command: `swarmctl volume backups ${name}`, causeId: nodeDownId(pin?.nodeId ?? '') };
    return findingsOf(health, `volume ${name}`).map((finding) => toProblem({ ...about, ...next, ...finding }));
  });
  const state = stateBackupHealth(view, nowMs)
    .flatMap((health) => findingsOf(health, "the cluster's state"))
    .map((finding) => toProblem({ subject: 'cluster', command: 'swarmctl cluster inspect --pretty', ...finding }));
  return [...volumes, ...state];
}

function findingsOf(
  { error, isOverdue, succeededAtMs }: BackupHealth,
  what: string,
): readonly Pick<Problem, 'kind' | 'severity' | 'title' | 'reason'>[] {
  if (error === undefined && !isOverdue) return [];
  const last =
    succeededAtMs === undefined ? 'None has succeeded.' : `The last good one is from ${dateOf(succeededAtMs)}.`;
  const title = isOverdue ? `The backup of ${what} is overdue` : `The last backup of ${what} failed`;
  const reason = [error, last].filter(Boolean).join(' ');
  return [{ kind: 'backup', severity: isOverdue ? 'error' : 'warning', title, reason }];
}

export function certificateProblems(view: StoreView, nowMs: number): readonly Problem[] {
  const { enabled = false, dashboard } = view.cluster()?.proxy ?? {};
  if (!enabled) return [];
  const byHost = new Map<string, { readonly route: Route; readonly stack: string }>();
  for (const { spec } of view.list('service')) {
    const stack = spec.annotations.labels[STACK_LABEL] ?? '';
    for (const route of routesOf(spec)) if (route.tls !== 'off') byHost.set(route.host, { route, stack });
  }
  if (dashboard !== undefined) byHost.set(dashboard.host, { route: dashboard, stack: '' });
  return [...byHost].flatMap(([host, { route, stack }]) => {
    const { state, error, expiresAtMs = 0 } = certificateStatusOf(view, route, nowMs);
    const lifetimeMs = expiresAtMs - (view.get('certificate', host)?.issued?.notBeforeMs ?? 0);
    const isExpiring = state === 'valid' && expiresAtMs - nowMs < Math.min(lifetimeMs / 6, EXPIRY_WARNING_MAX_MS);
    if (error === '' && state !== 'expired' && !isExpiring) return [];
    const title = {
      none: '',
      pending: `${host} has no certificate`,
      valid: `The certificate of ${host} ${error === '' ? 'expires soon' : 'cannot be renewed'}`,
      expired: `The certificate of ${host} has expired`,
    }[state];
    const expiry = state === 'pending' ? '' : `It is valid until ${dateOf(expiresAtMs)}.`;
    return toProblem({
      kind: 'certificate',
      severity: state === 'valid' ? 'warning' : 'error',
      subject: 'route',
      subjectId: host,
      stack,
      title,
      reason: [error, expiry].filter(Boolean).join(' '),
      command: 'swarmctl route ls',
    });
  });
}

function dateOf(atMs: number): string {
  return `${new Date(atMs).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
}
