// Who may use a node's volume. Its owner is the stack in its label or its pin.
import type { Mount, Service } from '@skep/contracts';
import { fixedStartOf, isLocalVolume, STACK_LABEL } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { cached } from './cached.ts';
import { isInScope, type Principal, scopeDenial } from './principal.ts';
import { holderOfName, mayStartOtherName } from './stack-names.ts';

type TextMap = Readonly<Record<string, string>>;

/** A volume as an engine describes it. */
export interface EngineVolume {
  readonly Name: string;
  readonly Driver: string;
  readonly Labels: TextMap | null;
  readonly Options: TextMap | null;
}

type Copy = Pick<EngineVolume, 'Name' | 'Labels'>;

/** The names that a mount can expand to: this one, or all that start with it. */
export interface VolumeNames {
  readonly start: string;
  readonly isExact: boolean;
}

const MOUNTING_STACKS = new WeakMap<object, ReadonlyMap<string, readonly { readonly stack: string | undefined }[]>>();

export function volumeNamesOf({ id, spec }: Service, { source, project }: Mount): VolumeNames {
  const { name, labels } = spec.annotations;
  return fixedStartOf(project?.pin?.volume ?? source, {
    id,
    name,
    label: (key) => (Object.hasOwn(labels, key) ? labels[key] : undefined),
  });
}

export function matchesName({ start, isExact }: VolumeNames, name: string): boolean {
  return isExact ? name === start : name.startsWith(start);
}

/** Why a volume is out of the caller's reach, as far as the store and the given copies tell. */
export function volumeNameDenial(
  view: StoreView,
  principal: Principal,
  name: string,
  copies: readonly Copy[] = [],
): string | undefined {
  if (principal.stacks.length === 0) return undefined;
  const labelled = copies.map(({ Labels }) => Labels?.[STACK_LABEL]);
  const owners = [view.get('pin', name)?.stack, ...labelled].filter((stack) => stack !== undefined);
  const other = owners.find((stack) => !isInScope(principal, stack));
  if (other !== undefined) return scopeDenial(principal, other, `volume "${name}"`);
  if (owners.length > 0) return undefined;
  // A volume without an owner, or one that does not exist yet, goes by the services that use it, and then by its name.
  const users = mountingStacks(view).get(name);
  const isUsable = users?.some(({ stack }) => isInScope(principal, stack)) ?? true;
  if (isUsable && holderOfName(view, principal, name) === 'own') return undefined;
  const prefixes = principal.stacks.map((stack) => `"${stack}_"`).join(' or ');
  return `The volume "${name}" is not in a stack of ${principal.name}. Use a new name that starts with ${prefixes}.`;
}

/** The same for a volume that an engine has described. */
export function volumeScopeDenial(view: StoreView, principal: Principal, copy: Copy): string | undefined {
  return volumeNameDenial(view, principal, copy.Name, [copy]);
}

/** The same for everything that a mount can expand to. `existing` are the volumes of all engines. */
export function volumeNamesDenial(
  view: StoreView,
  principal: Principal,
  names: VolumeNames,
  existing: readonly Copy[],
): string | undefined {
  const { start, isExact } = names;
  const copies = Map.groupBy(
    existing.filter(({ Name }) => matchesName(names, Name)),
    ({ Name }) => Name,
  );
  if (isExact) return volumeNameDenial(view, principal, start, copies.get(start));
  const known = [...copies.keys(), ...view.list('pin').map(({ id }) => id), ...mountingStacks(view).keys()];
  const isOthers = (name: string): boolean =>
    name.startsWith(start) && volumeNameDenial(view, principal, name, copies.get(name)) !== undefined;
  if (!mayStartOtherName(view, principal, start) && !known.some(isOthers)) return undefined;
  return (
    `A volume name that starts with "${start}" and goes on with a template could be that of another stack. ` +
    `Put more fixed text before the template, such as "${principal.stacks[0] ?? ''}_data_".`
  );
}

function mountingStacks(view: StoreView): ReadonlyMap<string, readonly { readonly stack: string | undefined }[]> {
  const services = view.list('service');
  return cached(MOUNTING_STACKS, services, () => {
    const uses = services.flatMap((service) =>
      service.spec.task.container.mounts.filter(isLocalVolume).map((mount) => ({
        ...volumeNamesOf(service, mount),
        stack: service.spec.annotations.labels[STACK_LABEL],
      })),
    );
    return Map.groupBy(
      uses.filter(({ isExact }) => isExact),
      ({ start }) => start,
    );
  });
}
