import type { CreateServiceResponse, ServiceSpec, UpdateServiceResponse } from '@skep/contracts';
import { extendedOptionsOf, ROUTES_LABEL, routesOf } from '@skep/objects';

/** The fields that a manager of an earlier release drops without an error. */
const NEWER_FIELDS = { routes: 'routes', backups: 'backup policies' } as const;

/** The warnings of a create or an update, each with the name of its service. `sent` is the request's spec. */
export function serviceWarningsOf(
  { service, warnings }: CreateServiceResponse | UpdateServiceResponse,
  sent?: ServiceSpec,
): readonly string[] {
  const mounted = new Set(sent?.task.container.mounts.map(({ source }) => source));
  const isSent = {
    routes: (sent?.routes?.items.length ?? 0) > 0,
    backups: sent?.backups?.items.some(({ volume }) => mounted.has(volume)) === true,
  };
  const dropped = (['routes', 'backups'] as const)
    .filter((field) => isSent[field] && service.spec[field] === undefined)
    .map((field) => `Its ${NEWER_FIELDS[field]} were not stored, because a manager is too old. Upgrade every manager.`);
  const verifies = (spec: ServiceSpec | undefined): boolean =>
    spec?.backups?.items.some(({ volume, verification }) => verification !== undefined && mounted.has(volume)) === true;
  if (service.spec.backups !== undefined && verifies(sent) && !verifies(service.spec)) {
    dropped.push('Its backups will not be verified, because a manager is too old. Upgrade every manager.');
  }
  const optionsOf = (spec: ServiceSpec): ReadonlySet<string> => new Set(routesOf(spec).flatMap(extendedOptionsOf));
  const lost = [...(sent === undefined ? [] : optionsOf(sent))].join(' and ');
  // A label replaces the routes that were sent.
  const isLabelled = Object.hasOwn({ ...sent?.annotations.labels }, ROUTES_LABEL);
  if (lost !== '' && !isLabelled && service.spec.routes !== undefined && optionsOf(service.spec).size === 0) {
    dropped.push(`Its routes were stored without ${lost}, because a manager is too old. Upgrade every manager.`);
  }
  return [...(warnings?.items ?? []), ...dropped].map((text) => `service ${service.spec.annotations.name}: ${text}`);
}
