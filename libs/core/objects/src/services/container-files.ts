import type { ContainerSpec, FileReference, RouteSecret, ServiceSpec } from '@skep/contracts';
import { routesOf, secretsOfRoute } from '../networks/routes.ts';

/** Where secrets are that name no place of their own, as in Docker Swarm. */
const SECRET_DIRECTORY = '/run/secrets';
/** Everybody in the container may read it. */
export const DEFAULT_FILE_MODE = 0o444;

export type FileKind = 'secret' | 'config';

/** A secret or config as its container sees it. */
export interface ContainerFile {
  readonly kind: FileKind;
  /** Of the secret or config. */
  readonly id: string;
  readonly name: string;
  /** Absolute path in the container. */
  readonly path: string;
  readonly uid: number;
  readonly gid: number;
  readonly mode: number;
}

/** The secrets, then the configs of a container, with defaults filled in. The spec must be valid. */
export function containerFilesOf({ files }: Pick<ContainerSpec, 'files'>): readonly ContainerFile[] {
  const resolve =
    (kind: FileKind) =>
    (reference: FileReference): ContainerFile => ({
      kind,
      id: reference.source,
      name: fileName(reference),
      path: containerPath(kind, reference),
      uid: reference.uid,
      gid: reference.gid,
      mode: reference.mode ?? DEFAULT_FILE_MODE,
    });
  return [...(files?.secrets ?? []).map(resolve('secret')), ...(files?.configs ?? []).map(resolve('config'))];
}

/** Where in the container the file is to be. */
export function containerPath(kind: FileKind, reference: FileReference): string {
  const target = reference.target === '' ? fileName(reference) : reference.target;
  if (target.startsWith('/')) return target.replace(/\/+/g, '/');
  return `${kind === 'secret' ? SECRET_DIRECTORY : ''}/${target.replace(/\/+/g, '/')}`;
}

/** Until the managers have filled the name in, it is whatever the user calls the secret or config. */
function fileName({ name, source }: FileReference): string {
  return name === '' ? source : name;
}

/** The secrets and configs that a service needs: those of its containers, and those of its routes. */
export function serviceFilesOf(spec: ServiceSpec): readonly Pick<ContainerFile, 'kind' | 'id' | 'name'>[] {
  const { secrets = [], configs = [] } = spec.task.container.files ?? {};
  const named =
    (kind: FileKind) =>
    ({ source, name }: RouteSecret): Pick<ContainerFile, 'kind' | 'id' | 'name'> => ({ kind, id: source, name });
  return [
    ...[...secrets, ...routesOf(spec).flatMap(secretsOfRoute)].map(named('secret')),
    ...configs.map(named('config')),
  ];
}
