import type { Problem, Route, VolumePin } from '@skep/contracts';
import {
  hostnameIn,
  isWrittenByReplicas,
  minuteOf,
  NO_BACKUP_REPOSITORY,
  routesOf,
  STACK_LABEL,
  stackOfSpec,
  volumeNameOf,
} from '@skep/objects';
import { isInFuture } from '@skep/orchestration';
import type { StoreView } from '@skep/store';
import { copyNodesOf, divergedNodesOf } from '@skep/scheduling';
import { revisionsOf } from '../../state/stack-revisions.ts';
import {
  type BackupHealth,
  stateBackupHealth,
  verificationHealth,
  volumeBackupHealth,
} from '../../volumes/backups/policies/backup-health.ts';
import { orphanedPolicyOf, policyOf } from '../../volumes/backups/policies/volume-policies.ts';
import { certificateStatusOf } from '../../routes/certificate-status.ts';
import { recordsOf } from '../../routes/dns/challenge-records.ts';
import { holdsUsersSinceMs, kindOf, mustFinish } from '../../volumes/local-volumes/operations/phases.ts';
import { nodeDownId, subjectOfOperation, toProblem } from './problem.ts';

const DAY_MS = 24 * 3_600_000;
/** Certificates are renewed at two thirds of their life. One is overdue with less than both a sixth and this left. */
const EXPIRY_WARNING_MAX_MS = 14 * DAY_MS;
/** A stop for a backup, a move or a restore that lasts longer is an outage. */
const STOP_WARNING_MS = 60_000;

export function backupProblems(view: StoreView, nowMs: number): readonly Problem[] {
  const groups = Map.groupBy(volumeBackupHealth(view, nowMs), (health) => health.stack ?? health);
  const volumes = [...groups.values()].flatMap((group) => dataBackupProblems(view, group, nowMs));
  const state = stateBackupHealth(view, nowMs)
    .flatMap((health) => findingsOf(health, "backup of the cluster's state", nowMs))
    .map((finding) => toProblem({ subject: 'cluster', command: 'swarmctl cluster inspect --pretty', ...finding }));
  const verifications = verificationHealth(view, nowMs).flatMap((health) => {
    const { name } = health;
    const about = { subject: 'volume', subjectId: name, stack: view.get('pin', name)?.stack ?? '' } as const;
    const next = { key: 'verification', command: `swarmctl volume verify ${name}` };
    // The error of a rejected backup outlasts the success of an older one.
    const latest = view.get('pin', name)?.history?.items.find(({ verifies }) => verifies === true);
    const isEarlier = health.error !== undefined && latest?.state !== 'failed' && !health.isOverdue;
    const earlier = isEarlier && { title: `A verification of volume ${name} has failed` };
    const findings = findingsOf(health, `verification of volume ${name}`, nowMs);
    return findings.map((one) => toProblem({ ...about, ...next, ...one, ...earlier }));
  });
  const pins = view
    .list('pin')
    .flatMap((pin) => [...commandProblems(view, pin), ...divergenceProblems(view, pin), ...doubtProblems(pin)]);
  return [
    ...volumes,
    ...verifications,
    ...state,
    ...unsavedProblems(view),
    ...pins,
    ...stopProblems(view, nowMs),
    ...splitProblems(view),
  ];
}

/** One problem at most, for a volume or for those that share their stack's backups. The worst one counts. */
function dataBackupProblems(view: StoreView, group: readonly BackupHealth[], nowMs: number): readonly Problem[] {
  const rankOf = ({ isOverdue, error }: BackupHealth): number => 2 * Number(isOverdue) + Number(error !== undefined);
  const pins = group.flatMap(({ name }) => view.get('pin', name) ?? []);
  const pin = pins.find((one) => isOnDownNode(view, one)) ?? pins[0];
  const problems = group
    .toSorted((a, b) => rankOf(b) - rankOf(a))
    .flatMap((health) => {
      const { name, stack } = health;
      const [subject, noun] = stack === undefined ? (['volume', 'Volume'] as const) : (['stack', 'Stack'] as const);
      const subjectId = stack ?? name;
      const about = { subject, subjectId, stack: pin?.stack ?? '', causeId: nodeDownId(pin?.nodeId ?? '') };
      const [finding] = findingsOf(health, `backup of ${subject} ${subjectId}`, nowMs);
      if (finding !== undefined)
        return toProblem({ ...about, ...finding, command: `swarmctl ${subject} backups ${subjectId}` });
      if ((pin?.backup?.schedule ?? pin?.backup?.stackSchedule) === undefined || !health.isElsewhere) return [];
      const title = `${noun} ${subjectId} has no backup in the repository`;
      const reason = 'Its backups stayed in the former one.';
      const command = `swarmctl ${subject} backup ${subjectId}`;
      return toProblem({ ...about, kind: 'backup', severity: 'warning', title, reason, command });
    });
  return problems.slice(0, 1);
}

function isOnDownNode(view: StoreView, { nodeId }: VolumePin): boolean {
  return view.get('node', nodeId)?.status.state === 'down';
}

/** The volumes that a deploy would pin for their replicas, if they did not have several copies already. */
function splitProblems(view: StoreView): readonly Problem[] {
  const stacks = view.list('service').flatMap((service) => {
    const mounts = service.spec.task.container.mounts.filter((mount) => isWrittenByReplicas(service.spec, mount));
    return mounts.map((mount) => [volumeNameOf(service, mount, 1) ?? '', stackOfSpec(service.spec) ?? ''] as const);
  });
  return [...new Map(stacks)].flatMap(([name, stack]) => {
    const { size } = copyNodesOf(view, name);
    if (size <= 1 || revisionsOf(view, stack).length === 0) return [];
    return toProblem({
      ...{ kind: 'volume-wait', key: 'copies', severity: 'warning', subject: 'volume', subjectId: name, stack },
      title: `Volume ${name} has a separate copy on ${size} nodes`,
      reason:
        'A replica does not see what those on other nodes write. If that is meant, set "x-pin: false", or ":ro" if ' +
        'they only read. Otherwise bring the files together, and set "x-pin: true".',
      command: `swarmctl volume inspect --pretty ${name}`,
    });
  });
}

function unsavedProblems(view: StoreView): readonly Problem[] {
  const reason = view.cluster()?.backups?.state?.runs.find(({ error }) => error === '')?.unsaved;
  if (reason === undefined) return [];
  const about = { kind: 'backup', key: 'unsaved', severity: 'warning', subject: 'cluster' } as const;
  const title = 'The last backup of the cluster lacks images or project files';
  return [toProblem({ ...about, title, reason, command: 'swarmctl cluster inspect --pretty' })];
}

function commandProblems(view: StoreView, { id, stack = '' }: VolumePin): readonly Problem[] {
  const policy = orphanedPolicyOf(view, id)?.hasCommands === true ? policyOf(view, id)?.policy : undefined;
  if (policy === undefined) return [];
  const about = { kind: 'backup', key: 'commands', subject: 'volume', subjectId: id, stack } as const;
  const title = `The backup commands of volume ${id} have no service`;
  const reason =
    `Theirs was removed, or no longer mounts the volume. Backups go on without them, by the method ${policy.method}, ` +
    'and are not verified. Deploy "x-backup" with a service that can run them.';
  return [toProblem({ ...about, severity: 'warning', title, reason, command: `swarmctl stack deploy ${stack}` })];
}

function divergenceProblems(view: StoreView, pin: VolumePin): readonly Problem[] {
  const { id, stack = '' } = pin;
  return divergedNodesOf(view, pin).map((node) => {
    const other = hostnameIn(view, node.id);
    return toProblem({
      ...({
        kind: 'volume-wait',
        key: `diverged-${node.id}`,
        severity: 'warning',
        subject: 'volume',
        subjectId: id,
        stack,
      } as const),
      title: `The file in volume ${id} was also changed on node ${other}`,
      reason:
        `Scale its service to 0 and use that copy ("swarmctl volume adopt ${id} ${other}"), ` +
        `or remove it ("swarmctl volume rm --node ${other} ${id}").`,
      command: `swarmctl volume inspect --pretty ${id}`,
    });
  });
}

function doubtProblems({ id, stack = '', doubt }: VolumePin): readonly Problem[] {
  if (doubt === undefined || doubt.conflict === '') return [];
  const about = { kind: 'volume-wait', severity: 'error', subject: 'volume', subjectId: id, stack } as const;
  const title = `It is not known which copy of volume ${id} is current`;
  const command = `swarmctl volume inspect --pretty ${id}`;
  return [toProblem({ ...about, key: 'doubt', title, reason: doubt.conflict, command })];
}

/** One problem per operation that stops services too long. A part on a down node holds up the rest, so it is named. */
function stopProblems(view: StoreView, nowMs: number): readonly Problem[] {
  const pins = view.list('pin').filter(({ operation, doubt }) => operation !== undefined && !doubt?.conflict);
  return [...Map.groupBy(pins, ({ operation }) => operation?.stack?.id ?? operation).values()].flatMap((group) =>
    group
      .toSorted((a, b) => Number(isOnDownNode(view, b)) - Number(isOnDownNode(view, a)))
      .flatMap((pin) => longStopProblems(view, pin, nowMs))
      .slice(0, 1),
  );
}

/** A long pause, a stop that has no deadline, or that of a whole stack. Other stops are a service's problem. */
function longStopProblems(
  view: StoreView,
  { id, stack = '', nodeId, operation }: VolumePin,
  nowMs: number,
): readonly Problem[] {
  const sinceMs = operation && holdsUsersSinceMs(operation);
  if (operation === undefined || sinceMs === undefined || nowMs - sinceMs < STOP_WARNING_MS) return [];
  const stopsStack = operation.stack !== undefined && operation.kind === 'restore';
  if (operation.volumes[0] !== id || (operation.stopsUsers && !mustFinish(operation) && !stopsStack)) return [];
  const state = operation.stopsUsers ? 'stopped' : 'paused';
  const node = hostnameIn(view, nodeId);
  const remedy = mustFinish(operation)
    ? `It must finish on node ${node}. If that node is lost for good, run "swarmctl node rm --force ${node}".`
    : `To let them run again, run "swarmctl volume cancel ${id}".`;
  const { subject, subjectId } = subjectOfOperation(operation, id);
  return [
    toProblem({
      ...{ kind: 'volume-wait', key: 'stopped', severity: 'error', subject, subjectId, stack },
      title: `The ${kindOf(operation)} of ${subject} ${subjectId} keeps its services ${state}`,
      reason: `They were ${state} at ${minuteOf(sinceMs)}, and it is in the phase ${operation.phase}. ${remedy}`,
      command: `swarmctl volume wait ${id}`,
      causeId: nodeDownId(nodeId),
    }),
  ];
}

function findingsOf(
  health: BackupHealth,
  what: string,
  nowMs: number,
): readonly Pick<Problem, 'kind' | 'severity' | 'title' | 'reason' | 'quoted'>[] {
  const { error, quoted, isOverdue, isElsewhere, succeededAtMs } = health;
  const doubt = doubtAboutDate(health, nowMs);
  if (error === undefined && !isOverdue && doubt === '') return [];
  const none = isElsewhere ? 'The good ones were in a former repository.' : 'None has succeeded.';
  const last = succeededAtMs === undefined ? none : `The last good one ended at ${minuteOf(succeededAtMs)}${doubt}.`;
  if (error === undefined && !isOverdue) {
    const reason = `${last} Check the nodes' clocks. Once they are right, the next one clears this warning.`;
    return [{ kind: 'backup', severity: 'warning', title: `The age of the last ${what} is not known`, reason }];
  }
  const failure = error === NO_BACKUP_REPOSITORY ? `The ${what} cannot start` : `The last ${what} failed`;
  const title = isOverdue ? `The ${what} is overdue` : failure;
  const reason = [error, last].filter(Boolean).join(' ');
  return [{ kind: 'backup', severity: isOverdue ? 'error' : 'warning', title, reason, ...(quoted && { quoted }) }];
}

/** A clause to follow the date of the last success. Empty if nothing contradicts that date. */
function doubtAboutDate({ succeededAtMs = 0, nodeAtMs }: BackupHealth, nowMs: number): string {
  if (nodeAtMs !== undefined) return ` by the leader's clock, but at ${minuteOf(nodeAtMs)} by its node's`;
  return isInFuture(succeededAtMs, nowMs) ? ', which is in the future' : '';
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
    const expiry = state === 'pending' ? '' : `It is valid until ${minuteOf(expiresAtMs)}.`;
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

/** Problems for TXT records that cannot be removed. They have no stack: only an admin can repair the DNS settings. */
export function dnsRecordProblems(view: StoreView): readonly Problem[] {
  return view.list('certificate').flatMap((certificate) => {
    // The certificate's own problem already reports a provider that has never accepted the record.
    const record = recordsOf(certificate).find(({ state, error }) => state !== 'requested' && error !== '');
    if (record === undefined) return [];
    return toProblem({
      kind: 'certificate',
      key: 'dns-record',
      severity: 'warning',
      subject: 'route',
      subjectId: certificate.id,
      title: `The TXT record ${record.name} cannot be removed`,
      reason: `${record.error} The leader keeps trying for a day. The record's value is ${record.value}.`,
      command: 'swarmctl proxy status',
    });
  });
}
