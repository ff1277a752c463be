import type { Duplex } from 'node:stream';
import { messageOf } from '@skep/base';
import { toArchitecture } from '../api/engine-description.ts';
import type { InfoJson } from '../api/engine-json.ts';
import { usesContainerdStore } from '../api/engine-traits.ts';
import { Channel } from './channel.ts';
import { type Blobs, ContentStore, readStoredImage } from './content-store.ts';
import { blobPath, type Descriptor, type ImageOffer } from './image-offer.ts';
import { type IntakeOptions, LayerIntake } from './layer-intake.ts';
import { loadArchive } from './load-archive.ts';
import { type LoadPlan, type LoadTarget, type OfferedImage, planLoad, readOffer } from './load-plan.ts';
import { TransferEngine } from './transfer-engine.ts';
import { toTransferError, TransferError } from './transfer-error.ts';

/** A source has up to three ways to read a layer, and one layer may have been pruned. */
const ATTEMPTS_MAX = 4;
/** A transfer waits this long for another that brings the same layers, and not if the source of that one is silent. */
const SHARED_WAIT_MS_MAX = 5 * 60_000;
const SHARED_SILENCE_MS_MAX = 5_000;
const SHARED_CHECK_MS = 100;
/** The room that an engine needs to load a layer, by the layer's size: a copy of it, and its unpacked files. */
const UNPACKED_RATIO_MAX = 5;
const ZSTD_ENGINE_MAJOR_MIN = 23;
/** Stands for a containerd store that cannot be read. It is sent every layer. */
const NO_BLOBS: Blobs = { sizeOf: () => undefined, read: async function* () {} };

export interface ImageReceiverOptions extends IntakeOptions {
  readonly socketPath: string;
}

interface Reception {
  readonly image: OfferedImage;
  readonly target: LoadTarget;
  readonly intake: LayerIntake;
  /** Aborts when the connection closes. */
  readonly connected: AbortSignal;
  readonly signal: AbortSignal;
}

/** The target's end of transfers into one engine. A layer reaches the engine only once its digest has been checked. */
export class ImageReceiver {
  private readonly options: ImageReceiverOptions;
  private readonly engine: TransferEngine;
  private readonly intakes = new Set<LayerIntake>();
  /** By the IDs of the engine's images when they were last listed. */
  private diffIds: ReadonlyMap<string, readonly string[]> = new Map();

  constructor(options: ImageReceiverOptions) {
    this.options = options;
    this.engine = new TransferEngine(options.socketPath);
  }

  close(): void {
    this.engine.close();
  }

  /**
   * Resolves with the ID of the image, which gets no name. Rejects with TransferError. Once all layers have arrived,
   * only `signal` stops it, and not the loss of the connection.
   */
  async receive(stream: Duplex, signal: AbortSignal): Promise<string> {
    const { staging } = this.options;
    const channel = new Channel(stream);
    const intake = new LayerIntake(channel, this.options);
    this.intakes.add(intake);
    let digests: readonly string[] = [];
    try {
      using resources = new DisposableStack();
      const [info, offer] = await Promise.all([
        this.engine.json<InfoJson>('describe the engine', { path: '/info', signal }),
        awaitOffer(intake),
      ]);
      const image = await readOffer(offer, toArchitecture(info.Architecture ?? ''));
      requireSupport(image, info);
      digests = image.variants.flatMap(({ layers }) => layers.map(({ digest }) => digest));
      resources.use(staging.hold(digests));
      const blobs = usesContainerdStore(info) ? await this.openBlobs(image, resources, signal) : undefined;
      const target: LoadTarget = {
        blobs,
        hasImage: async (id) => (await this.engine.inspect(id, signal)) !== undefined,
        findRelative: (diffIds) => this.findRelative(diffIds, signal),
      };
      const loadedId = await this.obtain({ image, target, intake, connected: channel.signal, signal });
      channel.end({ loadedId });
      resources.dispose();
      await staging.discard(digests);
      return loadedId;
    } catch (error) {
      const failure = toTransferError(error);
      // The whole copy that follows needs the room.
      if (failure.lacksRoom) await staging.discard(digests);
      channel.fail(failure);
      throw failure;
    } finally {
      this.intakes.delete(intake);
    }
  }

  private async obtain(reception: Reception): Promise<string> {
    const { image, target, intake } = reception;
    let failure: unknown;
    let refusedPlan: string | undefined;
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
      const { plan, missing, presentBytes } = await this.planAlone(reception);
      // Another load makes sense only if the engine has lost a layer, or a staged one was damaged.
      if (missing.length === 0 && refusedPlan === keyOf(plan)) break;
      const problem = await intake.fetch(missing, presentBytes);
      if (problem !== undefined) {
        failure = new TransferError(problem);
        continue;
      }
      try {
        // The engine may have been pruned while the layers arrived.
        const current = missing.length === 0 ? plan : await planLoad(image, target);
        refusedPlan = keyOf(current);
        return await this.load(current, reception);
      } catch (error) {
        failure = error;
        if (messageOf(error).includes('no space left on device')) {
          // A whole copy can fit only if the staged layers are on the disk that is full.
          await this.options.staging.makeRoom(
            UNPACKED_RATIO_MAX * plan.lacking.reduce((sum, { size }) => sum + size, 0),
          );
          break;
        }
        await this.options.staging.dropDamaged(plan.lacking.map(({ digest }) => digest));
      }
    }
    throw failure;
  }

  /** Plans, and claims the missing layers, once no other transfer is bringing any of them. */
  private async planAlone({
    image,
    target,
    intake,
    connected,
  }: Reception): Promise<{ plan: LoadPlan; missing: readonly Descriptor[]; presentBytes: number }> {
    const { staging, clock } = this.options;
    const waitsUntilMs = clock.monotonicMs() + SHARED_WAIT_MS_MAX;
    intake.wanted.clear();
    for (;;) {
      const plan = await planLoad(image, target);
      const sizes = await Promise.all(plan.lacking.map(({ digest }) => staging.sizeOf(digest)));
      const missing = plan.lacking.filter((_layer, index) => sizes[index] === undefined);
      const isShared = (): boolean =>
        clock.monotonicMs() < waitsUntilMs &&
        [...this.intakes].some(
          ({ wanted, silentMs }) =>
            silentMs < SHARED_SILENCE_MS_MAX && plan.lacking.some(({ digest }) => wanted.has(digest)),
        );
      if (!isShared()) {
        for (const { digest } of plan.lacking) intake.wanted.add(digest);
        const kept = plan.lacking.map(({ digest }, index) => (intake.fetched.has(digest) ? 0 : (sizes[index] ?? 0)));
        return { plan, missing, presentBytes: kept.reduce((sum, size) => sum + size, plan.presentBytes) };
      }
      while (isShared() && !connected.aborted) await clock.sleep(SHARED_CHECK_MS, connected);
      connected.throwIfAborted();
    }
  }

  /** Leaves no new image behind if it fails. */
  private async load(plan: LoadPlan, { image, target, signal }: Reception): Promise<string> {
    const { staging } = this.options;
    const sizes = new Map<string, number>();
    for (const { digest } of plan.lacking) sizes.set(digest, (await staging.sizeOf(digest)) ?? -1);
    if ([...sizes.values()].includes(-1)) throw pruned();
    const { imageId, files } = plan.describe(sizes);
    const wasThere = await target.hasImage(imageId);
    if (wasThere && sizes.size === 0) return imageId;
    try {
      const layers = [...sizes].map(([id, sizeBytes]) => ({ name: blobPath(id), path: staging.pathOf(id), sizeBytes }));
      await loadArchive(this.engine, { contents: files, files: layers, noteMoved: this.options.noteMoved }, signal);
      // The containerd store also accepts an image of which it has a layer unpacked, and no longer its blob.
      const { blobs = NO_BLOBS } = target;
      if (blobs !== NO_BLOBS && !(await isComplete(blobs, imageId, image))) throw pruned();
      return imageId;
    } catch (error) {
      const left = wasThere ? undefined : await this.engine.inspect(imageId, signal);
      // One with a name has been pulled or built meanwhile.
      if (left !== undefined && (left.RepoTags ?? []).length === 0) {
        const path = `/images/${imageId}`;
        await this.engine.json('remove a broken image', { method: 'DELETE', path, query: { noprune: '1' }, signal });
      }
      throw error;
    }
  }

  private async openBlobs({ root }: OfferedImage, resources: DisposableStack, signal: AbortSignal): Promise<Blobs> {
    try {
      const store = resources.adopt(await ContentStore.open(this.engine, signal), (opened) => opened.close());
      await store.sizeOf(root.digest);
      return store;
    } catch {
      return NO_BLOBS;
    }
  }

  private async findRelative(wanted: readonly string[], signal: AbortSignal): ReturnType<LoadTarget['findRelative']> {
    const known = new Map<string, readonly string[]>();
    let best = { id: '', count: 0 };
    for (const { Id: id } of await this.engine.json<{ Id: string }[]>('list images', {
      path: '/images/json',
      signal,
    })) {
      // An image that is gone or broken has nothing to offer.
      const inspect = (): ReturnType<TransferEngine['inspect']> =>
        this.engine.inspect(id, signal).catch(() => undefined);
      const diffIds = this.diffIds.get(id) ?? (await inspect())?.RootFS?.Layers;
      if (diffIds === undefined || diffIds === null) continue;
      known.set(id, diffIds);
      let count = 0;
      while (count < wanted.length && diffIds[count] === wanted[count]) count += 1;
      if (count > best.count) best = { id, count };
    }
    this.diffIds = known;
    return best;
  }
}

async function awaitOffer(intake: LayerIntake): Promise<ImageOffer> {
  for (;;) {
    const { offer } = await intake.read();
    if (offer !== undefined) return { ...offer };
  }
}

/** An older engine would say only that a tar header is invalid, after all layers have arrived. */
function requireSupport({ main }: OfferedImage, { ServerVersion = '' }: InfoJson): void {
  const isTooOld = Number.parseInt(ServerVersion) < ZSTD_ENGINE_MAJOR_MIN;
  if (!isTooOld || !main.layers.some(({ mediaType }) => mediaType.endsWith('zstd'))) return;
  throw new TransferError(
    `it has layers that are compressed with zstd, which Docker Engine ${ServerVersion} cannot read. ` +
      `Build it with gzip, or upgrade the engine to ${ZSTD_ENGINE_MAJOR_MIN} or later`,
  );
}

async function isComplete(blobs: Blobs, imageId: string, { variants, isClassic }: OfferedImage): Promise<boolean> {
  return (await readStoredImage(blobs, imageId)).variants.length >= (isClassic ? 1 : variants.length);
}

function keyOf({ lacking }: LoadPlan): string {
  return lacking.map(({ digest }) => digest).join();
}

function pruned(): TransferError {
  return new TransferError('a layer was removed from the engine during the copy');
}
