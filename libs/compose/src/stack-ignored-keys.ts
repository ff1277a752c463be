import type { ServiceSpec } from '@skep/contracts';
import type { StackNames, StackResource } from './stack-names.ts';
import { isMapping, type Mapping } from './stack-service.ts';

/** The keys of a top-level volume that reach its mounts, and the values that they can take. */
const VOLUME_KEYS = new Map<string, (given: unknown) => boolean>([
  ['driver', (given: unknown) => typeof given === 'string'],
  ['driver_opts', isMapping],
  ['labels', isMapping],
]);

/** A warning for each key that a Compose file may have but that has no effect on the stack. */
export function ignoredStackKeys(root: Mapping, names: StackNames, specs: readonly ServiceSpec[]): readonly string[] {
  const { name, services } = root;
  const isRenamed = name !== undefined && name !== names.stack;
  const networks = new Set(specs.flatMap(({ task }) => task.networks.map(({ target }) => target)));
  const volumes = new Set(specs.flatMap(({ task }) => task.container.mounts.map(({ source }) => source)));
  return [
    ...(isRenamed ? [`name is ignored: the command line names the stack ${names.stack}`] : []),
    ...entriesOf(services).flatMap(([key, service]) => ofService(key, isMapping(service) ? service : {})),
    ...(['networks', 'volumes', 'secrets', 'configs'] as const).flatMap((section) =>
      [...names[section]].flatMap(([key, resource]) => ofExternal(`${section}.${key}`, resource)),
    ),
    ...[...names.networks].flatMap(([key, resource]) => ofUnused(`networks.${key}`, resource, networks)),
    ...[...names.volumes].flatMap(([key, resource]) => [
      ...ofUnused(`volumes.${key}`, resource, volumes),
      ...ofVolume(`volumes.${key}`, resource),
    ]),
  ];
}

function ofService(key: string, { depends_on: dependsOn, env_file: envFiles }: Mapping): readonly string[] {
  const beside = (supported: string, place: string, given: unknown): readonly string[] =>
    entriesOf(given)
      // Dependencies and files are always required.
      .filter(([name, value]) => name !== supported && !(name === 'required' && value === true))
      .map(([name]) => `services.${key}.${place}.${name} is ignored: only ${supported} is supported there`);
  return [
    ...entriesOf(dependsOn).flatMap(([service, how]) => beside('condition', `depends_on.${service}`, how)),
    ...[envFiles].flat().flatMap((file) => beside('path', 'env_file', file)),
  ];
}

function ofExternal(place: string, { isExternal, definition }: StackResource): readonly string[] {
  if (!isExternal) return [];
  return entriesOf(definition).map(([name]) => `${place}.${name} is ignored: ${place} is external`);
}

function ofUnused(place: string, resource: StackResource, used: ReadonlySet<string>): readonly string[] {
  const isMoot = !resource.isExternal && !used.has(resource.name) && entriesOf(resource.definition).length > 0;
  return isMoot ? [`${place} is not created: no service uses it`] : [];
}

function ofVolume(place: string, { isExternal, definition }: StackResource): readonly string[] {
  if (isExternal) return [];
  return entriesOf(definition)
    .filter(([name, value]) => value !== null && VOLUME_KEYS.get(name)?.(value) !== true)
    .map(
      ([name]) => `${place}.${name} is ignored: a volume supports only driver, and driver_opts and labels as mappings`,
    );
}

/** Without extension keys, which are meant to be ignored. */
function entriesOf(given: unknown): readonly (readonly [string, unknown])[] {
  return isMapping(given) ? Object.entries(given).filter(([key]) => !key.startsWith('x-')) : [];
}
