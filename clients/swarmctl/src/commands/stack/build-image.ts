import path from 'node:path';
import type { StackBuild } from '@skep/compose';
import { type Environment, present } from '@skep/compose/values';
import type { EngineClient } from '../../client/node-engine.ts';
import { readRegistryConfig } from '../../registry/docker-config.ts';
import { packContext } from './build-context.ts';
import { followBuild } from './build-output.ts';
import { openBuildSession } from './build-session.ts';

/** Only the classic builder can join any other network. */
const BUILDKIT_NETWORKS = ['default', 'host', 'none'];

export interface BuildOptions {
  /** The names that the image gets. */
  readonly names: readonly string[];
  readonly environment: Environment;
  readonly print: (line: string) => void;
}

/** Builds one image in the cluster, with BuildKit if possible. Returns its ID. */
export async function buildImage(api: EngineClient, build: StackBuild, options: BuildOptions): Promise<string> {
  const { names, environment, print } = options;
  if (build.platforms.length > 1) throw new Error('only one platform can be built. List one under "platforms".');
  const isLocal = path.isAbsolute(build.context);
  if (!isLocal && build.dockerfileInline !== undefined) throw new Error('"dockerfile_inline" needs a local context.');
  const local = isLocal ? await packContext(build) : undefined;
  const query = toQuery(build, local?.dockerfile);
  for (const name of names) query.append('t', name);
  const wantsBuildKit =
    environment['DOCKER_BUILDKIT'] !== '0' && BUILDKIT_NETWORKS.includes(build.network ?? 'default');
  const session = wantsBuildKit ? await openBuildSession(api, environment) : undefined;
  try {
    const headers: Record<string, string> = {};
    if (session === undefined) {
      // The classic builder cannot ask, so it gets the credentials of the registries that the build may name.
      const text = [local?.dockerfileText, ...Object.values(build.args)].join('\n');
      const isNamed = (registry: string): boolean => !isLocal || registry === 'docker.io' || text.includes(registry);
      headers['x-registry-config'] = await readRegistryConfig(isNamed, environment);
    } else {
      query.set('version', '2');
      query.set('session', session.id);
    }
    const request = { method: 'POST', path: `/build?${query.toString()}`, headers };
    return await followBuild(await api.open({ ...request, ...present('archive', local?.archive) }), print);
  } finally {
    session?.close();
  }
}

/** `packedDockerfile` is the Dockerfile's path in the archive, and undefined for a remote context. */
function toQuery(build: StackBuild, packedDockerfile: string | undefined): URLSearchParams {
  const query = new URLSearchParams({
    forcerm: '1',
    buildargs: JSON.stringify(build.args),
    labels: JSON.stringify(build.labels),
    cachefrom: JSON.stringify(build.cacheFrom),
    nocache: String(build.noCache),
    pull: String(build.pull),
    ...present('remote', packedDockerfile === undefined ? build.context : undefined),
    ...present('dockerfile', packedDockerfile ?? build.dockerfile),
    ...present('target', build.target),
    ...present('networkmode', build.network),
    ...present('shmsize', build.shmSizeBytes?.toString()),
    ...present('platform', build.platforms[0]),
  });
  for (const host of build.extraHosts) query.append('extrahosts', host);
  return query;
}
