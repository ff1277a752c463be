import path from 'node:path';
import { createInterface } from 'node:readline';
import type { StackBuild } from '@skep/compose';
import { present } from '@skep/compose/values';
import type { Problem } from '@skep/deploy';
import { CliError, failedWith } from '../../cli/cli-error.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import type { Connection } from '../../client/connection.ts';
import { READ } from '../../client/listing.ts';
import { EngineClient } from '../../client/node-engine.ts';
import type { StackInput } from './stack-input.ts';

export interface BuiltImages {
  /** By service name. A service that is not listed gets its image from a registry. */
  readonly images: ReadonlyMap<string, string>;
  readonly problems: readonly Problem[];
}

/** A line of the engine's build output. */
interface BuildMessage {
  readonly stream?: string;
  readonly error?: string;
  readonly aux?: { readonly ID?: string };
}

/** Builds every image, even after one has failed. */
export async function buildImages(
  connection: Connection,
  { builds }: StackInput,
  terminal: Terminal,
  isQuiet: boolean,
): Promise<BuiltImages> {
  const images = new Map<string, string>();
  const problems: Problem[] = [];
  if (builds.length === 0) return { images, problems };
  const api = EngineClient.ofCluster(connection);
  for (const build of builds) {
    const print = (line: string): void => void (isQuiet || printLine(terminal.err, `${build.service} | ${line}`));
    images.set(build.service, build.image);
    try {
      const imageId = await buildImage(api, build, print);
      const { repo, tag } = pinnedName(build.image, imageId);
      await api.json({
        method: 'POST',
        path: `/images/${imageId}/tag?${new URLSearchParams({ repo, tag }).toString()}`,
      });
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
  const api = EngineClient.ofCluster(connection);
  for (const { service, image } of unbuilt) {
    const response = await api.send({ method: 'GET', path: `/images/${encodeURI(image)}/json` });
    if (response.resume().statusCode !== 404) continue;
    const message = `service ${service}: the image ${image} has not been built. Deploy with --build, or set "image".`;
    problems.push({ kind: 'refused', message });
  }
  return { images, problems };
}

/** The tag contains the image's ID, so a new image rolls a service and a rollback restores the old one. */
function pinnedName(image: string, imageId: string): { readonly repo: string; readonly tag: string } {
  return { repo: image.replace(/:[^/]*$/, ''), tag: `build-${imageId.replace(/^sha256:/, '').slice(0, 12)}` };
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

/** Returns the image's ID. */
async function buildImage(api: EngineClient, build: StackBuild, print: (line: string) => void): Promise<string> {
  if (build.platforms.length > 1) throw new Error('only one platform can be built. List one under "platforms".');
  const isLocal = path.isAbsolute(build.context);
  if (!isLocal && build.dockerfileInline !== undefined) throw new Error('"dockerfile_inline" needs a local context.');
  const local = isLocal ? await (await import('./build-context.ts')).packContext(build) : undefined;
  const query = new URLSearchParams({
    forcerm: '1',
    buildargs: JSON.stringify(build.args),
    labels: JSON.stringify(build.labels),
    cachefrom: JSON.stringify(build.cacheFrom),
    nocache: String(build.noCache),
    pull: String(build.pull),
    ...present('remote', isLocal ? undefined : build.context),
    ...present('dockerfile', local?.dockerfile ?? build.dockerfile),
    ...present('target', build.target),
    ...present('networkmode', build.network),
    ...present('shmsize', build.shmSizeBytes?.toString()),
    ...present('platform', build.platforms[0]),
  });
  for (const name of [build.image, ...build.tags]) query.append('t', name);
  for (const host of build.extraHosts) query.append('extrahosts', host);
  const input = await api.open({
    method: 'POST',
    path: `/build?${query.toString()}`,
    ...present('archive', local?.archive),
  });
  let imageId: string | undefined;
  for await (const line of createInterface({ input })) {
    if (!line.startsWith('{')) continue;
    const { stream = '', error, aux } = JSON.parse(line) as BuildMessage;
    if (error !== undefined) throw new Error(error);
    for (const text of stream.split('\n')) if (text.trim() !== '') print(text.trimEnd());
    imageId = aux?.ID ?? imageId;
  }
  if (imageId === undefined) throw new Error('the engine reported no image.');
  return imageId;
}
