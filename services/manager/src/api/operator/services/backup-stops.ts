// Which scheduled backups interrupt requests.
import type { Service } from '@skep/contracts';
import { isExposed, isJob, pinningOf, resolveDependencies, runsOneTask, volumeScopeOf } from '@skep/objects';
import { servicesMounting } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { companionsOf, isStopping } from '../../../volumes/backups/backup-sets.ts';
import { policyOf, volumeNamesOf } from '../../../volumes/backups/volume-policies.ts';

/** One warning for each schedule that interrupts requests, if the service declares it or is interrupted by it. */
export function backupStopWarnings(view: StoreView, service: Service): readonly string[] {
  const volumes = new Set(volumeNamesOf(view, service, [1]).flatMap((name) => [name, ...companionsOf(view, name)]));
  const warnings = [...volumes].flatMap((name) => {
    const { service: holder, policy } = policyOf(view, name) ?? {};
    if (policy?.schedule === undefined || !isStopping(policy.method)) return [];
    const set = [name, ...companionsOf(view, name)].filter((one) =>
      isStopping(policyOf(view, one)?.policy.method ?? 'pause'),
    );
    const stops = set.some((one) => policyOf(view, one)?.policy.method === 'stop');
    const users = set
      .flatMap((one) => servicesMounting(view, one))
      .filter((use) => pinningOf(use.service.spec, use.mount) !== 'ignores')
      // Replicas that each have a volume are stopped in turn.
      .filter((use) => !stops || volumeScopeOf(use.mount) !== 'slot' || runsOneTask(use.service.spec));
    const servers = [...new Set(users.map((use) => use.service))].filter((one) => servesRequests(view, one));
    if (servers.length === 0 || ![holder, ...servers].some((one) => one?.id === service.id)) return [];
    const names = servers
      .map(({ spec }) => spec.annotations.name)
      .sort()
      .join(', ');
    return (
      `Each scheduled backup of volume "${policy.volume}" ("${policy.schedule.cron}") ` +
      `${stops ? `stops ${names}, and requests fail` : `pauses ${names}, and requests wait`} meanwhile. ` +
      'To keep serving, give x-backup "method: live" for plain files, ' +
      'or "database" for PostgreSQL, MariaDB or MySQL.'
    );
  });
  return [...new Set(warnings)];
}

/** It has a route or a published port, or a service with one depends on it, directly or not. */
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
