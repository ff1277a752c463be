// Which scheduled backups interrupt requests.
import type { BackupMethod, Service } from '@skep/contracts';
import {
  isExposed,
  isJob,
  pinningOf,
  resolveDependencies,
  runsOneTask,
  stackOfSpec,
  volumeScopeOf,
} from '@skep/objects';
import { servicesMounting } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { companionsOf, isStopping } from '../../../volumes/backups/policies/backup-sets.ts';
import { volumesOfStack } from '../../../volumes/backups/policies/stack-volumes.ts';
import { policyOf, volumeNamesOf } from '../../../volumes/backups/policies/volume-policies.ts';

/** Volumes whose users a scheduled backup stops or pauses together. */
interface Interruption {
  readonly kind: 'volume' | 'stack';
  readonly name: string;
  readonly cron: string;
  readonly volumes: readonly string[];
  /** The services that store the schedule. */
  readonly holders: readonly (Service | undefined)[];
}

/** One warning for each schedule that interrupts requests, if the service declares it or is interrupted by it. */
export function backupStopWarnings(view: StoreView, service: Service): readonly string[] {
  const own = volumeNamesOf(view, service, [1]);
  const stack = stackOfSpec(service.spec);
  const interruptions = [
    ...[...new Set(own.flatMap((name) => [name, ...companionsOf(view, name)]))].flatMap((name) =>
      volumeInterruptions(view, name),
    ),
    ...(own.length === 0 || stack === undefined ? [] : stackInterruptions(view, stack)),
  ];
  return [...new Set(interruptions.flatMap((one) => warningsOf(view, service, one)))];
}

function volumeInterruptions(view: StoreView, name: string): readonly Interruption[] {
  const { service, policy } = policyOf(view, name) ?? {};
  if (policy?.schedule === undefined || !isStopping(policy.method)) return [];
  const volumes = [name, ...companionsOf(view, name)].filter((one) => isStopping(methodOf(view, one)));
  return [{ kind: 'volume', name: policy.volume, cron: policy.schedule.cron, volumes, holders: [service] }];
}

/** A stack backup's interruptions: one for the volumes that ask for a pause, and one for those that ask for a stop. */
function stackInterruptions(view: StoreView, stack: string): readonly Interruption[] {
  // A file that is pinned only when it is written has nothing to save until then.
  const isData = (name: string): boolean =>
    view.get('pin', name) !== undefined ||
    servicesMounting(view, name).some(({ mount }) => !mount.project?.pinsOnWrite);
  const scheduled = volumesOfStack(view, stack).flatMap((name) => {
    const { service, policy } = policyOf(view, name) ?? {};
    const cron = service && stackOfSpec(service.spec) === stack ? policy?.stack?.schedule?.cron : undefined;
    return cron !== undefined && isStopping(methodOf(view, name)) && isData(name) ? { name, service, cron } : [];
  });
  return [...Map.groupBy(scheduled, ({ name }) => methodOf(view, name)).values()].map((group) => ({
    kind: 'stack',
    name: stack,
    cron: group[0]?.cron ?? '',
    volumes: group.map(({ name }) => name),
    holders: group.map(({ service }) => service),
  }));
}

function warningsOf(
  view: StoreView,
  service: Service,
  { kind, name, cron, volumes, holders }: Interruption,
): readonly string[] {
  const stops = volumes.some((one) => methodOf(view, one) === 'stop');
  const users = volumes
    .flatMap((one) => servicesMounting(view, one))
    .filter((use) => pinningOf(use.service.spec, use.mount) !== 'ignores')
    // Replicas that each have a volume are stopped in turn, unless the whole stack is saved.
    .filter(
      (use) => !stops || kind === 'stack' || volumeScopeOf(use.mount) !== 'slot' || runsOneTask(use.service.spec),
    );
  const servers = [...new Set(users.map((use) => use.service))].filter((one) => servesRequests(view, one));
  if (servers.length === 0 || ![...holders, ...servers].some((one) => one?.id === service.id)) return [];
  const names = servers
    .map(({ spec }) => spec.annotations.name)
    .sort()
    .join(', ');
  return [
    `Each scheduled backup of ${kind} "${name}" ("${cron}") ` +
      `${stops ? `stops ${names}, and requests fail` : `pauses ${names}, and requests wait`} meanwhile. ` +
      `To keep serving, give ${kind === 'stack' ? "a volume's x-backup" : 'x-backup'} ` +
      '"method: live" for plain files, or "database" for PostgreSQL, MariaDB or MySQL.',
  ];
}

function methodOf(view: StoreView, volume: string): BackupMethod {
  return policyOf(view, volume)?.policy.method ?? 'pause';
}

/** Whether the service has a route or a published port, or one that has depends on it, directly or not. */
function servesRequests(view: StoreView, service: Service): boolean {
  const reached = new Set([service]);
  for (const { spec } of reached) {
    if (isJob(spec.mode) || (spec.mode.kind === 'replicated' && spec.mode.replicas === 0)) continue;
    if (isExposed(spec)) return true;
    for (const other of view.list('service')) {
      const dependency = resolveDependencies(other.spec).find((one) => one.service === spec.annotations.name);
      if (dependency !== undefined && dependency.condition !== 'completed') reached.add(other);
    }
  }
  return false;
}
