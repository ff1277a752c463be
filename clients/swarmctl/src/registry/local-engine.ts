import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { Environment } from '@skep/compose/values';
import { dockerConfigDirectory } from './docker-config.ts';

const DEFAULT_ENGINE = 'unix:///var/run/docker.sock';
/** The name of the socket on which a manager serves the Docker API. */
const CLUSTER_SOCKET = '/docker-api.sock';

export interface LocalEngine {
  readonly address: string;
  /** Why this is the default engine, and not that of the current context. */
  readonly contextProblem?: string;
}

interface ContextJson {
  readonly Endpoints?: { readonly docker?: { readonly Host?: unknown } };
}

/**
 * The engine that the docker CLI would use: DOCKER_HOST, else the context in DOCKER_CONTEXT, else the one from "docker
 * context use". Many users make the cluster their context, so one that is not a local engine gives the default engine.
 */
export async function findLocalEngine(environment: Environment): Promise<LocalEngine> {
  if (environment['DOCKER_HOST']) return { address: environment['DOCKER_HOST'] };
  const directory = dockerConfigDirectory(environment);
  const name =
    environment['DOCKER_CONTEXT'] ||
    (await readJson<{ readonly currentContext?: unknown }>(`${directory}/config.json`))?.currentContext;
  if (typeof name !== 'string' || name === '' || name === 'default') return { address: DEFAULT_ENGINE };
  const path = `${directory}/contexts/meta/${createHash('sha256').update(name).digest('hex')}/meta.json`;
  const address = (await readJson<ContextJson>(path))?.Endpoints?.docker?.Host;
  const passOver = (reason: string): LocalEngine => ({
    address: DEFAULT_ENGINE,
    contextProblem: `Docker's context "${name}" ${reason}`,
  });
  if (typeof address !== 'string') return passOver(`cannot be read from ${path}`);
  if (address.endsWith(CLUSTER_SOCKET))
    return passOver('is a cluster, which needs no push for the images that it builds');
  return socketPathOf(address) === undefined ? passOver(`is at ${address}, which is no local socket`) : { address };
}

/** Undefined for any address but unix:///path. */
export function socketPathOf(address: string): string | undefined {
  return address.startsWith('unix:///') ? address.slice('unix://'.length) : undefined;
}

/** Undefined for a file that is missing or damaged. */
function readJson<T>(path: string): Promise<T | undefined> {
  return readFile(path, 'utf8')
    .then((text) => JSON.parse(text) as T)
    .catch(() => undefined);
}
