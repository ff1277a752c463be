import { nameSome } from '@skep/base';
import {
  deepEqual,
  EMPTY_META,
  type FileKind,
  findTemplateProblem,
  clusterUsesOf,
  TEMPLATE_EXPECTED,
  usesSecret,
  validateFileAnnotations,
} from '@skep/objects';
import { RpcError } from '@skep/ports';
import { removalOf, type StoredObjects, type StoreView, updateOf } from '@skep/store';
import { servicesReturningToFile, servicesWithFile } from './container-files.ts';
import { refuseProblems, versionMismatch } from '../base/errors.ts';
import { objectIn, type WritePlan } from '../base/store-access.ts';

/** The most services that an error names. */
const SERVICES_NAMED_MAX = 5;

/** A secret or a config: they differ in who may see them, not in what can be done with them. */
type File<K extends FileKind> = StoredObjects[K];

/** Refuses a template with an unknown placeholder. The error never quotes a secret's content. */
export function refuseUnknownPlaceholders(kind: FileKind, { data, templateDriver }: File<FileKind>['spec']): void {
  if (templateDriver === undefined) return;
  const problem = findTemplateProblem(Buffer.from(data, 'base64').toString(), 'file');
  if (problem === undefined) return;
  const given = kind === 'secret' ? 'a placeholder' : `"${problem}"`;
  throw new RpcError('invalid-argument', `data: ${given} is not valid in a template. Expected ${TEMPLATE_EXPECTED}.`);
}

/** Plans the creation of a secret or config. The spec must already be validated. */
export function planFileCreate<K extends FileKind>(
  view: StoreView,
  file: { readonly kind: K; readonly id: string; readonly spec: File<K>['spec'] },
): WritePlan<File<K>> {
  const { kind, id, spec } = file;
  const { name } = spec.annotations;
  const holder = view.byName(kind, name);
  if (holder !== undefined) {
    throw new RpcError(
      'already-exists',
      `The name "${name}" is already used by ${kind} ${holder.id}. Choose another name.`,
    );
  }
  const object = { id, meta: EMPTY_META, spec };
  return {
    kind: 'change',
    change: { preconditions: [], actions: [{ action: 'create', kind, object }] },
    result: (commit) => objectIn(commit, kind, id),
  };
}

/** Plans a change of labels. Refuses any other change, because the other fields are immutable. */
export function planFileUpdate<K extends FileKind>(
  view: StoreView,
  request: {
    readonly kind: K;
    readonly id: string;
    readonly versionIndex: number;
    readonly spec: File<K>['spec'];
  },
): WritePlan<File<K>> {
  const { kind, id, versionIndex, spec } = request;
  const before: File<K> | undefined = view.get(kind, id);
  if (before === undefined) throw new RpcError('not-found', `There is no ${kind} with the ID "${id}".`);
  const found = before.meta.versionIndex;
  if (found !== versionIndex) throw versionMismatch({ objectKind: kind, id, wanted: versionIndex, found });
  refuseProblems(validateFileAnnotations(spec.annotations));
  const { name, labels } = before.spec.annotations;
  const changed = changedForLife(before.spec, spec);
  if (changed !== undefined) {
    throw new RpcError(
      'failed-precondition',
      `The ${changed} of ${kind} "${name}" cannot be changed; only labels can. ` +
        `Create a new ${kind} and update the services to use it.`,
    );
  }
  if (deepEqual(spec.annotations.labels, labels)) return { kind: 'unchanged', result: before };
  const object = { ...before, spec: { ...before.spec, annotations: spec.annotations } };
  return {
    kind: 'change',
    change: updateOf(kind, object),
    result: (commit) => objectIn(commit, kind, id),
  };
}

/** The first immutable field that the new spec changes, if any. An omitted field counts as unchanged. */
function changedForLife(before: File<FileKind>['spec'], after: File<FileKind>['spec']): string | undefined {
  if (after.annotations.name !== before.annotations.name) return 'name';
  if (after.data !== '' && after.data !== before.data) return 'data';
  const isSame = after.templateDriver === undefined || after.templateDriver === before.templateDriver;
  return isSame ? undefined : 'template driver';
}

function nameServices(names: readonly string[]): string {
  return `${names.length === 1 ? 'service' : 'services'} ${nameSome(names, SERVICES_NAMED_MAX)}`;
}

/** Refused while services, volumes, the archive or backups use it. The store checks again when it is applied. */
export function planFileRemoval(view: StoreView, kind: FileKind, file: File<FileKind>): WritePlan<string> {
  const { id, meta, spec } = file;
  const name = `The ${kind} "${spec.annotations.name}"`;
  const [use] = clusterUsesOf(view.cluster(), id);
  if (use !== undefined) {
    throw new RpcError(
      'failed-precondition',
      `${name} is in use by ${use.user}. Replace it with "${use.command}" first.`,
    );
  }
  const users = servicesWithFile(view, id);
  if (users.length > 0) {
    throw new RpcError(
      'failed-precondition',
      `${name} is in use by ${nameServices(users)}. Remove it from them first.`,
    );
  }
  const updated = servicesReturningToFile(view, id);
  if (updated.length > 0) {
    throw new RpcError(
      'failed-precondition',
      `${name} is needed if the update of ${nameServices(updated)} is rolled back. ` +
        'Remove it after the update has finished.',
    );
  }
  const volume = view.list('volume').find(({ spec: wanted }) => usesSecret(wanted, id));
  if (volume !== undefined) {
    const { name: needing } = volume.spec.annotations;
    throw new RpcError('failed-precondition', `${name} is in use by volume ${needing}. Remove the volume first.`);
  }
  return {
    kind: 'change',
    change: removalOf(kind, { id, meta }),
    result: () => id,
  };
}
