// The ways to read one layer of an image. The Engine API has only `save`, which reads all of them.
import { join, posix } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import { usesContainerdStore } from '../api/engine-traits.ts';
import { readBelowEngineRoot } from '../images/image-directory.ts';
import { type Blobs, ContentStore, readStoredImage } from './content-store.ts';
import { FileReader } from './file-reader.ts';
import { archiveTree, directoryTree, type FileTree } from './file-tree.ts';
import {
  blobPath,
  classicOffer,
  digestOf,
  hexOf,
  type ImageOffer,
  isAttestation,
  lacksLayers,
  toOffer,
} from './image-offer.ts';
import { type EngineImage, StoreContainer } from './store-container.ts';
import { assembleLayer } from './tar-split.ts';

/** Of a layer with one small file. */
const TAR_OVERHEAD_BYTES = 2048;

export interface ImageReader {
  readonly offer: ImageOffer;
  /** A layer of the offer. Whether it is intact is for the target to check. */
  read(digest: string): AsyncIterable<Uint8Array>;
}

export interface ImageSource extends EngineImage {
  readonly diffIds: readonly string[];
  /** For temporary files. */
  readonly directory: string;
  /** Whether a container may be created to read the engine's files. */
  readonly mayCreateContainer: boolean;
  /** Takes what has to be closed after the transfer. */
  readonly resources: AsyncDisposableStack;
}

/** Opens the file or directory at this path below the engine's root. The tree has it under its base name. */
type OpenPath = (path: string) => Promise<FileTree> | FileTree;

/** The cheapest first. Each rejects if it does not work with this engine. The last one works with any. */
export function readersOf(source: ImageSource): readonly (() => Promise<ImageReader>)[] {
  const { engine, info, resources, signal } = source;
  const saved = (): Promise<ImageReader> => openSaved(source);
  if (usesContainerdStore(info)) {
    const stored = async (): Promise<ImageReader> => {
      const store = resources.adopt(await ContentStore.open(engine, signal), (opened) => opened.close());
      return openBlobs(store, source);
    };
    return [stored, saved];
  }
  if (info.Driver !== 'overlay2') return [saved];
  const direct = (): Promise<ImageReader> => {
    const reader = resources.adopt(FileReader.acquire(), (acquired) => acquired.release());
    const below = (root: string): Promise<ImageReader> =>
      openLayerStore((path) => directoryTree(join(root, posix.dirname(path)), reader), source);
    return readBelowEngineRoot(info, below);
  };
  const contained = async (): Promise<ImageReader> => {
    const container = resources.adopt(await StoreContainer.create(source), (created) => created.remove());
    return openLayerStore((path) => archiveTree(container.archiveOf(path), source.directory), source);
  };
  return source.mayCreateContainer ? [direct, contained, saved] : [direct, saved];
}

async function openBlobs(blobs: Blobs, { imageId }: ImageSource): Promise<ImageReader> {
  const { root, variants, incomplete, documents } = await readStoredImage(blobs, imageId);
  if (variants.every(isAttestation)) throw lacksLayers();
  return { offer: { ...toOffer(root, documents.values(), false), incomplete }, read: (digest) => blobs.read(digest) };
}

/** The files of the classic store with the driver overlay2. Their layout has been the same since Docker 1.12. */
async function openLayerStore(openPath: OpenPath, source: ImageSource): Promise<ImageReader> {
  const { imageId, diffIds } = source;
  const configs = await openPath(`image/overlay2/imagedb/content/sha256/${hexOf(imageId)}`);
  const config = await buffer(configs.read(hexOf(imageId))).finally(() => configs.close());
  if (digestOf(config) !== imageId) throw new Error("the image's configuration is damaged");
  async function* read(digest: string): AsyncGenerator<Uint8Array> {
    const chain = diffIds.slice(0, diffIds.indexOf(digest) + 1);
    const chainId = hexOf(chain.reduce((parent, diffId) => digestOf(`${parent} ${diffId}`)));
    await using opened = new AsyncDisposableStack();
    const use = async (path: string): Promise<FileTree> => opened.adopt(await openPath(path), (tree) => tree.close());
    const records = await use(`image/overlay2/layerdb/sha256/${chainId}`);
    const cacheId = (await text(records.read(`${chainId}/cache-id`))).trim();
    const files = await use(`overlay2/${cacheId}/diff`);
    yield* assembleLayer(records.read(`${chainId}/tar-split.json.gz`), (piece, gaps) =>
      files.fill('diff', piece, gaps),
    );
  }
  return { offer: classicOffer(config, await estimateSizes(config, source)), read };
}

/** The sizes of the layers' files. The engine's history has them, newest first, among steps that made no layer. */
async function estimateSizes(config: Buffer, { engine, imageId, signal }: ImageSource): Promise<readonly number[]> {
  const steps = (JSON.parse(config.toString()) as { history?: { empty_layer?: boolean }[] | null }).history ?? [];
  const request = { path: `/images/${imageId}/history`, signal };
  const history = await engine.json<{ Size: number }[] | null>("read the image's history", request).catch(() => null);
  return (history ?? [])
    .toReversed()
    .flatMap(({ Size }, index) => (steps[index]?.empty_layer === true ? [] : [Size + TAR_OVERHEAD_BYTES]));
}

async function openSaved(source: ImageSource): Promise<ImageReader> {
  const { engine, imageId, diffIds, signal } = source;
  const archive = engine.stream('save the image', { path: `/images/${imageId}/get`, signal });
  const tree = source.resources.adopt(await archiveTree(archive, source.directory), (opened) => opened.close());
  if (usesContainerdStore(source.info)) {
    const sizeOf = (digest: string): number | undefined => tree.sizeOf(blobPath(digest));
    return openBlobs({ sizeOf, read: (digest) => tree.read(blobPath(digest)) }, source);
  }
  const listing = await text(tree.read('manifest.json'));
  const [{ Config, Layers }] = JSON.parse(listing) as [{ Config: string; Layers: string[] | null }];
  const paths = Layers ?? [];
  const sizes = paths.map((path) => tree.sizeOf(path) ?? 0);
  const read = (digest: string): AsyncIterable<Uint8Array> => tree.read(paths[diffIds.indexOf(digest)] ?? '');
  return { offer: classicOffer(await buffer(tree.read(Config)), sizes), read };
}
