import { Controller, Delete, Param, Post } from '@nestjs/common';
import { imageNameDenial } from '@skep/access';
import {
  danglingFilter,
  DockerError,
  type ImageCopy,
  IMAGE_PRUNE_FILTERS,
  imageSelector,
  type ImageUser,
  type InventoryImage,
  isLastName,
  refuseDeletion,
} from '@skep/docker-api';
import { listedImageName } from '@skep/objects';
import { deleteImage, type RemovedItem, tagImage } from '../../pool/engine-images.ts';
import type { ImageScan } from '../../pool/image-catalog.ts';
import { computeRetainedImages } from '../../pool/image-retention.ts';
import type { NodeEngine } from '../../pool/node-engine.ts';
import { deny } from '../access/denial.ts';
import { Backend } from '../backend.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { askPatiently } from './ask-patiently.ts';
import { imagesOn, pruneEngine, type PruneOrder, type PruneReport, unlessInUse } from './engine-prune.ts';
import { ImageLocator, noSuchImage } from './image-locator.ts';
import { NameRecorder } from './name-recorder.ts';

/** `docker rmi` and `docker image prune`, on every node that has a copy. */
@Controller('images')
export class RemovalController {
  constructor(
    private readonly backend: Backend,
    private readonly images: ImageLocator,
    private readonly recorder: NameRecorder,
  ) {}

  @Delete(':reference')
  async remove(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const scan = await this.images.scan(call);
    const { inventory } = scan;
    const name = inventory.nameIn(reference);
    const image = inventory.find(reference);
    if (image === undefined && name === undefined) throw noSuchImage(reference);
    // The service would pull whatever a registry has under the name.
    deny(imageNameDenial(this.backend.view, call.principal, name === undefined ? (image?.tags ?? []) : [name]));
    const items: RemovedItem[] = [];
    if (image !== undefined && (name === undefined || isLastName(image, name))) {
      const facts = { users: await this.usersOf(image, call), isParent: inventory.isParent(image) };
      const force = call.flag('force');
      refuseDeletion(image, facts, { reference, isName: name !== undefined, force });
      // A digest that is the image's id only mirrors a tag, and engines do not report its removal.
      const names = [...image.tags, ...image.digests.filter((digest) => !digest.endsWith(image.id))];
      const deleted = await this.deleteCopies(image, call);
      for (const each of image.tags) await this.dropName(each, scan, call, image);
      // An image that a container on one node still uses has not left the pool.
      const isKept = (await this.images.catalog.lookUp(image.id, call.signal)).inventory.find(image.id) !== undefined;
      items.push(...names.map((Untagged) => ({ Untagged })), ...(isKept ? [] : deleted));
    } else if (name !== undefined) {
      await this.dropName(name, scan, call);
      items.push({ Untagged: name });
    }
    call.reply(200, items);
  }

  @Post('prune')
  async prune(@Call() call: DockerCall): Promise<void> {
    const { query, apiMinor } = call;
    const filters = call.filters(IMAGE_PRUNE_FILTERS);
    const isSelected = imageSelector(filters, this.backend.process.clock.wallTimeMs());
    const all = danglingFilter(filters) === false;
    const before = await this.images.scan(call);
    const retained = computeRetainedImages(this.backend.view.list('service'), before);
    const order = { scan: before, retained, isSelected, all, query, apiMinor };
    const { answers } = await askPatiently(this.backend.pool, call, async (engine, signal) => {
      // Without its list of images, it is unknown what the node must keep.
      const unlisted = before.silent.find(({ node }) => node.id === engine.nodeId);
      if (unlisted !== undefined) throw new DockerError(503, unlisted.warning);
      return [await pruneSuperseded(engine, order, signal), await pruneEngine(engine, order, signal)];
    });
    const after = await this.images.catalog.scan(call.signal);
    const gone = before.inventory.images.filter(({ id }) => after.inventory.find(id) === undefined);
    const reports = answers.flatMap(({ value }) => value);
    const engineItems = reports.flatMap(({ ImagesDeleted }) => ImagesDeleted ?? []);
    const untagged = new Set(engineItems.map(({ Untagged = '' }) => listedImageName(Untagged)));
    const names = gone.flatMap(({ tags, digests }) => [...tags, ...digests]).filter((name) => untagged.has(name));
    // A node that does not answer may still have the image, and use it.
    if (after.silent.length === 0) {
      const current = new Set(after.records.map(({ id, imageId }) => `${id} ${imageId}`));
      for (const { id, tags } of gone) {
        for (const name of tags.filter((tag) => current.has(`${tag} ${id}`))) await this.dropName(name, after, call);
      }
    }
    const deleted = deletedIn(engineItems).filter(({ Deleted = '' }) => after.inventory.find(Deleted) === undefined);
    const items = [...names.map((Untagged) => ({ Untagged })), ...deleted];
    call.reply(200, {
      ImagesDeleted: items.length === 0 ? null : items,
      SpaceReclaimed: reports.reduce((sum, { SpaceReclaimed }) => sum + SpaceReclaimed, 0),
    });
  }

  private async usersOf({ id, copies }: InventoryImage, { signal }: DockerCall): Promise<readonly ImageUser[]> {
    const lists = copies.map(({ nodeId }) =>
      this.backend.pool
        .engine(nodeId)
        .json<(ImageUser & { ImageID: string })[]>({ path: '/containers/json', query: { all: '1' }, signal }),
    );
    return (await Promise.all(lists)).flat().filter(({ ImageID }) => ImageID === id);
  }

  /** An engine keeps, without its names, a copy that a running container or another image needs. */
  private async deleteCopies(image: InventoryImage, call: DockerCall): Promise<readonly RemovedItem[]> {
    const options = { force: call.flag('force'), noprune: call.flag('noprune') };
    const lists = image.copies.map(async ({ nodeId, tags }) => {
      const engine = this.backend.pool.engine(nodeId);
      const items: RemovedItem[] = [];
      for (const tag of tags) items.push(...(await deleteImage(engine, tag, options, call.signal)));
      return [...items, ...(await unlessInUse(deleteImage(engine, image.id, options, call.signal)))];
    });
    return deletedIn((await Promise.all(lists)).flat());
  }

  /** Takes the name from every node's images, except from one that was deleted already, and from the pool. */
  private async dropName(name: string, scan: ImageScan, call: DockerCall, deleted?: InventoryImage): Promise<void> {
    const { pool } = this.backend;
    const { signal } = call;
    const options = { force: true, noprune: call.flag('noprune') };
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
    } else await this.recorder.forget(call, name, scan);
  }
}

/** Gives the copy one of the image's names in the pool, without which its engine would take it for dangling. */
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

/** Makes the engine agree with the pool about what is dangling, and deletes what only an outdated tag kept there. */
async function pruneSuperseded(
  engine: NodeEngine,
  { scan, retained, isSelected }: PruneOrder,
  signal: AbortSignal,
): Promise<PruneReport> {
  const { inventory, records } = scan;
  const here = imagesOn(engine, scan);
  for (const { image, copy } of here) await keepNamed(engine, image, copy, signal);
  // Tasks use a node's own image under a name that was never set through the pool.
  const recorded = new Set(records.map(({ id }) => id));
  const items: RemovedItem[] = [];
  let sizeBytes = 0;
  for (const { image, copy } of here) {
    const isSuperseded = image.tags.length === 0 && copy.tags.length > 0 && !inventory.isParent(image);
    if (!isSuperseded || !copy.tags.every((tag) => recorded.has(tag)) || !isSelected(image)) continue;
    if (retained.has(image.id)) continue;
    // By id: the tag may have moved since the scan.
    const removed = await unlessInUse(deleteImage(engine, image.id, {}, signal));
    items.push(...removed);
    if (removed.length > 0) sizeBytes += copy.summary.Size ?? 0;
  }
  return { ImagesDeleted: items, SpaceReclaimed: sizeBytes };
}

function deletedIn(items: readonly RemovedItem[]): readonly RemovedItem[] {
  return [...new Set(items.flatMap(({ Deleted }) => Deleted ?? []))].map((Deleted) => ({ Deleted }));
}
