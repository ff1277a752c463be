import type { StackBuild } from '@skep/compose';
import { findIgnoredPlatforms, type Problem } from '@skep/deploy';
import { mapInBatches } from '@skep/deploy/control';
import { describeSharedName, isForeignName } from '@skep/objects';
import { CliError } from '../../cli/cli-error.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { printedWarnings, warn } from '../../cli/warning.ts';
import type { Connection } from '../../client/connection.ts';
import { RemoteEngine } from '../../client/node-engine.ts';
import { pinnedName, stackRecordsOf } from './image-records.ts';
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
  const { StackBuilder } = await import('./stack-builder.ts');
  const builder = new StackBuilder(connection, stack);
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
      const image = await builder.buildOrKeep(resolved, {
        names,
        builds,
        envFiles,
        environment: terminal.environment,
        print,
        warn: warnOnce,
      });
      const pinned = pinnedName(build.image, image.imageId);
      // A build can refer to another only by name. No deploy looks for this tag alone.
      if (!isPlan || needed.has(build.service)) await builder.pin(image, pinned);
      built.set(build.service, pinned);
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
    const { latest, imageId, pinned } = await stackRecordsOf(connection, stack, build.image);
    const isForeign = isForeignName(latest, stack);
    if (pinned !== undefined) {
      if (imageId !== latest?.imageId)
        warn(terminal, `service ${build.service}: ${describeSharedName(build.image, build.service)}`);
      images.set(build.service, pinnedName(build.image, imageId));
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
