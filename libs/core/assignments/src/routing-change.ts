import type { HostCertificate, PasswordFile, ProxyCredentialsChange, Routing, RoutingChange } from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import { routedPortKey } from './mesh-ports.ts';
import { present } from './network-builders.ts';
import { diffOrdered, patchOrdered } from './ordered-lists.ts';

/** A quarter of gRPC's message limit. */
const CREDENTIALS_LENGTH_MAX = 1024 * 1024;

/** The keys and password files that proxy nodes hold. Each list is ordered by its key. */
export interface RoutingCredentials {
  readonly certificates: readonly HostCertificate[];
  readonly passwordFiles: readonly PasswordFile[];
}

export const NO_CREDENTIALS: RoutingCredentials = { certificates: [], passwordFiles: [] };
const NO_ROUTING: Routing = { ports: [], routes: [], backends: [] };

export const serviceIdOf = ({ serviceId }: { readonly serviceId: string }): string => serviceId;
export const hostOf = ({ host }: HostCertificate): string => host;
const secretIdOf = ({ secretId }: PasswordFile): string => secretId;

/** Compares by identity, which the model and `applyRoutingChange` preserve for unchanged members. */
export function isSameRouting(a: Routing | undefined, b: Routing | undefined): boolean {
  return a?.ports === b?.ports && a?.proxy === b?.proxy && a?.routes === b?.routes && a?.backends === b?.backends;
}

export function diffRouting(previous: Routing | undefined, after: Routing): RoutingChange {
  const before = previous ?? NO_ROUTING;
  const ports = diffOrdered(before.ports, after.ports, routedPortKey);
  const routes = diffOrdered(before.routes, after.routes, serviceIdOf);
  const backends = diffOrdered(before.backends, after.backends, serviceIdOf);
  return {
    updatedPorts: ports.updated,
    removedPorts: ports.removed,
    runsProxy: after.proxy !== undefined,
    ...present('proxy', deepEqual(before.proxy, after.proxy) ? undefined : after.proxy),
    updatedRoutes: routes.updated,
    removedRoutes: routes.removed,
    updatedBackends: backends.updated,
    removedBackends: backends.removed,
  };
}

export function applyRoutingChange(previous: Routing | undefined, change: RoutingChange): Routing {
  const { ports, proxy, routes, backends } = previous ?? NO_ROUTING;
  return {
    ports: patchOrdered(ports, { updated: change.updatedPorts, removed: change.removedPorts }, routedPortKey),
    ...present('proxy', change.runsProxy ? (change.proxy ?? proxy) : undefined),
    routes: patchOrdered(routes, { updated: change.updatedRoutes, removed: change.removedRoutes }, serviceIdOf),
    backends: patchOrdered(backends, { updated: change.updatedBackends, removed: change.removedBackends }, serviceIdOf),
  };
}

/** The messages that turn one set of credentials into the other. None if they are the same object. */
export function credentialsMessages(before: RoutingCredentials, after: RoutingCredentials): ProxyCredentialsChange[] {
  if (before === after) return [];
  const certificates = diffOrdered(before.certificates, after.certificates, hostOf);
  const files = diffOrdered(before.passwordFiles, after.passwordFiles, secretIdOf);
  const empty = { updatedCertificates: [], removedHosts: [], updatedPasswordFiles: [], removedSecretIds: [] };
  const removals = { ...empty, removedHosts: certificates.removed, removedSecretIds: files.removed };
  const certificateParts = inParts(certificates.updated, ({ chainPem, keyPem }) => chainPem.length + keyPem.length);
  return [
    ...(certificates.removed.length + files.removed.length === 0 ? [] : [removals]),
    ...certificateParts.map((updatedCertificates) => ({ ...empty, updatedCertificates })),
    ...inParts(files.updated, ({ data }) => data.length).map((part) => ({ ...empty, updatedPasswordFiles: part })),
  ];
}

export function applyCredentialsChange(before: RoutingCredentials, change: ProxyCredentialsChange): RoutingCredentials {
  const certificates = { updated: change.updatedCertificates, removed: change.removedHosts };
  const files = { updated: change.updatedPasswordFiles, removed: change.removedSecretIds };
  return {
    certificates: patchOrdered(before.certificates, certificates, hostOf),
    passwordFiles: patchOrdered(before.passwordFiles, files, secretIdOf),
  };
}

function inParts<T>(items: readonly T[], lengthOf: (item: T) => number): T[][] {
  const parts: T[][] = [];
  let length = Number.POSITIVE_INFINITY;
  for (const item of items) {
    if (length + lengthOf(item) > CREDENTIALS_LENGTH_MAX) {
      parts.push([]);
      length = 0;
    }
    parts.at(-1)?.push(item);
    length += lengthOf(item);
  }
  return parts;
}
