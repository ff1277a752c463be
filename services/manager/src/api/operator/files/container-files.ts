import type { FileReference, Service, ServiceSpec } from '@skep/contracts';
import { type FileKind, routesOf, serviceFilesOf } from '@skep/objects';
import { rollbackTarget } from '@skep/orchestration';
import { RpcError } from '@skep/ports';
import type { Precondition, StoreView } from '@skep/store';
import { heldSpecsOf } from '../base/held-specs.ts';
import { withKnownSecrets } from '../routes/route-draft.ts';
import { resolveConfig, resolveSecret } from '../../../state/references.ts';

/**
 * The spec with its secrets and configs by id and name, whatever they were called by. Throws RpcError when there is no
 * such secret or config.
 */
export function withKnownFiles(view: StoreView, given: ServiceSpec): ServiceSpec {
  const items = routesOf(given).map((route, index) => withKnownSecrets(view, route, `routes.items[${index}]`));
  const spec = items.length === 0 ? given : { ...given, routes: { items } };
  const { container } = spec.task;
  const { files } = container;
  if (files === undefined) return spec;
  const { files: _, ...rest } = container;
  const known = {
    secrets: files.secrets.map((reference, index) => knownFile(view, 'secret', reference, index)),
    configs: files.configs.map((reference, index) => knownFile(view, 'config', reference, index)),
  };
  const isEmpty = known.secrets.length + known.configs.length === 0;
  return { ...spec, task: { ...spec.task, container: isEmpty ? rest : { ...rest, files: known } } };
}

function knownFile(view: StoreView, kind: FileKind, reference: FileReference, index: number): FileReference {
  const { source } = reference;
  try {
    const { id, spec } = kind === 'secret' ? resolveSecret(view, source) : resolveConfig(view, source);
    return { ...reference, source: id, name: spec.annotations.name };
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    const path = `task.container.files.${kind}s[${index}].source`;
    throw new RpcError('invalid-argument', `${path}: "${source}" given, wanted a ${kind}. ${error.message}`);
  }
}

/** Throws RpcError when a spec of former times names a secret or config that has been removed since. */
export function refuseGoneFiles(view: StoreView, spec: ServiceSpec): void {
  const gone = serviceFilesOf(spec).find(({ kind, id }) => view.get(kind, id) === undefined);
  if (gone === undefined) return;
  throw new RpcError(
    'failed-precondition',
    `That version uses the ${gone.kind} "${gone.name}", which has been removed. Choose another version.`,
  );
}

/** Holds as long as everything that the spec names is there: what a service uses can't go while it is written. */
export function filesPresent(view: StoreView, spec: ServiceSpec): readonly Precondition[] {
  const ids = new Map(serviceFilesOf(spec).map(({ kind, id }) => [id, kind]));
  return [...ids].map(([id, kind]) => ({ kind, id, versionIndex: view.get(kind, id)?.meta.versionIndex ?? 0 }));
}

/** Names of the services that use a secret or config. */
export function servicesWithFile(view: StoreView, id: string): readonly string[] {
  return namesOf(view.list('service').filter(({ spec }) => usesFile(spec, id)));
}

/** Names of the services that have used it, and whose update may yet be rolled back to where they did. */
export function servicesReturningToFile(view: StoreView, id: string): readonly string[] {
  return namesOf(
    view.list('service').filter((service) => mayReturnTo(service, id) || mayRestartWith(view, service, id)),
  );
}

function namesOf(services: readonly Service[]): readonly string[] {
  return services.map(({ spec }) => spec.annotations.name);
}

/** Until an update has come to its end, tasks may still be made from what was before it. */
function mayReturnTo(service: Service, id: string): boolean {
  const state = service.updateStatus?.state;
  if (state === undefined || state === 'completed' || state === 'rollback-completed') return false;
  const target = rollbackTarget(service, { replacesTasks: true });
  return target !== undefined && usesFile(target.spec, id);
}

function mayRestartWith(view: StoreView, service: Service, id: string): boolean {
  return heldSpecsOf(view, service).some((task) => usesFile({ ...service.spec, task }, id));
}

function usesFile(spec: ServiceSpec, id: string): boolean {
  return serviceFilesOf(spec).some((file) => file.id === id);
}
