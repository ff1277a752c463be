import type { Service, ServiceSpec } from '@skep/contracts';
import { findTemplateProblem, isPredefinedNetwork, serviceFilesOf, TEMPLATE_EXPECTED } from '@skep/objects';
import type { DesiredFile, DesiredService, DesiredState } from './desired-state.ts';
import type { Inventory } from './inventory.ts';
import { keyOf, type Named, nameOf, stackOf } from './members.ts';
import { type Problem, refused } from './problems.ts';
import type { ObjectKind } from './steps.ts';

const RESOURCE_KINDS = ['network', 'secret', 'config', 'volume'] as const;
type ResourceKind = (typeof RESOURCE_KINDS)[number];

export function findModeChanges(
  desired: readonly DesiredService[],
  current: ReadonlyMap<string, Service>,
): readonly Problem[] {
  return desired.flatMap((service): Problem[] => {
    const before = current.get(keyOf(service))?.spec.mode.kind;
    const after = service.spec.mode.kind;
    if (before === undefined || before === after) return [];
    const message =
      `${service.modePlace}: deploy.mode: cannot change the mode from ${before} to ${after}. ` +
      'Keep the mode, or remove the service first.';
    return [{ kind: 'invalid', message }];
  });
}

/** Objects of other stacks that have a name that this stack defines. */
export function findForeignObjects(stack: string, desired: DesiredState, inventory: Inventory): readonly Problem[] {
  const find = (kind: ObjectKind, defined: readonly Named[], stored: readonly Named[]): readonly Problem[] => {
    const keys = new Set(defined.map(keyOf));
    const remedy = kind === 'service' ? 'Rename the service or the stack.' : 'Rename it, or mark it "external: true".';
    return stored
      .filter((object) => keys.has(keyOf(object)) && (stackOf(object) ?? stack) !== stack)
      .map((object) => refused(`${kind} ${nameOf(object)}: belongs to stack "${stackOf(object) ?? ''}". ${remedy}`));
  };
  return [
    ...find('service', desired.services, [...inventory.services.values()]),
    ...RESOURCE_KINDS.flatMap((kind) => find(kind, definedOf(desired, kind), inventory[kind])),
  ];
}

/** An object that services refer to, and that neither the stack nor the cluster has. */
export interface MissingObject {
  readonly kind: ResourceKind;
  readonly name: string;
  readonly problem: Problem;
}

export function findMissingObjects(desired: DesiredState, inventory: Inventory): readonly MissingObject[] {
  return RESOURCE_KINDS.flatMap((kind) => {
    const known = new Set([...definedOf(desired, kind), ...inventory[kind]].map(keyOf));
    const referred = new Set(desired.services.flatMap(({ spec }) => referencesOf(spec, kind)));
    return [...referred]
      .filter((name) => !known.has(name.toLowerCase()) && !inventory[kind].some(({ id }) => id.startsWith(name)))
      .map((name) => {
        const message = `${kind} ${name}: is external, but does not exist. Create it with "swarmctl ${kind} create".`;
        return { kind, name, problem: refused(message) };
      });
  });
}

/** A dry run carries no content, so the managers cannot check this. A secret's text never appears in the message. */
export function findTemplateProblems(files: readonly DesiredFile[]): readonly Problem[] {
  return files.flatMap(({ kind, spec }) => {
    if (spec.templateDriver === undefined) return [];
    const found = findTemplateProblem(Buffer.from(spec.data, 'base64').toString(), 'file');
    if (found === undefined) return [];
    const given = kind === 'secret' ? 'a placeholder' : `"${found}"`;
    return [
      refused(`${kind} ${spec.annotations.name}: ${given} is not valid in a template. Expected ${TEMPLATE_EXPECTED}.`),
    ];
  });
}

function definedOf(desired: DesiredState, kind: ResourceKind): readonly Named[] {
  if (kind === 'network') return desired.networks.map((spec) => ({ spec }));
  if (kind === 'volume') return desired.volumes.map((spec) => ({ spec }));
  return desired.files.filter((file) => file.kind === kind);
}

function referencesOf(spec: ServiceSpec, kind: ResourceKind): readonly string[] {
  const { task } = spec;
  const { mounts } = task.container;
  if (kind === 'network') return task.networks.map(({ target }) => target).filter((name) => !isPredefinedNetwork(name));
  if (kind !== 'volume') return serviceFilesOf(spec).flatMap((file) => (file.kind === kind ? [file.id] : []));
  return mounts.flatMap(({ type, source }) => (type === 'cluster' && !source.startsWith('group:') ? [source] : []));
}
