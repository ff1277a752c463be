import type { Steps } from '@skep/base';
import type { StoreView } from '@skep/store';
import { replicaWarnings } from '../local-volumes/volume-warnings.ts';
import { backupStopWarnings } from '../services/backup-stops.ts';
import { repositoryWarnings } from '../services/services.ts';
import { foreignPolicyWarnings, type ServiceWarning } from '../services/volume-changes.ts';
import type { StackFile } from '../services/volume-writers.ts';
import { containerNameWarnings } from '../services/container-names.ts';

/**
 * The warnings that hold for a file's services whether or not a deploy changes them, so that it need not repeat them.
 * One about a backup stands once, with the service that has it among `planned`, or else with the first.
 */
export function* standingWarnings(
  view: StoreView,
  file: StackFile,
  planned: readonly ServiceWarning[],
): Steps<readonly ServiceWarning[]> {
  const warnings: ServiceWarning[] = [];
  for (const service of view.list('service')) {
    const { name } = service.spec.annotations;
    if (!file.names.has(name.toLowerCase())) continue;
    const isOwn = (text: string): boolean =>
      [...planned, ...warnings].every((other) => other.text !== text || other.name === name);
    const texts = [
      ...repositoryWarnings(view, service.spec),
      ...containerNameWarnings(view, service.spec),
      ...replicaWarnings(view, service),
      ...foreignPolicyWarnings(view, service),
      ...backupStopWarnings(view, service).filter(isOwn),
    ];
    warnings.push(...texts.map((text) => ({ name, text })));
    yield;
  }
  return warnings;
}
