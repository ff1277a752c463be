import type { StackBuild } from '@skep/compose';
import type { Problem } from '@skep/deploy';
import { buildTagOf } from '@skep/objects';
import { CliError, failedWith } from '../../cli/cli-error.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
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
  { builds }: StackInput,
  terminal: Terminal,
  { isQuiet, isPlan }: { readonly isQuiet: boolean; readonly isPlan: boolean },
): Promise<BuiltImages> {
  const images = new Map<string, string>();
  const problems: Problem[] = [];
  if (builds.length === 0) return { images, problems };
  const api = RemoteEngine.ofCluster(connection);
  const { buildImage } = await import('./build-image.ts');
  for (const build of builds) {
    const print = (line: string): void => void (isQuiet || printLine(terminal.err, `${build.service} | ${line}`));
    images.set(build.service, build.image);
    try {
      const names = isPlan ? [] : [build.image, ...build.tags];
      const imageId = await buildImage(api, build, { names, environment: terminal.environment, print });
      const { repo, tag } = pinnedName(build.image, imageId);
      const path = `/images/${imageId}/tag?${new URLSearchParams({ repo, tag }).toString()}`;
      if (!isPlan) await api.json({ method: 'POST', path });
      images.set(build.service, `${repo}:${tag}`);
    } catch (error) {
      if (error instanceof CliError && error.code === 'unreachable') throw error;
      problems.push({
        kind: 'refused',
        message: `service ${build.service}: the build failed: ${(error as Error).message}`,
      });
    }
  }
  return { images, problems };
}

/** The images of earlier builds, so that a deploy without --build restarts nothing. */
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
