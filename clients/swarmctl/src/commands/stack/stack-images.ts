import type { StackBuild } from '@skep/compose';
import type { ImageName } from '@skep/contracts';
import { findIgnoredPlatforms, type Problem } from '@skep/deploy';
import { mapInBatches } from '@skep/deploy/control';
import { buildTagOf, describeSharedName, imageNameFor, isForeignName } from '@skep/objects';
import { CliError, failedWith } from '../../cli/cli-error.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { printedWarnings, warn } from '../../cli/warning.ts';
import type { Connection } from '../../client/connection.ts';
import { READ } from '../../client/listing.ts';
import { RemoteEngine } from '../../client/node-engine.ts';
import type { StackInput } from './stack-input.ts';

export interface BuiltImages {
  /** By service name. A service that is not listed gets its image from a registry. */
  readonly images: ReadonlyMap<string, string>;
  readonly problems: readonly Problem[];
}

/** Builds every image, even after one has failed. For a plan the images get no names, so no later deploy finds them. */
export async function buildImages(
  connection: Connection,
  { stack, builds, defined, envFiles }: StackInput,
  terminal: Terminal,
  { isQuiet, isPlan }: { readonly isQuiet: boolean; readonly isPlan: boolean },
): Promise<BuiltImages> {
  const images = new Map<string, string>();
  const problems: Problem[] = [];
  if (builds.length === 0) return { images, problems };
  const api = RemoteEngine.ofCluster(connection).forStack(stack);
  const { buildImage } = await import('../../build/build-image.ts');
  const ignoredPlatforms = await findIgnoredPlatforms(connection.control, defined.services);
  const built = new Map<string, string>();
  const needed = new Set(builds.flatMap(servicesNeededBy));
  for (const build of builds) {
    const warnOnce = (text: string): void => {
      const warning = `service ${build.service}: ${text}`;
      if (!printedWarnings(terminal).includes(warning)) warn(terminal, warning);
    };
    const print = (line: string): void => void (isQuiet || printLine(terminal.err, `${build.service} | ${line}`));
    images.set(build.service, build.image);
    try {
      const names = isPlan ? [] : [build.image, ...build.tags];
      const resolved = withServiceImages(
        ignoredPlatforms.has(build.service) ? { ...build, platforms: [] } : build,
        built,
      );
      if (build.pull && !resolved.pull) warnOnce("build.pull is ignored, because no registry has a service's build.");
      const imageId = await buildImage(api, resolved, {
        names,
        builds,
        envFiles,
        environment: terminal.environment,
        print,
        warn: warnOnce,
      });
      const { repo, tag } = pinnedName(build.image, imageId);
      const path = `/images/${imageId}/tag?${new URLSearchParams({ repo, tag }).toString()}`;
      // A build can refer to another only by name. No deploy looks for this tag alone.
      if (!isPlan || needed.has(build.service)) {
        await api.json({ method: 'POST', path }).catch(async (error: unknown) => {
          // Another stack has built the same image, and its tag is protected.
          if ((await recordOf(connection, `${repo}:${tag}`))?.imageId !== imageId) throw error;
        });
      }
      built.set(build.service, `${repo}:${tag}`);
    } catch (error) {
      if (error instanceof CliError && error.code === 'unreachable') throw error;
      problems.push({
        kind: 'refused',
        message: `service ${build.service}: the build failed: ${(error as Error).message}`,
      });
    }
  }
  return { images: new Map([...images, ...built]), problems };
}

function servicesNeededBy({ additionalContexts }: StackBuild): readonly string[] {
  return additionalContexts.flatMap((context) => (context.kind === 'service' ? context.source : []));
}

/** Replaces each `service:NAME` with that service's image. Throws if its build has failed. */
function withServiceImages(build: StackBuild, built: ReadonlyMap<string, string>): StackBuild {
  const additionalContexts = build.additionalContexts.map((context) => {
    if (context.kind !== 'service') return context;
    const source = built.get(context.source);
    if (source === undefined) throw new Error(`it needs the image of ${context.source}. Correct that build first.`);
    return { ...context, kind: 'image', source } as const;
  });
  return { ...build, additionalContexts, pull: build.pull && servicesNeededBy(build).length === 0 };
}

/** The stack's earlier builds, so that a deploy without --build restarts nothing. Missing ones are problems. */
export async function findBuiltImages(
  connection: Connection,
  { stack, builds }: StackInput,
  terminal: Terminal,
): Promise<BuiltImages> {
  const images = new Map<string, string>();
  const problems = await mapInBatches(builds, async (build): Promise<readonly Problem[]> => {
    const latest = await recordOf(connection, build.image);
    const isForeign = isForeignName(latest, stack);
    const imageId = isForeign ? '' : (imageNameFor(latest, stack)?.imageId ?? '');
    const { repo, tag } = pinnedName(build.image, imageId);
    if (imageId !== '' && (await recordOf(connection, `${repo}:${tag}`))?.imageId === imageId) {
      if (imageId !== latest?.imageId)
        warn(terminal, `service ${build.service}: ${describeSharedName(build.image, build.service)}`);
      images.set(build.service, `${repo}:${tag}`);
      return [];
    }
    const defaultName = `${stack}-${build.service.slice(stack.length + 1)}`;
    if (build.image.toLowerCase() !== defaultName.toLowerCase()) return [];
    // A registry's image of this name would be somebody else's.
    images.set(build.service, build.image);
    if (imageId !== '' || (!isForeign && (await isOnAnyNode(connection, build.image)))) return [];
    const problem = `the image ${build.image} has not been built${isForeign ? ' by this stack' : ''}`;
    return [{ kind: 'refused', message: `service ${build.service}: ${problem}. Deploy with --build, or set "image".` }];
  });
  return { images, problems: problems.flat() };
}

async function isOnAnyNode(connection: Connection, image: string): Promise<boolean> {
  const path = `/images/${encodeURI(image)}/json`;
  return (await RemoteEngine.ofCluster(connection).probe({ method: 'GET', path })).statusCode !== 404;
}

/** The tag contains the image's ID, so a new image rolls a service and a rollback restores the old one. */
function pinnedName(image: string, imageId: string): { readonly repo: string; readonly tag: string } {
  return { repo: image.replace(/:[^/]*$/, ''), tag: buildTagOf(imageId) };
}

async function recordOf({ images }: Connection, name: string): Promise<ImageName | undefined> {
  try {
    return (await images.listImageNames({ names: [name] }, READ)).names[0];
  } catch (error) {
    if (failedWith(error, 'unimplemented') || failedWith(error, 'invalid-argument')) return undefined;
    throw error;
  }
}
