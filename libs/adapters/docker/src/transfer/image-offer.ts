// An image as the OCI image specification describes it, without the content of its layers.
import { createHash } from 'node:crypto';
import { TransferError } from './transfer-error.ts';

const MANIFEST_TYPE = 'application/vnd.oci.image.manifest.v1+json';
const CONFIG_TYPE = 'application/vnd.oci.image.config.v1+json';
const PLAIN_LAYER_TYPE = 'application/vnd.oci.image.layer.v1.tar';
/** Of the indexes and manifests of one image. */
const MANIFESTS_MAX = 128;
/** An engine cannot mount more than 127. */
const LAYERS_MAX = 256;

export interface Descriptor {
  readonly mediaType: string;
  readonly digest: string;
  readonly size: number;
}

export interface ImageOffer {
  /** An index or a manifest. */
  readonly root: Descriptor;
  /** The indexes, manifests and configurations that the source has, in base64. */
  readonly documents: readonly string[];
  /** The classic store keeps no manifest, so the source has written one. Its layers' sizes are estimates. */
  readonly isClassic: boolean;
  /** The architectures that are left out because the source lacks some of their layers. */
  readonly incomplete?: readonly string[];
}

/** The image for one platform, or an attestation about one. */
export interface ImageVariant {
  readonly manifest: Descriptor;
  readonly config: Descriptor;
  readonly layers: readonly Descriptor[];
  /** The digests of the layers without their compression. */
  readonly diffIds: readonly string[];
  /** "unknown" for an attestation. */
  readonly architecture: string;
}

/** By digest. */
export type Documents = ReadonlyMap<string, Buffer>;

/** Undefined if there is no such document. */
type ReadDocument = (digest: string) => Promise<Buffer | undefined> | Buffer | undefined;

interface DocumentJson {
  readonly manifests?: unknown;
  readonly config?: unknown;
  readonly layers?: unknown;
  readonly architecture?: unknown;
  readonly rootfs?: { readonly diff_ids?: unknown } | null;
}

/** The variants whose manifests and configurations can be read, and all that was read. Throws TransferError. */
export async function readVariants(
  root: Descriptor,
  read: ReadDocument,
): Promise<{ readonly variants: readonly ImageVariant[]; readonly documents: Documents }> {
  const documents = new Map<string, Buffer>();
  const parse = async ({ digest }: Descriptor): Promise<DocumentJson | undefined> => {
    const bytes = documents.get(digest) ?? (await read(digest));
    if (bytes === undefined) return undefined;
    documents.set(digest, bytes);
    return parseDocument(bytes);
  };
  const variants: ImageVariant[] = [];
  const queue = [toDescriptor(root)];
  for (const manifest of queue) {
    const document = await parse(manifest);
    if (document?.config === undefined) {
      queue.push(...listOf(document?.manifests, MANIFESTS_MAX - queue.length, 'manifests').map(toDescriptor));
      continue;
    }
    const config = toDescriptor(document.config);
    const settings = await parse(config);
    if (settings === undefined) continue;
    const layers = listOf(document.layers, LAYERS_MAX, 'layers').map(toDescriptor);
    const diffIds = listOf(settings.rootfs?.diff_ids, LAYERS_MAX, 'layers').map(toDigest);
    const architecture = typeof settings.architecture === 'string' ? settings.architecture : 'unknown';
    variants.push({ manifest, config, layers, diffIds, architecture });
  }
  return { variants, documents };
}

/** The documents of an offer, under the digests that they really have. */
export function documentsOf(offer: ImageOffer): Documents {
  const documents = listOf(offer.documents, 2 * MANIFESTS_MAX, 'manifests');
  const decoded = documents.map((text) => Buffer.from(String(text), 'base64'));
  return new Map(decoded.map((bytes) => [digestOf(bytes), bytes]));
}

export function toOffer(root: Descriptor, documents: Iterable<Buffer>, isClassic: boolean): ImageOffer {
  return { root, isClassic, documents: [...documents].map((bytes) => bytes.toString('base64')) };
}

/** For an image of the classic store. `sizes` are those of its layers, as far as they are known. */
export function classicOffer(config: Buffer, sizes: readonly number[]): ImageOffer {
  const diffIds = listOf(parseDocument(config).rootfs?.diff_ids, LAYERS_MAX, 'layers').map(toDigest);
  const layers = diffIds.map((digest, index) => ({ mediaType: PLAIN_LAYER_TYPE, digest, size: sizes[index] ?? 0 }));
  const { root, manifest } = writeManifest(config, layers);
  return toOffer(root, [manifest, config], true);
}

export function writeManifest(
  config: Buffer,
  layers: readonly Descriptor[],
): { readonly root: Descriptor; readonly manifest: Buffer } {
  const document = { schemaVersion: 2, mediaType: MANIFEST_TYPE, config: describe(CONFIG_TYPE, config), layers };
  const manifest = Buffer.from(JSON.stringify(document));
  return { root: describe(MANIFEST_TYPE, manifest), manifest };
}

/** The descriptor of an index or a manifest, which need not state its own type. */
export function describeRoot(bytes: Buffer): Descriptor {
  const { mediaType, manifests } = parseDocument(bytes) as DocumentJson & { readonly mediaType?: string };
  return describe(mediaType ?? (manifests ? 'application/vnd.oci.image.index.v1+json' : MANIFEST_TYPE), bytes);
}

export function isAttestation({ architecture }: ImageVariant): boolean {
  return architecture === 'unknown';
}

export function digestOf(bytes: Uint8Array | string): string {
  return `sha256:${createHash('sha256').update(bytes).digest('hex')}`;
}

export function hexOf(digest: string): string {
  return digest.slice('sha256:'.length);
}

/** Where an image archive has the blob. */
export function blobPath(digest: string): string {
  return `blobs/sha256/${hexOf(digest)}`;
}

function describe(mediaType: string, bytes: Buffer): Descriptor {
  return { mediaType, digest: digestOf(bytes), size: bytes.length };
}

function parseDocument(bytes: Buffer): DocumentJson {
  try {
    return { ...(JSON.parse(bytes.toString()) as DocumentJson) };
  } catch {
    throw invalid('a manifest or configuration is not JSON');
  }
}

/** It drops annotations, from which an engine would take a name for the image. */
export function toDescriptor(value: unknown): Descriptor {
  const { mediaType, digest, size } = { ...(value as Partial<Record<keyof Descriptor, unknown>>) };
  if (typeof mediaType !== 'string' || typeof size !== 'number' || !Number.isSafeInteger(size) || size < 0) {
    throw invalid('a descriptor lacks its media type or size');
  }
  return { mediaType, digest: toDigest(digest), size };
}

/** Digests become the names of files. */
function toDigest(value: unknown): string {
  if (typeof value === 'string' && /^sha256:[0-9a-f]{64}$/.test(value)) return value;
  throw invalid('a digest is not SHA-256');
}

function listOf(value: unknown, countMax: number, what: string): readonly unknown[] {
  if (value === undefined || value === null) return [];
  if (!Array.isArray(value)) throw invalid(`its ${what} are not a list`);
  if (value.length > countMax) throw invalid(`it has too many ${what}`);
  return value;
}

export function invalid(problem: string): TransferError {
  return new TransferError(`the image is invalid: ${problem}`);
}

/** A pull into the containerd store may skip the blob of a layer that it has unpacked from another (moby#49784). */
export function lacksLayers(): TransferError {
  return new TransferError(
    'the source engine lacks the archives of some of its layers, so it cannot export the image even if it runs it. ' +
      'Deploy it from a registry. Or remove it there, ' +
      'with the images and build cache that share its layers, and pull ' +
      'or build it again',
  );
}
