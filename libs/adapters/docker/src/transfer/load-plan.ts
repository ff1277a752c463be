// What an engine lacks of an image, and the archive that gives it just that. `load` does not look for a layer that the
// engine has, in either store.
import { mustExist } from '@skep/base';
import { type Blobs, readStoredImage } from './content-store.ts';
import {
  blobPath,
  type Descriptor,
  type Documents,
  documentsOf,
  type ImageOffer,
  type ImageVariant,
  invalid,
  isAttestation,
  lacksLayers,
  readVariants,
  toDescriptor,
  writeManifest,
} from './image-offer.ts';

/** An offer that has been checked. */
export interface OfferedImage {
  readonly root: Descriptor;
  readonly isClassic: boolean;
  readonly variants: readonly ImageVariant[];
  /** The variant that this engine would run. */
  readonly main: ImageVariant;
  readonly documents: Documents;
}

/** The engine that is to get the image. */
export interface LoadTarget {
  /** Absent for the classic store. */
  readonly blobs: Blobs | undefined;
  readonly hasImage: (imageId: string) => Promise<boolean>;
  /** The engine's image that begins with most of these layers, and their number. */
  readonly findRelative: (diffIds: readonly string[]) => Promise<{ readonly id: string; readonly count: number }>;
}

export interface LoadPlan {
  /** The layers that the archive must contain, each once. */
  readonly lacking: readonly Descriptor[];
  /** The size of the other layers. */
  readonly presentBytes: number;
  /** The archive's other files, and the ID that the image gets. `sizes` are the true ones of the lacking layers. */
  describe(sizes: ReadonlyMap<string, number>): { readonly imageId: string; readonly files: Documents };
}

/** Throws TransferError. `architecture` is the engine's, as Go names it. */
export async function readOffer(offer: ImageOffer, architecture: string): Promise<OfferedImage> {
  const given = documentsOf(offer);
  const { variants, documents } = await readVariants(offer.root, (digest) => given.get(digest));
  const runnable = variants.filter((variant) => !isAttestation(variant));
  const native = runnable.find((variant) => variant.architecture === architecture);
  const isIncomplete = Array.isArray(offer.incomplete) && offer.incomplete.includes(architecture);
  if (native === undefined && isIncomplete) throw lacksLayers();
  const main = native ?? runnable[0];
  if (main === undefined) throw invalid('it has no configuration for any platform');
  if (main.layers.length !== main.diffIds.length) throw invalid('its manifest and configuration list different layers');
  return { root: toDescriptor(offer.root), isClassic: offer.isClassic === true, variants, main, documents };
}

export async function planLoad(image: OfferedImage, { blobs, hasImage, findRelative }: LoadTarget): Promise<LoadPlan> {
  if (blobs === undefined) return planClassic(image, (await findRelative(image.main.diffIds)).count);
  if (image.isClassic) return planConverted(image, blobs, findRelative);
  return planOriginal(image, blobs, await hasImage(image.root.digest));
}

/** The classic store has one platform of an image, and can reuse a layer only on top of the same layers. */
function planClassic({ main, documents }: OfferedImage, presentCount: number): LoadPlan {
  const Config = blobPath(main.config.digest);
  const listing = [{ Config, RepoTags: null, Layers: main.layers.map(({ digest }) => blobPath(digest)) }];
  const files = new Map([
    [Config, mustExist(documents.get(main.config.digest), 'the configuration')],
    ['manifest.json', jsonOf(listing)],
  ]);
  return {
    ...divide(main.layers, (_layer, index) => index < presentCount),
    describe: () => ({ imageId: main.config.digest, files }),
  };
}

/** Between containerd stores, the image keeps its blobs, and so its ID and all its platforms. */
async function planOriginal(
  { root, variants, documents }: OfferedImage,
  blobs: Blobs,
  isListed: boolean,
): Promise<LoadPlan> {
  const present = new Set<string>();
  // The engine also reports an attestation that only its build history has, where an image cannot use it.
  for (const { digest } of variants.flatMap((variant) => (isAttestation(variant) && !isListed ? [] : variant.layers))) {
    if ((await blobs.sizeOf(digest)) !== undefined) present.add(digest);
  }
  const layers = variants.flatMap((variant) => variant.layers);
  return { ...divide(layers, ({ digest }) => present.has(digest)), describe: () => layoutOf(root, documents) };
}

/**
 * The containerd store needs a manifest for an image of the classic store. It names the blobs that the engine has for
 * the same layers, however they are compressed. Without its blobs an image would run, but could not be pushed.
 */
async function planConverted(
  { main, documents }: OfferedImage,
  blobs: Blobs,
  findRelative: LoadTarget['findRelative'],
): Promise<LoadPlan> {
  const own = new Map<string, Descriptor>();
  for (const layer of main.layers) {
    const size = await blobs.sizeOf(layer.digest);
    if (size !== undefined) own.set(layer.digest, { ...layer, size });
  }
  const { id, count } = await findRelative(main.diffIds);
  // It may have been removed since.
  const relative = count === 0 ? undefined : await readStoredImage(blobs, id).catch(() => undefined);
  for (const { diffIds, layers } of relative?.variants ?? []) {
    for (const [index, layer] of layers.entries()) own.set(diffIds[index] ?? '', layer);
  }
  const config = mustExist(documents.get(main.config.digest), 'the configuration');
  const describe: LoadPlan['describe'] = (sizes) => {
    const layers = main.layers.map(
      (layer) => own.get(layer.digest) ?? { ...layer, size: sizes.get(layer.digest) ?? 0 },
    );
    const { root, manifest } = writeManifest(config, layers);
    return layoutOf(root, new Map([[main.config.digest, config]]).set(root.digest, manifest));
  };
  return { ...divide(main.layers, ({ digest }) => own.has(digest)), describe };
}

function divide(
  layers: readonly Descriptor[],
  isPresent: (layer: Descriptor, index: number) => boolean,
): Omit<LoadPlan, 'describe'> {
  const lacking = new Map(layers.filter((layer, index) => !isPresent(layer, index)).map((one) => [one.digest, one]));
  const present = new Map(
    layers.filter(({ digest }) => !lacking.has(digest)).map(({ digest, size }) => [digest, size]),
  );
  return { lacking: [...lacking.values()], presentBytes: [...present.values()].reduce((sum, size) => sum + size, 0) };
}

/** An OCI image layout that gives the image no name. */
function layoutOf(root: Descriptor, documents: Documents): ReturnType<LoadPlan['describe']> {
  const files = new Map([...documents].map(([digest, bytes]) => [blobPath(digest), bytes]));
  files.set('oci-layout', jsonOf({ imageLayoutVersion: '1.0.0' }));
  files.set('index.json', jsonOf({ schemaVersion: 2, manifests: [root] }));
  return { imageId: root.digest, files };
}

function jsonOf(value: unknown): Buffer {
  return Buffer.from(JSON.stringify(value));
}
