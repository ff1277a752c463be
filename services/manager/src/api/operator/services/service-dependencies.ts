import type { Dependencies, ServiceSpec } from '@skep/contracts';
import { resolveDependencies } from '@skep/objects';
import { RpcError } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { resolveService } from '../../../state/references.ts';

/**
 * A spec's dependencies by the names of their services, which stay good when such a service is removed and created
 * again. Throws RpcError when there is no such service, or the services would wait for each other in a circle.
 *
 * Two requests at the same moment may yet close a circle; its services then wait, and say for what.
 */
export function dependenciesOf(view: StoreView, spec: ServiceSpec): Dependencies | undefined {
  const resolved = resolveDependencies(spec);
  if (resolved.length === 0) return undefined;
  const ownName = spec.annotations.name;
  const services = resolved.map(({ service, ...rest }, index) => {
    return { service: nameOf(view, service, `dependsOn.services[${index}].service`), ...rest };
  });
  services.forEach(({ service }, index) => {
    const circle = pathBetween(view, service, ownName);
    if (circle === undefined) return;
    throw new RpcError(
      'invalid-argument',
      `dependsOn.services[${index}].service: "${service}" creates a dependency cycle: ` +
        `${[ownName, ...circle].join(' needs ')}. Remove one of these dependencies.`,
    );
  });
  return { services };
}

function nameOf(view: StoreView, reference: string, path: string): string {
  try {
    return resolveService(view, reference).spec.annotations.name;
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    throw new RpcError('invalid-argument', `${path}: "${reference}" given, wanted a service. ${error.message}`);
  }
}

/** The services through which `from` comes to need `to`, both ends included; undefined when it does not. */
function pathBetween(view: StoreView, from: string, to: string): readonly string[] | undefined {
  const cameFrom = new Map<string, string | undefined>([[from, undefined]]);
  for (const name of cameFrom.keys()) {
    if (name.toLowerCase() === to.toLowerCase()) return pathTo(name, cameFrom);
    const service = view.byName('service', name);
    for (const { service: next } of service === undefined ? [] : resolveDependencies(service.spec)) {
      if (!cameFrom.has(next)) cameFrom.set(next, name);
    }
  }
  return undefined;
}

function pathTo(end: string, cameFrom: ReadonlyMap<string, string | undefined>): readonly string[] {
  const path: string[] = [];
  for (let at: string | undefined = end; at !== undefined; at = cameFrom.get(at)) path.unshift(at);
  return path;
}
