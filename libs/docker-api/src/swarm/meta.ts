import type { Meta } from '@skep/contracts';
import { DockerError } from '../docker-error.ts';
import { type Filters, matchesLabels } from '../query.ts';
import { timestamp } from './go-json.ts';

/** The keys that every swarm object starts with. */
export function formatMeta({ id, meta }: { readonly id: string; readonly meta: Meta }): object {
  return {
    ID: id,
    Version: { Index: meta.versionIndex },
    CreatedAt: timestamp(meta.createdAtMs),
    UpdatedAt: timestamp(meta.updatedAtMs),
  };
}

/** The `version` parameter of an update. */
export function parseVersion(kind: string, given: string | null): number {
  if (/^\d{1,15}$/.test(given ?? '')) return Number(given);
  throw new DockerError(400, `invalid ${kind} version '${given ?? ''}': expected the object's Version.Index`);
}

/** Clients recognise this text, and then read the object again. */
export function outOfSequence(): DockerError {
  return new DockerError(500, 'update out of sequence');
}

/** Whether a filter is absent or one of its values passes the test. */
export function matchesAny(filters: Filters, key: string, test: (value: string) => boolean): boolean {
  return filters.get(key)?.some(test) ?? true;
}

/** The filters of all swarm objects: `id` and `name` by prefix, and `label`. */
export function matchesCommon(
  filters: Filters,
  id: string,
  { name, labels }: { readonly name: string; readonly labels: Readonly<Record<string, string>> },
): boolean {
  return (
    matchesAny(filters, 'id', (prefix) => id.startsWith(prefix)) &&
    matchesAny(filters, 'name', (prefix) => name.toLowerCase().startsWith(prefix.toLowerCase())) &&
    matchesLabels(labels, filters.get('label'))
  );
}

/** Throws DockerError when a filter has a value outside its vocabulary. */
export function checkFilterValues(filters: Filters, key: string, accepted: readonly string[]): void {
  const wrong = filters.get(key)?.find((value) => !accepted.includes(value));
  if (wrong === undefined) return;
  throw new DockerError(400, `invalid filter '${key}=${wrong}': expected one of ${accepted.join(', ')}`);
}
