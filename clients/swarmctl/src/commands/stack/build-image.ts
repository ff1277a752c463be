import path from 'node:path';
import type { StackBuild } from '@skep/compose';
import { type Environment, present } from '@skep/compose/values';
import type { RemoteEngine } from '../../client/node-engine.ts';
import { readRegistryConfig } from '../../registry/docker-config.ts';
import { listContext, packContext } from './build-context.ts';
import { SERVED_DOCKERFILE } from './build-files.ts';
import { followBuild } from './build-output.ts';
import { openBuildSession } from './build-session.ts';

/** Only the classic builder can join any other network. */
const BUILDKIT_NETWORKS = ['default', 'host', 'none'];
/** BuildKit's errors have no codes. On Engine 20.10 it fails on a private registry that the engine trusts. */
const PLAIN_HTTP_REGISTRY = 'server gave HTTP response to HTTPS client';

export interface BuildOptions {
  /** The names that the image gets. */
  readonly names: readonly string[];
  readonly environment: Environment;
  readonly print: (line: string) => void;
}

/** Builds one image in the cluster, with BuildKit if possible. Returns its ID. */
export async function buildImage(api: RemoteEngine, build: StackBuild, options: BuildOptions): Promise<string> {
  if (build.platforms.length > 1) throw new Error('only one platform can be built. List one under "platforms".');
  const isLocal = path.isAbsolute(build.context);
  if (!isLocal && build.dockerfileInline !== undefined) throw new Error('"dockerfile_inline" needs a local context.');
  const { environment } = options;
  const suitsBuildKit =
    environment['DOCKER_BUILDKIT'] !== '0' && BUILDKIT_NETWORKS.includes(build.network ?? 'default');
  const listing = suitsBuildKit && isLocal ? await listContext(build) : undefined;
  const session = suitsBuildKit ? await openBuildSession(api, listing, environment) : undefined;
  if (session === undefined) return buildClassically(api, build, options);
  try {
    const source = isLocal ? { remote: 'client-session', dockerfile: SERVED_DOCKERFILE } : remoteSourceOf(build);
    const route = toRoute(build, options.names, { ...source, version: '2', session: session.id });
    return await followBuild(await api.open({ method: 'POST', path: route }), options.print);
  } catch (error) {
    if (!(error as Error).message.includes(PLAIN_HTTP_REGISTRY)) throw error;
  } finally {
    session.close();
  }
  options.print('BuildKit cannot use a registry without TLS on this engine. Trying the classic builder.');
  return buildClassically(api, build, options);
}

async function buildClassically(api: RemoteEngine, build: StackBuild, options: BuildOptions): Promise<string> {
  const local = path.isAbsolute(build.context) ? await packContext(build) : undefined;
  // This builder cannot ask for credentials, so it gets those of the registries that the build may name.
  const text = [local?.dockerfileText, ...Object.values(build.args)].join('\n');
  const isNamed = (registry: string): boolean => !local || registry === 'docker.io' || text.includes(registry);
  const response = await api.open({
    method: 'POST',
    path: toRoute(build, options.names, local ? { dockerfile: local.dockerfile } : remoteSourceOf(build)),
    headers: { 'x-registry-config': await readRegistryConfig(isNamed, options.environment) },
    ...present('archive', local?.archive),
  });
  return followBuild(response, options.print);
}

function remoteSourceOf({ context, dockerfile }: StackBuild): Record<string, string> {
  return { remote: context, ...present('dockerfile', dockerfile) };
}

function toRoute(build: StackBuild, names: readonly string[], source: Record<string, string>): string {
  const query = new URLSearchParams({
    ...source,
    forcerm: '1',
    buildargs: JSON.stringify(build.args),
    labels: JSON.stringify(build.labels),
    cachefrom: JSON.stringify(build.cacheFrom),
    nocache: String(build.noCache),
    pull: String(build.pull),
    ...present('target', build.target),
    ...present('networkmode', build.network),
    ...present('shmsize', build.shmSizeBytes?.toString()),
    ...present('platform', build.platforms[0]),
  });
  for (const name of names) query.append('t', name);
  for (const host of build.extraHosts) query.append('extrahosts', host);
  return `/build?${query.toString()}`;
}
