import path from 'node:path';
import type { StackBuild } from '@skep/compose';
import { type Environment, present } from '@skep/compose/values';
import type { RemoteEngine } from '../client/node-engine.ts';
import { readRegistryConfig } from '../registry/docker-config.ts';
import { listContext, packContext } from './build-context.ts';
import { SERVED_DOCKERFILE } from './build-files.ts';
import { folderLookup } from './build-folders.ts';
import { maskerOf } from './build-masking.ts';
import { inlineContexts, refusalOf } from './build-named-contexts.ts';
import { followBuild } from './build-output.ts';
import { type Redaction, withoutSecrets } from './build-redaction.ts';
import { readBuildSecrets } from './build-secrets.ts';
import { openBuildSession, type SessionOffer } from './build-session.ts';
import { solveBuild } from './build-solve.ts';
import { openAgents } from './build-ssh.ts';

/** Only the classic builder can join any other network. */
const BUILDKIT_NETWORKS = ['default', 'host', 'none'];
/**
 * On Engine 20.10, BuildKit fails with this text on a registry without TLS, even if the engine allows that registry.
 * The text is matched because BuildKit's errors have no codes.
 */
const PLAIN_HTTP_REGISTRY = 'server gave HTTP response to HTTPS client';
const CLASSIC_LIMITS =
  'the classic builder has no secrets, SSH agents or additional folders. ' +
  'For BuildKit, unset DOCKER_BUILDKIT and set build.network to default, host or none.';

export interface BuildOptions extends Redaction {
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
  const secrets = await readBuildSecrets(build);
  const mask = maskerOf(secrets.values());
  const masked = { ...options, print: (line: string) => options.print(mask(line)) };
  const ended = new AbortController();
  try {
    const agents = await openAgents(build.ssh, options, ended.signal);
    const imageId = await tryBuildKit(api, build, { ...masked, secrets, agents });
    return imageId ?? (await buildClassically(api, build, masked));
  } catch (error) {
    if (error instanceof Error) error.message = mask(error.message);
    throw error;
  } finally {
    ended.abort();
  }
}

/** Undefined if the build needs the classic builder. */
async function tryBuildKit(
  api: RemoteEngine,
  build: StackBuild,
  options: BuildOptions & Pick<SessionOffer, 'secrets' | 'agents'>,
): Promise<string | undefined> {
  const { environment, names, print } = options;
  if (environment['DOCKER_BUILDKIT'] === '0' || !BUILDKIT_NETWORKS.includes(build.network ?? 'default'))
    return undefined;
  const listing = path.isAbsolute(build.context) ? await listContext(build) : undefined;
  const session = await openBuildSession(api, {
    ...options,
    listing,
    findFolder: folderLookup(build, listing, options),
  });
  if (session === undefined) return undefined;
  try {
    if (build.additionalContexts.length > 0) {
      const imageId = await solveBuild(api, build, { session: session.id, names, print });
      return imageId ?? (await tryBuildKit(api, await withContextsInlined(build, options), options));
    }
    const source = listing ? { remote: 'client-session', dockerfile: SERVED_DOCKERFILE } : remoteSourceOf(build);
    const route = toRoute(build, names, { ...source, version: '2', session: session.id });
    return await followBuild(await api.open({ method: 'POST', path: route }), print);
  } catch (error) {
    if (!(error as Error).message.includes(PLAIN_HTTP_REGISTRY)) throw error;
    print('BuildKit cannot use a registry without TLS on this engine. Trying the classic builder.');
    return undefined;
  } finally {
    session.close();
  }
}

async function withContextsInlined(build: StackBuild, { warn }: BuildOptions): Promise<StackBuild> {
  const [first] = build.additionalContexts;
  if (first === undefined) return build;
  if (!path.isAbsolute(build.context)) throw refusalOf(first);
  const { text, warnings } = inlineContexts(build, (await listContext(build)).text);
  for (const warning of warnings) warn(warning);
  return { ...build, dockerfileInline: text, additionalContexts: [] };
}

async function buildClassically(api: RemoteEngine, given: StackBuild, options: BuildOptions): Promise<string> {
  const hasFolders = given.additionalContexts.some(({ kind }) => kind !== 'image');
  if (given.secrets.length > 0 || given.ssh.length > 0 || hasFolders) options.warn(CLASSIC_LIMITS);
  const build = await withContextsInlined(given, options);
  const listing = path.isAbsolute(build.context) ? await listContext(build) : undefined;
  const local = listing && packContext(build, { ...listing, ...(await withoutSecrets(listing, options)) });
  // This builder cannot ask for credentials, so it gets those of the registries that the build may name.
  const text = [listing?.text, ...Object.values(build.args)].join('\n');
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
