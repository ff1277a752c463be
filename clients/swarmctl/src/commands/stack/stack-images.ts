import type { StackBuild } from '@skep/compose';
import { findIgnoredPlatforms, type Problem } from '@skep/deploy';
import { mapInBatches } from '@skep/deploy/control';
import { describeSharedName, isForeignName } from '@skep/objects';
import { settingsNameOf } from '../../build/build-settings.ts';
import { CliError } from '../../cli/cli-error.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { printedWarnings, warn } from '../../cli/warning.ts';
import type { Connection } from '../../client/connection.ts';
import { RemoteEngine } from '../../client/node-engine.ts';
import { type ImageRecords, isBuildOf, pinnedName, stackRecordsOf } from './image-records.ts';
import type { StackInput } from './stack-input.ts';

export interface BuiltImages {
  /** By service name. A service that is not listed gets its image from a registry. */
  readonly images: ReadonlyMap<string, string>;
  readonly problems: readonly Problem[];
}

/** Builds every image, even after one has failed. For a plan the images get no names, so no later deploy finds them. */
export async function buildImages(
  connection: Connection,
  { stack, builds, defined, envFiles, folders }: StackInput,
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
      const settingsName = settingsNameOf(build, stack, folders.project);
      const names = isPlan ? [] : [build.image, ...build.tags, settingsName];
      const resolved = withServiceImages(
        ignoredPlatforms.has(build.service) ? { ...build, platforms: [] } : build,
        built,
      );
      if (build.pull && !resolved.pull)
        warnOnce("build.pull is ignored, because no registry has a service's build. Remove it.");
      const image = await builder.buildOrKeep(resolved, settingsName, {
        names,
        builds,
        envFiles,
        environment: terminal.environment,
        print,
        warn: warnOnce,
      });
      const pinned = pinnedName(build.image, image.imageId);
      // Even a plan tags an image that another build needs, since builds refer by name. No deploy finds it by this tag.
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
  input: StackInput,
  terminal: Terminal,
): Promise<BuiltImages> {
  const { stack, builds, folders } = input;
  const images = new Map<string, string>();
  const problems = await mapInBatches(builds, async (build): Promise<readonly Problem[]> => {
    const named = await stackRecordsOf(connection, stack, build.image);
    const { latest, imageId, pinned } = named;
    const isForeign = isForeignName(latest, stack);
    if (pinned !== undefined) {
      if (imageId !== latest?.imageId)
        warn(terminal, `service ${build.service}: ${describeSharedName(build.image, build.service)}`);
      const chosen = await chooseBuild(connection, input, build, named);
      // A plan shows the build that is yet to be made as a change of image.
      images.set(
        build.service,
        chosen ? pinnedName(build.image, chosen) : settingsNameOf(build, stack, folders.project),
      );
      const problem = `the image ${build.image} has not been built with the service's present "build" settings`;
      return chosen ? [] : [{ kind: 'refused', message: `service ${build.service}: ${problem}. Deploy with --build.` }];
    }
    const defaultName = `${stack}-${build.service.slice(stack.length + 1)}`;
    if (build.image.toLowerCase() !== defaultName.toLowerCase()) return [];
    // The default image name must not be pulled: a registry's image of that name would be somebody else's.
    images.set(build.service, build.image);
    if (imageId !== '' || (!isForeign && (await isOnAnyNode(connection, build.image)))) return [];
    const problem = `the image ${build.image} has not been built${isForeign ? ' by this stack' : ''}`;
    return [{ kind: 'refused', message: `service ${build.service}: ${problem}. Deploy with --build, or set "image".` }];
  });
  return { images, problems: problems.flat() };
}

/**
 * The ID of the stack's last build with these settings, if any. The image that has the build's name is used instead if
 * it came from elsewhere, as by "docker tag" or from another stack, and no different build in the file has that name.
 */
async function chooseBuild(
  connection: Connection,
  { stack, builds, folders }: StackInput,
  build: StackBuild,
  named: ImageRecords,
): Promise<string | undefined> {
  const nameOf = (one: StackBuild): string => settingsNameOf(one, stack, folders.project);
  const own = (await stackRecordsOf(connection, stack, nameOf(build))).pinned?.imageId;
  const isSetByHand = !named.latest?.owners?.stacks.length;
  if (own !== undefined && !isSetByHand) return own;
  const isShared = builds.some((other) => other.image === build.image && nameOf(other) !== nameOf(build));
  return isShared || (await isBuildOf(connection, stack, named.imageId)) ? own : named.imageId;
}

async function isOnAnyNode(connection: Connection, image: string): Promise<boolean> {
  const path = `/images/${encodeURI(image)}/json`;
  return (await RemoteEngine.ofCluster(connection).probe({ method: 'GET', path })).statusCode !== 404;
}
