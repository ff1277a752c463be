// swarmctl stores changed content of a stack's secret or config as a new version, NAME.v2 and so on. "docker stack
// deploy" knows only NAME: it sends the content there, and then gives NAME to the services. So the first step notes on
// NAME which version holds that content, and the second gives the services that version.
import type { ConfigSpec, ServiceSpec } from '@skep/contracts';
import type { FileObject } from '@skep/deploy/control';
import type { FileVersions } from '@skep/docker-api';
import { containerFilesOf, type FileKind, STACK_LABEL, VERSION_OF_LABEL } from '@skep/objects';
import { allPages } from '../../engine-operations/lists.ts';
import type { DockerCall } from '../docker-call.ts';
import { hasCode } from './errors.ts';

/** The ID of the version. Every deploy that uses NAME replaces its labels, and so sets or removes this one. */
const STANDS_FOR_LABEL = 'com.skep.stands-for';

/** The spec with the label, if a later version holds its content. Like swarmctl, it prefers the newest. */
export async function withVersionLabel(
  call: DockerCall,
  kind: FileKind,
  spec: ConfigSpec,
): Promise<ConfigSpec | undefined> {
  const { name, labels } = spec.annotations;
  if (spec.data === '' || labels[STACK_LABEL] === undefined) return undefined;
  const versions = (await listFiles(call, kind)).filter(
    (file) => isVersionOf(file, name, labels[STACK_LABEL]) && file.spec.templateDriver === spec.templateDriver,
  );
  for (const version of versions.sort((a, b) => b.meta.createdAtMs - a.meta.createdAtMs)) {
    if (!(await holds(call, kind, version, spec.data))) continue;
    return { ...spec, annotations: { name, labels: { ...labels, [STANDS_FOR_LABEL]: version.id } } };
  }
  return undefined;
}

/** The spec for an update. If a later version holds its content, the update changes only labels. */
export async function asFileUpdate(call: DockerCall, kind: FileKind, spec: ConfigSpec): Promise<ConfigSpec> {
  const labelled = await withVersionLabel(call, kind, spec);
  return labelled === undefined ? spec : { annotations: labelled.annotations, data: '' };
}

/** The versions that the secrets and configs of a service's own stack stand for. */
export async function versionsFor(call: DockerCall, { annotations, task }: ServiceSpec): Promise<FileVersions> {
  const stack = annotations.labels[STACK_LABEL];
  const versions = new Map<string, FileObject>();
  const used = stack === undefined ? [] : containerFilesOf(task.container);
  for (const [kind, references] of Map.groupBy(used, (file) => file.kind)) {
    const files = new Map((await listFiles(call, kind)).map((file) => [file.id, file]));
    for (const { id } of references) {
      const { name = '', labels = {} } = files.get(id)?.spec.annotations ?? {};
      const version = files.get(labels[STANDS_FOR_LABEL] ?? '');
      if (version !== undefined && isVersionOf(version, name, stack)) versions.set(id, version);
    }
  }
  return versions;
}

function isVersionOf({ spec }: FileObject, name: string, stack: string | undefined): boolean {
  const { labels } = spec.annotations;
  return labels[STACK_LABEL] === stack && labels[VERSION_OF_LABEL]?.toLowerCase() === name.toLowerCase();
}

async function listFiles({ api: { Control }, context }: DockerCall, kind: FileKind): Promise<FileObject[]> {
  return kind === 'secret'
    ? (await allPages((page) => Control.listSecrets(page, context))).flatMap(({ secrets }) => secrets)
    : (await allPages((page) => Control.listConfigs(page, context))).flatMap(({ configs }) => configs);
}

/** An update with the stored labels writes nothing, and is refused if the data differs. */
async function holds(call: DockerCall, kind: FileKind, { id, meta, spec }: FileObject, data: string): Promise<boolean> {
  const { Control } = call.api;
  const request = { versionIndex: meta.versionIndex, spec: { ...spec, data } };
  try {
    await (kind === 'secret'
      ? Control.updateSecret({ ...request, secretId: id }, call.context)
      : Control.updateConfig({ ...request, configId: id }, call.context));
    return true;
  } catch (error) {
    if (hasCode(error, 'failed-precondition') || hasCode(error, 'not-found')) return false;
    throw error;
  }
}
