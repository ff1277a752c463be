import type { StackRevision } from '@skep/contracts';
import {
  danglingFilter,
  DockerError,
  type Filters,
  type ImageCopy,
  imageSelector,
  type ImageUser,
  type InventoryImage,
  isLastName,
  refuseDeletion,
} from '@skep/docker-api';
import { keepNameOf, listedImageName, STACK_LABEL } from '@skep/objects';
import {
  deleteImage,
  imagePath,
  type RemovedItem,
  tagImage,
  unlessInUse,
} from '../../../engines/pool/engine-images.ts';
import type { ImageScan } from '../../../engines/images/image-catalog.ts';
import { computeRetainedImages, imageReferencesOf } from '../../../engines/images/image-retention.ts';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import { askLiveEngines } from '../ask-engines.ts';
import { listServices } from '../lists.ts';
import type { OperationCall } from '../operation-call.ts';
import { imagesOn, pruneEngine, type PruneOrder, type PruneReport } from './engine-prune.ts';
import { noSuchImage, scanImages } from './image-locator.ts';
import { forgetName } from './image-names.ts';

/** What the reference of a removal means: a name, an image, or both. */
export interface ImageToRemove {
  readonly scan: ImageScan;
  readonly reference: string;
  readonly name: string | undefined;
  readonly image: InventoryImage | undefined;
}

/** Throws DockerError if the reference means nothing. */
export async function findImageToRemove(call: OperationCall, reference: string): Promise<ImageToRemove> {
  const scan = await scanImages(call);
  const [name, image] = [scan.inventory.nameIn(reference), scan.inventory.find(reference)];
  if (image === undefined && name === undefined) throw noSuchImage(reference);
  return { scan, reference, name, image };
}

/** `docker rmi`, on every node that has a copy. */
export async function removeImage(
  call: OperationCall,
  { scan, reference, name, image }: ImageToRemove,
  options: { readonly force: boolean; readonly noprune: boolean },
): Promise<readonly RemovedItem[]> {
  const { force, noprune } = options;
  if (image === undefined || (name !== undefined && !isLastName(image, name))) {
    const Untagged = name ?? reference;
    await dropName(call, Untagged, scan, { noprune });
    return [{ Untagged }];
  }
  const facts = { users: await usersOf(call, image), isParent: scan.inventory.isParent(image) };
  refuseDeletion(image, facts, { reference, isName: name !== undefined, force });
  // A digest that is the image's id only mirrors a tag, and engines do not report its removal.
  const names = [...image.tags, ...image.digests.filter((digest) => !digest.endsWith(image.id))];
  const deleted = await deleteCopies(call, image, options);
  for (const tag of image.tags) await dropName(call, tag, scan, { noprune, deleted: image });
  // An image that a container on one node still uses has not left the cluster.
  const isKept =
    (await call.cluster.images.catalog.lookUp(image.id, call.signal)).inventory.find(image.id) !== undefined;
  return [...names.map((Untagged) => ({ Untagged })), ...(isKept ? [] : deleted)];
}

/** `docker rmi --platform`, on every node that has the image under the reference. `query` is the client's own. */
export async function removePlatforms(
  call: OperationCall,
  { scan, reference, name, image }: ImageToRemove,
  query: URLSearchParams,
): Promise<readonly RemovedItem[]> {
  if (image === undefined) throw noSuchImage(reference);
  const { apiMinor, signal, cluster } = call;
  const request = { method: 'DELETE', path: imagePath(name ?? image.id), query, apiMinor, signal };
  const holders = image.copies
    .filter(({ tags }) => name === undefined || name.includes('@') || tags.includes(name))
    .map(({ nodeId }) => cluster.pool.engine(nodeId));
  for (const engine of holders) await engine.refuseNewerFeatures(request);
  const items = (await Promise.all(holders.map((engine) => engine.json<RemovedItem[] | null>(request)))).flatMap(
    (list) => list ?? [],
  );
  // The classic image store has one platform of an image, and removes its names with it.
  const untagged = new Set(items.map(({ Untagged = '' }) => listedImageName(Untagged)));
  const names = image.tags.filter((tag) => untagged.has(tag));
  for (const tag of names) await dropName(call, tag, scan, { deleted: image });
  return [...names.map((Untagged) => ({ Untagged })), ...deletedIn(items)];
}

/** `docker image prune`. `query` is the client's own, for the engines that can prune by themselves. */
export async function pruneImages(call: OperationCall, filters: Filters, query: URLSearchParams): Promise<PruneReport> {
  const isSelected = imageSelector(filters, call.process.clock.wallTimeMs());
  const all = danglingFilter(filters) === false;
  const before = await scanImages(call);
  const retained = computeRetainedImages(await listImageReferences(call), before);
  const order = { scan: before, retained, isSelected, all, query, apiMinor: call.apiMinor };
  const { answers } = await askLiveEngines(call, async (engine, signal) => {
    // Without its list of images, it is unknown what the node must keep.
    const unlisted = before.silent.find(({ node }) => node.id === engine.nodeId);
    if (unlisted !== undefined) throw new DockerError(503, unlisted.warning);
    return [await pruneSuperseded(engine, order, signal), await pruneEngine(engine, order, signal)];
  });
  const after = await call.cluster.images.catalog.scan(call.signal);
  const gone = before.inventory.images.filter(({ id }) => after.inventory.find(id) === undefined);
  const reports = answers.flatMap(({ value }) => value);
  const engineItems = reports.flatMap(({ ImagesDeleted }) => ImagesDeleted ?? []);
  const untagged = new Set(engineItems.map(({ Untagged = '' }) => listedImageName(Untagged)));
  const names = gone.flatMap(({ tags, digests }) => [...tags, ...digests]).filter((name) => untagged.has(name));
  // A node that does not answer may still have the image, and use it.
  if (after.silent.length === 0) {
    const current = new Set(after.records.map(({ id, imageId }) => `${id} ${imageId}`));
    for (const { id, tags, copies } of gone) {
      const ids = [id, ...copies.flatMap(({ keptIds }) => keptIds)];
      const isCurrent = (tag: string): boolean => ids.some((one) => current.has(`${tag} ${one}`));
      for (const name of tags.filter(isCurrent)) await dropName(call, name, after);
    }
  }
  const deleted = deletedIn(engineItems).filter(({ Deleted = '' }) => after.inventory.find(Deleted) === undefined);
  const items = [...names.map((Untagged) => ({ Untagged })), ...deleted];
  return {
    ImagesDeleted: items.length === 0 ? null : items,
    SpaceReclaimed: reports.reduce((sum, { SpaceReclaimed }) => sum + SpaceReclaimed, 0),
  };
}

async function listImageReferences(call: OperationCall): Promise<ReadonlySet<string>> {
  const { services } = await listServices(call, { stale: true });
  const revisions: StackRevision[] = [];
  for (const stack of new Set(services.flatMap(({ spec }) => spec.annotations.labels[STACK_LABEL] || []))) {
    revisions.push(...(await call.cluster.api.Stacks.listRevisions({ stack, stale: true }, call.context)).revisions);
  }
  return imageReferencesOf(services, revisions);
}

async function usersOf(
  { cluster, signal }: OperationCall,
  { id, copies }: InventoryImage,
): Promise<readonly ImageUser[]> {
  const lists = copies.map(({ nodeId }) =>
    cluster.pool
      .engine(nodeId)
      .json<(ImageUser & { ImageID: string })[]>({ path: '/containers/json', query: { all: '1' }, signal }),
  );
  return (await Promise.all(lists)).flat().filter(({ ImageID }) => ImageID === id);
}

/** An engine keeps, without its names, a copy that a running container or another image needs. */
async function deleteCopies(
  call: OperationCall,
  image: InventoryImage,
  options: Parameters<typeof deleteImage>[2],
): Promise<readonly RemovedItem[]> {
  const lists = image.copies.map(async ({ nodeId, tags, keptIds }) => {
    const engine = call.cluster.pool.engine(nodeId);
    const items: RemovedItem[] = [];
    for (const tag of [...keptIds.map(keepNameOf), ...tags]) {
      items.push(...(await deleteImage(engine, tag, options, call.signal)));
    }
    return [...items, ...(await unlessInUse(deleteImage(engine, image.id, options, call.signal)))];
  });
  return deletedIn((await Promise.all(lists)).flat());
}

/** Takes the name from every node's images, except from one that was deleted already, and from the cluster. */
async function dropName(
  call: OperationCall,
  name: string,
  scan: ImageScan,
  { noprune = false, deleted }: { readonly noprune?: boolean; readonly deleted?: InventoryImage } = {},
): Promise<void> {
  const { pool } = call.cluster;
  const { signal } = call;
  const options = { force: true, noprune };
  const tagged = scan.inventory.copiesTagged(name).filter(({ image }) => image !== deleted);
  await Promise.all(
    tagged.map(async ({ image, copy }) => {
      const engine = pool.engine(copy.nodeId);
      const others = image.tags.filter((tag) => tag !== name);
      await keepNamed(engine, { ...image, tags: others }, copy, signal);
      await deleteImage(engine, name, options, signal);
    }),
  );
  if (name.includes('@')) {
    const copies = scan.inventory.find(name)?.copies ?? [];
    await Promise.all(copies.map(({ nodeId }) => deleteImage(pool.engine(nodeId), name, options, signal)));
  } else await forgetName(call, name, scan);
}

/** Gives the copy one of the image's names in the cluster, without which its engine would take it for dangling. */
async function keepNamed(
  engine: NodeEngine,
  image: InventoryImage,
  copy: ImageCopy,
  signal: AbortSignal,
): Promise<void> {
  const [name] = image.tags;
  if (name === undefined || image.tags.some((tag) => copy.tags.includes(tag))) return;
  await tagImage(engine, image.id, name, signal);
}

/**
 * Makes the engine agree with the cluster about what is dangling, and deletes what only an outdated name kept there.
 */
async function pruneSuperseded(
  engine: NodeEngine,
  { scan, retained, isSelected }: PruneOrder,
  signal: AbortSignal,
): Promise<PruneReport> {
  const { inventory, records } = scan;
  const here = imagesOn(engine, scan);
  for (const { image, copy } of here) await keepNamed(engine, image, copy, signal);
  // Tasks use a node's own image under a name that was never set through the cluster.
  const recorded = new Set(records.map(({ id }) => id));
  const items: RemovedItem[] = [];
  let sizeBytes = 0;
  for (const { image, copy } of here) {
    if (retained.has(image.id) || !isSelected(image)) continue;
    const isSuperseded = image.tags.length === 0 && copy.tags.length > 0 && !inventory.isParent(image);
    // By id: the tag may have moved since the scan.
    const outdated = isSuperseded && copy.tags.every((tag) => recorded.has(tag)) ? [image.id] : [];
    // A copy with another ID than its original has its names in the cluster only through its keep name.
    const released = copy.keptIds.filter((id) => id === image.id || image.tags.length === 0);
    for (const reference of [...released.map(keepNameOf), ...outdated]) {
      const removed = await unlessInUse(deleteImage(engine, reference, {}, signal));
      items.push(...removed);
      if (deletedIn(removed).length > 0) sizeBytes += copy.summary.Size ?? 0;
    }
  }
  return { ImagesDeleted: items, SpaceReclaimed: sizeBytes };
}

function deletedIn(items: readonly RemovedItem[]): readonly RemovedItem[] {
  return [...new Set(items.flatMap(({ Deleted }) => Deleted ?? []))].map((Deleted) => ({ Deleted }));
}
