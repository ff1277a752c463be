import type { StandaloneContainer } from '@skep/contracts';
import { TASK_ID_LABEL } from '@skep/objects';
import { DockerError } from '../docker-error.ts';
import { type Filters, matchesLabels, parseFlag } from '../query.ts';
import type { ContainerSummary } from './engine-json.ts';

export const CONTAINER_FILTERS: readonly string[] = [
  ...['ancestor', 'before', 'exited', 'expose', 'health', 'id', 'is-task', 'isolation', 'label', 'name', 'network'],
  ...['publish', 'since', 'status', 'volume'],
];

/** Orders containers of different engines by age. Engines report whole seconds; records break the ties. */
export class CreationOrder {
  private readonly createdAtMs: ReadonlyMap<string, number>;

  constructor(records: readonly StandaloneContainer[]) {
    this.createdAtMs = new Map(records.map(({ containerId, createdAtMs }) => [containerId, createdAtMs]));
  }

  /** Negative when `a` is newer. */
  compare(a: Pick<ContainerSummary, 'Id' | 'Created'>, b: Pick<ContainerSummary, 'Id' | 'Created'>): number {
    return b.Created - a.Created || (this.createdAtMs.get(b.Id) ?? 0) - (this.createdAtMs.get(a.Id) ?? 0);
  }
}

/** Filters that an engine cannot evaluate: it knows neither the cluster's network IDs, its tasks, nor other nodes. */
export const CLUSTER_FILTERS: readonly string[] = ['network', 'is-task', 'before', 'since'];

/** The `network` and `is-task` filters, for entries with the cluster's network names and IDs. Throws DockerError. */
export function summaryFilter(filters: Filters): (summary: ContainerSummary) => boolean {
  const [task, ...more] = filters.get('is-task') ?? [];
  if (more.length > 0 || !['true', '1', 'false', '0', undefined].includes(task)) {
    throw new DockerError(400, `invalid filter 'is-task=${[task, ...more].join(',')}': expected true or false`);
  }
  return (summary) => {
    const endpoints = Object.entries(summary.NetworkSettings?.Networks ?? {});
    const isOn = (reference: string): boolean =>
      endpoints.some(([name, { NetworkID }]) => name === reference || NetworkID?.startsWith(reference) === true);
    return (filters.get('network')?.some(isOn) ?? true) && (task === undefined || isTask(summary) === parseFlag(task));
  };
}

export function isTask({ Labels }: ContainerSummary): boolean {
  return Labels?.[TASK_ID_LABEL] !== undefined;
}

/**
 * Whether to list a container whose node does not answer. Its last known state counts, and a filter that only the
 * engine could evaluate excludes it. A name pattern is taken as text with optional anchors.
 */
export function isSilentListed(record: StandaloneContainer, filters: Filters, all: boolean): boolean {
  if (record.containerId === '' || record.state === 'abandoned' || (!all && record.state !== 'running')) return false;
  return [...filters].every(([key, values]) => {
    if (key === 'label') return matchesLabels(record.spec.labels, values);
    if (key === 'id') return values.some((prefix) => record.containerId.startsWith(prefix));
    if (key === 'name') return values.some((part) => `^${record.name}$ ^/${record.name}$`.includes(part));
    return CLUSTER_FILTERS.includes(key);
  });
}
