import { isAnonymousName, OPERATION_LABEL, VOLUME_COPY_OF_LABEL } from '@skep/objects';
import { DockerError } from '../docker-error.ts';
import { parseUntil } from '../images/until.ts';
import { type Filters, matchesLabels } from '../query.ts';
import { isTask } from './container-list.ts';
import type { ContainerSummary, VolumeJson } from './engine-json.ts';

/** From this API version on, named volumes are pruned only with the filter `all`. */
const ANONYMOUS_ONLY_API = 42;

/** Selects among stopped containers. Those of tasks are kept: they hold the logs of a service's history. */
export function containerPruneFilter(filters: Filters, nowMs: number): (container: ContainerSummary) => boolean {
  const [until, ...more] = filters.get('until') ?? [];
  if (more.length > 0) throw new DockerError(400, 'more than one until filter specified');
  const untilMs = until === undefined ? Number.POSITIVE_INFINITY : parseUntil(until, nowMs);
  return (one) => !isTask(one) && one.Created * 1000 < untilMs && hasPruneLabels(one.Labels ?? {}, filters);
}

/** Selects among unreferenced volumes. `isKept` tells the names that are in use all the same. */
export function volumePruneFilter(
  filters: Filters,
  apiMinor: number,
  isKept: (name: string) => boolean,
): (volume: VolumeJson) => boolean {
  const [all = 'false', ...more] = filters.get('all') ?? [];
  if (more.length > 0 || !['true', '1', 'false', '0'].includes(all)) {
    throw new DockerError(400, `invalid filter 'all=${[all, ...more].join(',')}': expected true or false`);
  }
  const includesNamed = apiMinor < ANONYMOUS_ONLY_API || all === 'true' || all === '1';
  return (volume) =>
    isPlainVolume(volume) &&
    !isKept(volume.Name) &&
    // No container has the data that a restore has set aside, or has yet to install.
    [VOLUME_COPY_OF_LABEL, OPERATION_LABEL].every((label) => volume.Labels?.[label] === undefined) &&
    (includesNamed || isAnonymousName(volume.Name)) &&
    hasPruneLabels(volume.Labels ?? {}, filters);
}

/** Whether its data is in the engine's own directory. Engines measure and prune only such volumes. */
export function isPlainVolume({ Driver, Options }: VolumeJson): boolean {
  return Driver === 'local' && Object.keys(Options ?? {}).length === 0;
}

function hasPruneLabels(labels: Readonly<Record<string, string>>, filters: Filters): boolean {
  const excluded = filters.get('label!');
  return matchesLabels(labels, filters.get('label')) && (excluded === undefined || !matchesLabels(labels, excluded));
}
