import type { Environment } from '@skep/compose/values';
import type { RegistryCredentials, ResolveImageResponse, Service, ServiceSpec } from '@skep/contracts';
import { pinImage, RegistryLookups } from '@skep/deploy/control';
import { registryOf, stackOfSpec } from '@skep/objects';
import type { Command } from 'commander';
import type { Connection } from '../client/connection.ts';
import { READ } from '../client/listing.ts';
import { printLine, type Terminal } from '../cli/terminal.ts';
import { warn } from '../cli/warning.ts';
import { readRegistryAuth } from './docker-config.ts';

/** A slower registry counts as not answering, and the service is written without a digest from it. */
const RESOLVE_DEADLINE_MS = 10_000;

export interface ImageFlags {
  readonly withRegistryAuth?: boolean;
  /** Commander's name for --no-resolve-image. */
  readonly resolveImage?: boolean;
  /** Not a flag: the command only plans. */
  readonly isPlan?: boolean;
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
  const credentials = await credentialsToSend(image, flags, terminal);
  if (credentials !== undefined || flags.withRegistryAuth !== true) return credentials;
  printLine(
    terminal.err,
    `No credentials were found for ${registryOf(image)}, so nodes will pull ${image} anonymously. ` +
      'If it is private, run "docker login".',
  );
  return undefined;
}

/** The user's credentials leave this machine only with --with-registry-auth. */
async function credentialsToSend(
  image: string,
  flags: ImageFlags,
  { environment }: Terminal,
): Promise<RegistryCredentials | undefined> {
  const registry = registryOf(image);
  const registryAuth = flags.withRegistryAuth === true ? await readRegistryAuth(registry, environment) : undefined;
  return registryAuth === undefined ? undefined : { registryAuth, registry };
}

/** What is needed to resolve a tag. */
interface Resolvers {
  readonly terminal: Terminal;
  readonly connection: Pick<Connection, 'images'>;
  /** Shared by the services of a deploy. */
  readonly lookups?: RegistryLookups;
}

/** What a deploy knows beyond the spec. */
interface Deployed {
  readonly before?: Service | undefined;
  readonly keepsDigest?: boolean | undefined;
}

/** Pins the spec's image, as `pinImage` says. The local engine queries the registry, or else the cluster does. */
export function resolveSpecImage(
  spec: ServiceSpec,
  flags: ImageFlags,
  resolvers: Resolvers,
  { before, keepsDigest }: Deployed = {},
): Promise<ServiceSpec> {
  const { terminal, connection, lookups = new RegistryLookups() } = resolvers;
  const images = lookups.clientFor(connection.images, spec, before);
  const { image } = spec.task.container;
  const findTag = async (tagged: string, isQuiet = false): Promise<ResolveImageResponse | undefined> => {
    if (flags.resolveImage === false) return undefined;
    const reasons: string[] = [];
    const noted = (error: unknown): undefined => void reasons.push(reasonOf(error));
    const found =
      (await lookups.once(tagged, () => askEngine(tagged, terminal.environment)).catch(noted)) ??
      (await askCluster({ image: tagged, serviceName: spec.annotations.name }, flags, terminal, images).catch(noted));
    if (found !== undefined || reasons.length === 0 || isQuiet) return found;
    const effect = before?.spec.task.container.image.startsWith(`${tagged}@`)
      ? 'The service keeps its digest.'
      : 'A node that already has this tag will not pull it again.';
    const remedy = 'For a private image, pass --with-registry-auth. To skip the lookup, pass --no-resolve-image.';
    printLine(terminal.err, `Cannot pin ${image} to a digest: ${reasons.join('; ')}. ${effect} ${remedy}`);
    return undefined;
  };
  return pinImage(spec, before, {
    images,
    findTag,
    keepsDigest,
    isPlan: flags.isPlan,
    readCredentials: () => credentialsToSend(image, flags, terminal),
    remedy: `${stackOfSpec(spec) ? 'set "pull_policy: missing" for it, or ' : ''}pass --no-resolve-image`,
    warn: (message) => warn(terminal, message),
  });
}

function reasonOf(error: unknown): string {
  return (error as Error).message.replace(/\.$/, '');
}

async function askCluster(
  wanted: { readonly image: string; readonly serviceName: string },
  flags: ImageFlags,
  terminal: Terminal,
  images: Pick<Connection['images'], 'resolveImage'>,
): Promise<ResolveImageResponse | undefined> {
  const credentials = await credentialsToSend(wanted.image, flags, terminal);
  const found = await images.resolveImage({ ...wanted, ...(credentials && { credentials }) }, READ);
  return found.digest === '' ? undefined : found;
}

/** Undefined when there is no engine to ask. */
async function askEngine(image: string, environment: Environment): Promise<ResolveImageResponse | undefined> {
  const { findLocalEngine, socketPathOf } = await import('./local-engine.ts');
  const socketPath = socketPathOf((await findLocalEngine(environment)).address);
  if (socketPath === undefined) return undefined;
  const { existsSync } = await import('node:fs');
  if (!existsSync(socketPath)) return undefined;
  const registryAuth = (await readRegistryAuth(registryOf(image), environment)) ?? '';
  const { resolveImage } = await import('@skep/adapter-docker');
  const signal = AbortSignal.timeout(RESOLVE_DEADLINE_MS);
  const found = await resolveImage({ socketPath, image, registryAuth, signal });
  return found.digest === '' ? undefined : found;
}
