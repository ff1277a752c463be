// An import is no upgrade, so each service starts with the image that its container has, whatever its tag means now.
import { buildTagOf, hasWorker, hostnameOf, listedImageName, withDefaultTag } from '@skep/objects';
import { settingsNameOf } from '../../build/build-settings.ts';
import type { Connection } from '../../client/connection.ts';
import { listNodes } from '../../client/listing.ts';
import { pinnedName } from '../../commands/stack/image-records.ts';
import type { StackInput } from '../../commands/stack/stack-input.ts';
import { NodeEngine } from '../engines.ts';
import type { Container } from './project.ts';

export interface KeptImage {
  readonly imageId: string;
  /** For the service's spec. */
  readonly image: string;
  /** The names that the image needs in the cluster, as after a build or a push. Empty for a registry's image. */
  readonly names: readonly string[];
}

export function keptImageOf(
  { stack, builds, folders }: Pick<StackInput, 'stack' | 'builds' | 'folders'>,
  { service, Image: imageId, Config, image }: Container,
): KeptImage {
  const build = builds.find((one) => one.service === service);
  const name = withDefaultTag(Config.Image);
  if (name.includes('@')) return { imageId, image: name, names: [] };
  const digest = image?.RepoDigests?.find((one) => repositoryOf(one) === repositoryOf(name))?.split('@')[1];
  // The containerd store gives digests to built images too, but a registry's name has a slash.
  if (digest !== undefined && (build === undefined || name.includes('/')))
    return { imageId, image: `${name}@${digest}`, names: [] };
  if (build === undefined) return { imageId, image: name, names: [name] };
  const pinned = pinnedName(build.image, imageId);
  return { imageId, image: pinned, names: [build.image, settingsNameOf(build, stack, folders.project), pinned] };
}

function repositoryOf(reference: string): string | undefined {
  return listedImageName(reference.replace(/@.*/, ''))?.replace(/:[^/]*$/, '');
}

/** Finds names that a node uses for another image. Setting a name affects every node, and its Compose projects. */
export async function findTakenNames(connection: Connection, images: readonly KeptImage[]): Promise<readonly string[]> {
  const { nodes } = await listNodes(connection.control);
  const ready = nodes.filter((node) => node.status.state === 'ready' && hasWorker(node));
  const asked = ready.flatMap((node) =>
    images.map(async ({ imageId, names: [name] }) => {
      const engine = new NodeEngine(connection, node.id, hostnameOf(node));
      const found = name && (await engine.find<{ readonly Id: string }>({ path: `/images/${encodeURI(name)}/json` }));
      if (!found || found.Id === imageId) return [];
      return `${name}: ${engine.name} has another image of this name, which the running one would replace`;
    }),
  );
  return (await Promise.all(asked)).flat();
}

/** Tags the image: the containerd store, whose IDs are digests, forgets the digest of an image without names. */
export async function keepDigest(engine: NodeEngine, { image, imageId }: KeptImage): Promise<void> {
  if (!image.endsWith(`@${imageId}`)) return;
  const query = { repo: repositoryOf(image), tag: buildTagOf(imageId) };
  await engine.json({ method: 'POST', path: `/images/${imageId}/tag`, query });
}
