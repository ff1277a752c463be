import type { StackBuild } from '@skep/compose';
import { findIgnoredPlatforms, type Problem } from '@skep/deploy';
import { buildTagOf } from '@skep/objects';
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
  { builds, defined, envFiles }: StackInput,
  terminal: Terminal,
  { isQuiet, isPlan }: { readonly isQuiet: boolean; readonly isPlan: boolean },
): Promise<BuiltImages> {
  const images = new Map<string, string>();
  const problems: Problem[] = [];
  if (builds.length === 0) return { images, problems };
  const api = RemoteEngine.ofCluster(connection);
  const { buildImage } = await import('./build-image.ts');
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
      if (!isPlan || needed.has(build.service)) await api.json({ method: 'POST', path });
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

/** The images of earlier builds, so that a deploy without --build restarts nothing. Missing ones are problems. */
export async function findBuiltImages(connection: Connection, { stack, builds }: StackInput): Promise<BuiltImages> {
  const images = new Map<string, string>();
  const unbuilt: StackBuild[] = [];
  for (const build of builds) {
    const imageId = await recordedId(connection, build.image);
    const { repo, tag } = pinnedName(build.image, imageId);
    const isDefaultName =
      build.image.toLowerCase() === `${stack}-${build.service.slice(stack.length + 1)}`.toLowerCase();
    if (imageId !== '' && (await recordedId(connection, `${repo}:${tag}`)) === imageId) {
      images.set(build.service, `${repo}:${tag}`);
    } else if (isDefaultName) {
      // A registry's image of this name would be somebody else's.
      images.set(build.service, build.image);
      if (imageId === '') unbuilt.push(build);
    }
  }
  const problems: Problem[] = [];
  if (unbuilt.length === 0) return { images, problems };
  const api = RemoteEngine.ofCluster(connection);
  for (const { service, image } of unbuilt) {
    const response = await api.probe({ method: 'GET', path: `/images/${encodeURI(image)}/json` });
    if (response.statusCode !== 404) continue;
    const message = `service ${service}: the image ${image} has not been built. Deploy with --build, or set "image".`;
    problems.push({ kind: 'refused', message });
  }
  return { images, problems };
}

/** The tag contains the image's ID, so a new image rolls a service and a rollback restores the old one. */
function pinnedName(image: string, imageId: string): { readonly repo: string; readonly tag: string } {
  return { repo: image.replace(/:[^/]*$/, ''), tag: buildTagOf(imageId) };
}

/** Empty if the cluster has not recorded the name. */
async function recordedId({ images }: Connection, name: string): Promise<string> {
  try {
    return (await images.listImageNames({ names: [name] }, READ)).names[0]?.imageId ?? '';
  } catch (error) {
    if (failedWith(error, 'unimplemented') || failedWith(error, 'invalid-argument')) return '';
    throw error;
  }
}
