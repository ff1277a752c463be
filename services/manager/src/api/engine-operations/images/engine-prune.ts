import type { ImageCopy, InventoryImage } from '@skep/docker-api';
import { deleteImage, inspectImage, type RemovedItem, unlessInUse } from '../../../engines/pool/engine-images.ts';
import type { ImageScan } from '../../../engines/images/image-catalog.ts';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';

export interface PruneReport {
  readonly ImagesDeleted: readonly RemovedItem[] | null;
  readonly SpaceReclaimed: number;
}

export interface PruneOrder {
  readonly scan: ImageScan;
  /** The IDs of the images that must stay. */
  readonly retained: ReadonlySet<string>;
  /** Whether an image passes the request's filters. */
  readonly isSelected: (image: InventoryImage) => boolean;
  /** Tagged images too. */
  readonly all: boolean;
  /** The client's request, for an engine that can prune by itself. */
  readonly query: URLSearchParams;
  readonly apiMinor: number;
}

interface LocalImage {
  readonly image: InventoryImage;
  readonly copy: ImageCopy;
}

export function imagesOn({ nodeId }: NodeEngine, { inventory }: ImageScan): readonly LocalImage[] {
  return inventory.images.flatMap((image) =>
    image.copies.filter((copy) => copy.nodeId === nodeId).map((copy) => ({ image, copy })),
  );
}

/** Prunes one engine. Its own prune cannot exempt an image, so where one is at risk the others are removed singly. */
export async function pruneEngine(engine: NodeEngine, order: PruneOrder, signal: AbortSignal): Promise<PruneReport> {
  const { retained, query, apiMinor } = order;
  const here = imagesOn(engine, order.scan);
  const isUntagged = ({ image, copy }: LocalImage): boolean => image.tags.length + copy.tags.length === 0;
  const parentIds = new Set(here.map(({ copy }) => copy.summary.ParentId));
  const candidates = here.filter(
    (one) => order.isSelected(one.image) && (isUntagged(one) ? !parentIds.has(one.image.id) : order.all),
  );
  // An engine also deletes the untagged parents of what it deletes.
  const noprune = here.some((one) => retained.has(one.image.id) && isUntagged(one) && parentIds.has(one.image.id));
  if (!noprune && !candidates.some(({ image }) => retained.has(image.id))) {
    return engine.json({ method: 'POST', path: '/images/prune', query, apiMinor, signal });
  }
  const containers = await engine.json<{ ImageID: string }[]>({
    path: '/containers/json',
    query: { all: '1' },
    signal,
  });
  const used = new Set(containers.map(({ ImageID }) => ImageID));
  const removable = candidates.filter(({ image }) => !retained.has(image.id) && !used.has(image.id));
  if (removable.length === 0) return { ImagesDeleted: null, SpaceReclaimed: 0 };
  const beforeBytes = await layerBytes(engine, signal);
  const items: RemovedItem[] = [];
  for (const { image } of removable) items.push(...(await removeUnused(engine, image.id, noprune, signal)));
  return { ImagesDeleted: items, SpaceReclaimed: Math.max(0, beforeBytes - (await layerBytes(engine, signal))) };
}

/** Without force, an engine deletes an image with several names only name by name. They are read again: tags move. */
async function removeUnused(
  engine: NodeEngine,
  id: string,
  noprune: boolean,
  signal: AbortSignal,
): Promise<readonly RemovedItem[]> {
  const found = await inspectImage(engine, id, signal);
  const items: RemovedItem[] = [];
  for (const reference of found === undefined ? [] : [...(found.RepoTags ?? []), ...(found.RepoDigests ?? []), id]) {
    items.push(...(await unlessInUse(deleteImage(engine, reference, { noprune }, signal))));
  }
  return items;
}

async function layerBytes(engine: NodeEngine, signal: AbortSignal): Promise<number> {
  const request = { path: '/system/df', query: { type: 'image' }, apiMinor: 47, signal };
  return (await engine.json<{ LayersSize?: number }>(request)).LayersSize ?? 0;
}
