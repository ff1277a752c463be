// A container name never takes over a name that resolves. The workers' DNS tries it last, and between two equal
// container names the first one stays.
import type { Service, ServiceSpec } from '@skep/contracts';
import { containerNameOf, isPredefinedNetwork, stackOfSpec } from '@skep/objects';
import type { StoreView } from '@skep/store';

/** Marks the service while its container name is another service's, or has the prefix of another stack. */
export function withContainerNameClaim(view: StoreView, { privateContainerName: _, ...service }: Service): Service {
  const isSecond = findHolder(view, service.spec) || hasForeignPrefix(view, service.spec);
  return isSecond ? { ...service, privateContainerName: true } : service;
}

export function containerNameWarnings(view: StoreView, spec: ServiceSpec): readonly string[] {
  const name = containerNameOf(spec);
  if (name === undefined) return [];
  const owner = neighboursOf(view, spec).find((other) => namesOf(other.spec).includes(name));
  const rival = (owner ?? findHolder(view, spec))?.spec.annotations.name;
  if (rival === undefined) {
    return hasForeignPrefix(view, spec)
      ? [`Its container_name "${name}" has another stack's prefix, so only its own stack can use it. Rename it.`]
      : [];
  }
  const where = owner === undefined ? 'For other stacks' : 'On their shared network';
  return [`${where}, its container_name "${name}" still leads to service "${rival}". Choose another name.`];
}

function hasForeignPrefix(view: StoreView, own: ServiceSpec): boolean {
  const name = containerNameOf(own);
  const isForeign = (stack: string | undefined): boolean =>
    stack !== undefined && stack !== stackOfSpec(own) && name?.startsWith(`${stack.toLowerCase()}_`) === true;
  return name !== undefined && view.list('service').some(({ spec }) => isForeign(stackOfSpec(spec)));
}

function findHolder(view: StoreView, spec: ServiceSpec): Service | undefined {
  const name = containerNameOf(spec);
  if (name === undefined) return undefined;
  // Within a stack, the name passes from a renamed service to its successor.
  const isRival = (other: Service): boolean =>
    stackOfSpec(spec) === undefined || stackOfSpec(other.spec) !== stackOfSpec(spec);
  return neighboursOf(view, spec).find(
    (other) => containerNameOf(other.spec) === name && !other.privateContainerName && isRival(other),
  );
}

function neighboursOf(view: StoreView, { annotations, task }: ServiceSpec): readonly Service[] {
  const own = new Set(task.networks.map(({ target }) => target).filter((target) => !isPredefinedNetwork(target)));
  return view
    .list('service')
    .filter(({ spec }) => spec.annotations.name !== annotations.name)
    .filter(({ spec }) => spec.task.networks.some(({ target }) => own.has(target)));
}

function namesOf(spec: ServiceSpec): readonly string[] {
  const { name } = spec.annotations;
  const { networks, container } = spec.task;
  const shortName = name.replace(`${stackOfSpec(spec)}_`, '');
  return [name, shortName, container.hostname, ...networks.flatMap(({ aliases }) => aliases)].map((one) =>
    one.toLowerCase(),
  );
}
