import type { Environment } from '@skep/compose/values';
import type { RegistryCredentials, ResolveImageResponse, ServiceSpec } from '@skep/contracts';
import { pinImage } from '@skep/deploy/control';
import { parseImageReference, registryOf, withImageId } from '@skep/objects';
import type { Command } from 'commander';
import { failedWith } from '../cli/cli-error.ts';
import type { Connection } from '../client/connection.ts';
import { READ } from '../client/listing.ts';
import { printLine, type Terminal } from '../cli/terminal.ts';
import { readRegistryAuth } from './docker-config.ts';

/** A registry that is slower than this is one that does not answer: the service is made all the same. */
const RESOLVE_DEADLINE_MS = 10_000;

export interface ImageFlags {
  readonly withRegistryAuth?: boolean;
  /** Commander's name for --no-resolve-image. */
  readonly resolveImage?: boolean;
}

/** Adds the flags that control registry access. */
export function addImageFlags(command: Command): void {
  command.option('--with-registry-auth', 'Send registry credentials from "docker login" to the nodes');
  command.option('--no-resolve-image', 'Do not query the registry to resolve the image digest');
}

/** The credentials that nodes pull with; undefined without --with-registry-auth. */
export async function readImageCredentials(
  image: string,
  flags: ImageFlags,
  terminal: Terminal,
): Promise<RegistryCredentials | undefined> {
  if (flags.withRegistryAuth !== true) return undefined;
  const registry = registryOf(image);
  const registryAuth = await readRegistryAuth(registry, terminal.environment);
  if (registryAuth !== undefined) return { registryAuth, registry };
  printLine(terminal.err, `No credentials were found for ${registry}, so nodes will pull ${image} anonymously.`);
  return undefined;
}

/** Where a tag can be asked for. */
interface Resolvers {
  readonly terminal: Terminal;
  readonly connection: Pick<Connection, 'images'>;
}

/**
 * Pins the spec's image to the tag's current digest and platforms, so that every node runs the same image. The local
 * engine queries the registry, or else the cluster does. On failure it warns and leaves the spec as it is, or keeps the
 * `before` image if that has the same name.
 */
export async function resolveSpecImage(
  spec: ServiceSpec,
  flags: ImageFlags,
  resolvers: Resolvers,
  before?: ServiceSpec,
): Promise<ServiceSpec> {
  const { image } = spec.task.container;
  const reference = parseImageReference(image);
  if (reference === undefined || reference.digest !== '') return spec;
  const named = reference.tag === '' ? `${image}:latest` : image;
  const poolId = await findPoolImage(named, resolvers);
  // The leader pins these. Unlike a deploy, an image that the user names is taken even if it was rolled back.
  if (poolId !== undefined) return withImageId(spec, before === undefined ? poolId : '');
  const resolved = flags.resolveImage === false ? spec : await resolveInRegistry(spec, named, flags, resolvers, before);
  const stored = (before ?? spec).task.container;
  const isMoved = stored.image.startsWith(`${named}@`) && stored.image !== resolved.task.container.image;
  return isMoved || stored.imageId !== undefined ? withImageId(resolved, '') : resolved;
}

async function resolveInRegistry(
  spec: ServiceSpec,
  named: string,
  flags: ImageFlags,
  resolvers: Resolvers,
  before: ServiceSpec | undefined,
): Promise<ServiceSpec> {
  const { terminal } = resolvers;
  const { image } = spec.task.container;
  const reasons: string[] = [];
  const noted = (error: unknown): undefined => void reasons.push(reasonOf(error));
  const found =
    (await askEngine(named, terminal.environment).catch(noted)) ??
    (await askCluster({ image: named, serviceName: spec.annotations.name }, flags, resolvers).catch(noted));
  const kept = pinImage(spec, named, found, before);
  if (found !== undefined) return kept;
  const effect =
    kept === spec ? 'A node that already has this tag will not pull it again.' : 'The service keeps its digest.';
  if (reasons.length > 0) printLine(terminal.err, `Cannot pin ${image} to a digest: ${reasons.join('; ')}. ${effect}`);
  return kept;
}

/** The ID of an image that was built or loaded in the cluster. What a registry has under its name is another image. */
async function findPoolImage(name: string, { connection }: Resolvers): Promise<string | undefined> {
  try {
    const { names } = await connection.images.listImageNames({ names: [name] }, READ);
    return names.find(({ imageId, inRegistry }) => imageId !== '' && !inRegistry)?.imageId;
  } catch (error) {
    if (failedWith(error, 'unimplemented')) return undefined;
    throw error;
  }
}

function reasonOf(error: unknown): string {
  if (failedWith(error, 'unimplemented')) return 'the managers are too old to query a registry, so upgrade them';
  return (error as Error).message.replace(/\.$/, '');
}

/** The user's credentials leave this machine only with --with-registry-auth. */
async function askCluster(
  wanted: { readonly image: string; readonly serviceName: string },
  flags: ImageFlags,
  { terminal, connection }: Resolvers,
): Promise<ResolveImageResponse | undefined> {
  const registry = registryOf(wanted.image);
  const registryAuth =
    flags.withRegistryAuth === true ? await readRegistryAuth(registry, terminal.environment) : undefined;
  const credentials = registryAuth === undefined ? {} : { credentials: { registry, registryAuth } };
  const found = await connection.images.resolveImage({ ...wanted, ...credentials }, READ);
  return found.digest === '' ? undefined : found;
}

/** Undefined when there is no engine to ask. */
async function askEngine(image: string, environment: Environment): Promise<ResolveImageResponse | undefined> {
  const socketPath = (environment['DOCKER_HOST'] ?? 'unix:///var/run/docker.sock').replace(/^unix:\/\//, '');
  if (!socketPath.startsWith('/')) return undefined;
  const { existsSync } = await import('node:fs');
  if (!existsSync(socketPath)) return undefined;
  const registryAuth = (await readRegistryAuth(registryOf(image), environment)) ?? '';
  const { resolveImage } = await import('@skep/adapter-docker');
  const signal = AbortSignal.timeout(RESOLVE_DEADLINE_MS);
  const found = await resolveImage({ socketPath, image, registryAuth, signal });
  return found.digest === '' ? undefined : found;
}
