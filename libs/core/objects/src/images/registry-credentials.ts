import type { RegistryCredentials, Service } from '@skep/contracts';
import { formerVersions } from '../services/former-versions.ts';
import { registryOf } from './image-reference.ts';

/** The service's credentials for the registry of an image, which can be that of a former version. */
export function credentialsFor(service: Service, image: string): RegistryCredentials | undefined {
  const wanted = registryOf(image);
  return allCredentials(service).find(({ registry }) => registry === wanted);
}

/**
 * Sorts a service's credentials after a change of its spec: those for its image's registry become the current ones.
 * Others stay while a former version uses their registry, if the service has `formerCredentials` to keep them in.
 * `given` replaces what is stored for its registry.
 */
export function withSortedCredentials(service: Service, given?: RegistryCredentials): Service {
  const all = [...(given === undefined ? [] : [given]), ...allCredentials(service)];
  if (all.length === 0) return service;
  const find = (wanted: string): RegistryCredentials | undefined => all.find(({ registry }) => registry === wanted);
  const current = given ?? find(registryOf(service.spec.task.container.image));
  const { registryCredentials: _, formerCredentials, ...rest } = service;
  const sorted = current === undefined ? rest : { ...rest, registryCredentials: current };
  if (formerCredentials === undefined) return sorted;
  const registries = new Set(formerVersions(service).map(({ spec }) => registryOf(spec.task.container.image)));
  const items = [...registries].flatMap((registry) => (registry === current?.registry ? [] : (find(registry) ?? [])));
  return { ...sorted, formerCredentials: { items } };
}

function allCredentials({ registryCredentials, formerCredentials }: Service): readonly RegistryCredentials[] {
  return [...(registryCredentials === undefined ? [] : [registryCredentials]), ...(formerCredentials?.items ?? [])];
}
