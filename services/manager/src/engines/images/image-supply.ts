import { Permits } from '@skep/adapter-system';
import type { ImageName } from '@skep/contracts';
import { DockerError, type InventoryImage, repositoryOf } from '@skep/docker-api';
import { type Artifact, keepNameOf, listedImageName, parseImageReference } from '@skep/objects';
import { timeoutSignal } from '@skep/ports';
import { completeOperation, inspectImage, keepImages, tagImage } from '../pool/engine-images.ts';
import type { EnginePool } from '../pool/engine-pool.ts';
import { ImageCatalog, type ImageCatalogDependencies, type ImageScan } from './image-catalog.ts';
import {
  type CopyOptions,
  ImageCopier,
  type ImageCopierDependencies,
  shortId,
  withArchitectureOf,
} from './image-copier.ts';
import { findPrecedentImage, type Precedent } from './image-precedents.ts';
import type { NodeEngine } from '../pool/node-engine.ts';

const LOOK_UP_DEADLINE_MS = 60_000;

export interface SupplyOptions extends CopyOptions {
  /**
   * The node pulls registry images itself, with its service's credentials. It gets no copy of one that another node
   * pulled for itself, which those credentials may not cover.
   */
  readonly isForTask?: boolean;
}

/** The last source of an image or of sent files. */
export interface ArtifactBackups {
  /** Resolves with its ID on the node, or undefined if no backup has it. Throws DockerError. */
  restore(artifact: Artifact, target: NodeEngine, options: CopyOptions): Promise<string | undefined>;
}

interface ImageSupplyDependencies extends ImageCatalogDependencies, Omit<ImageCopierDependencies, 'pool'> {
  readonly backups: ArtifactBackups;
}

/** Makes a reference mean the same image on one engine as in the cluster. */
export class ImageSupply {
  readonly catalog: ImageCatalog;
  private readonly pool: EnginePool;
  private readonly copier: ImageCopier;
  private readonly neededIds: ImageCopierDependencies['neededIds'];
  private readonly backups: ArtifactBackups;
  /** By image ID. One node gets the image from the backups, and the others from that node. */
  private readonly restores = new Map<string, { readonly turn: Permits; userCount: number }>();
  private readonly lookUps = new Map<string, Promise<ImageScan>>();

  constructor(dependencies: ImageSupplyDependencies) {
    this.backups = dependencies.backups;
    this.pool = dependencies.pool;
    this.catalog = new ImageCatalog(dependencies);
    this.copier = new ImageCopier(dependencies);
    this.neededIds = dependencies.neededIds;
  }

  /** In the containerd image store, a build deletes the image whose last name it takes. Throws DockerError. */
  async prepareForBuild(engine: NodeEngine, signal: AbortSignal): Promise<void> {
    const neededIds = this.neededIds();
    if (neededIds.size > 0) await keepImages(engine, neededIds, signal);
  }

  /**
   * False when the cluster has no such image, and a registry may be asked. Throws DockerError when the copy fails, or
   * when the name belongs to the cluster and its image cannot be had.
   */
  async ensure(engine: NodeEngine, reference: string, options: SupplyOptions): Promise<boolean> {
    const { signal } = options;
    const [record, local] = await Promise.all([
      this.catalog.recordOf(reference, signal),
      inspectImage(engine, reference, signal),
    ]);
    const isDigest = reference.includes('@');
    if (local !== undefined && (isDigest || local.Id === (record?.imageId ?? reference))) return true;
    const isLastResort = options.isForTask === true && record === undefined;
    const scan = await (isLastResort ? this.sharedLookUp(reference) : this.catalog.lookUp(reference, signal));
    const image = scan.inventory.find(reference);
    if (image === undefined) {
      const restoredId = isOwnName(record) ? await this.restore(engine, record.imageId, options) : undefined;
      if (restoredId !== undefined)
        return this.giveName(engine, restoredId, { reference, name: record?.id, record }, options);
      refuseLost(reference, scan);
      return false;
    }
    if (local?.Id === image.id) return true;
    const name = scan.inventory.nameIn(reference);
    const isRecorded = Boolean(record?.imageId);
    const isInRegistry = name !== undefined && (isRecorded ? record?.inRegistry === true : wasPulled(image, name));
    const isForeign = name !== undefined && !this.hasPlatformOf(engine, image);
    // Nodes of another architecture have their own image under a name that the cluster did not build or load.
    if (isForeign && local !== undefined && !isRecorded) return true;
    // An archive does not carry digests, and has one platform only.
    if (isDigest || (isInRegistry && isForeign)) return options.isForTask !== true && pull(engine, name ?? '', signal);
    if (options.isForTask === true && !isRecorded && mayBePrivate(image, name)) return false;
    const isThere = image.copies.some(({ nodeId }) => nodeId === engine.nodeId);
    const localId = isThere ? image.id : await this.copier.copy(record?.imageId || image.id, engine, options);
    return this.giveName(engine, localId, { reference, name, record }, options);
  }

  /** `record` is the name's from before the copy. */
  private async giveName(
    engine: NodeEngine,
    localId: string,
    { reference, name, record }: { reference: string; name: string | undefined; record: ImageName | undefined },
    options: SupplyOptions,
  ): Promise<boolean> {
    const { signal } = options;
    if (name === undefined) return true;
    // A rebuild during the copy wins.
    const current = await this.catalog.recordOf(name, signal);
    if (current?.imageId !== record?.imageId) return this.ensure(engine, reference, options);
    await tagImage(engine, localId, name, signal);
    return true;
  }

  /**
   * Copies the image to which a service is pinned, and names it if the name still means it. Returns its ID on the
   * engine, or undefined if it was pushed since, so that the name can be followed. Throws DockerError as `ensure` does.
   */
  async copyPinned(
    engine: NodeEngine,
    reference: string,
    imageId: string,
    options: CopyOptions,
  ): Promise<string | undefined> {
    const { signal } = options;
    const known = await this.catalog.recordOf(reference, signal);
    if (known?.imageId === imageId && known.inRegistry) return undefined;
    const { inventory, silent } = await this.sharedLookUp(imageId);
    const isLost = inventory.equivalentsOf(imageId).length === 0;
    const localId = await (isLost
      ? this.restore(engine, imageId, options)
      : this.copier.copy(imageId, engine, options));
    if (localId === undefined) {
      const subject = `image ${reference} (${shortId(imageId)}) was built or loaded in the cluster`;
      throw lostImage(subject, silent, 'Build or load it again, and then deploy again or update with --force');
    }
    const record = await this.catalog.recordOf(reference, signal);
    if (record?.imageId === imageId) await tagImage(engine, localId, record.id, signal);
    return localId;
  }

  /**
   * Copies the image that a node of the same architecture ran for a service. It gets no name: an archive cannot carry a
   * digest, and a tag would give the image to other services. Returns its ID on the engine, if a node still has it.
   */
  async copyPrecedent(
    engine: NodeEngine,
    reference: string,
    precedents: readonly Precedent[],
    options: CopyOptions,
  ): Promise<string | undefined> {
    const peers = new Map(withArchitectureOf(engine, this.pool.engines()).map((peer) => [peer.nodeId, peer]));
    const candidates = precedents.flatMap(({ nodeId, containerId }) => {
      const peer = peers.get(nodeId);
      return peer === undefined ? [] : [{ engine: peer, containerId }];
    });
    const imageId = await findPrecedentImage(candidates, reference, options.signal);
    return imageId === undefined ? undefined : await this.copier.copy(imageId, engine, options);
  }

  /** For an image that no node was found to have. Returns its ID on the engine, or undefined if no backup has it. */
  private async restore(engine: NodeEngine, imageId: string, options: CopyOptions): Promise<string | undefined> {
    const { signal } = options;
    const shared = this.restores.get(imageId) ?? { turn: new Permits(1), userCount: 0 };
    this.restores.set(imageId, shared);
    shared.userCount += 1;
    try {
      return await shared.turn.hold(signal, async () => {
        const { inventory } = await this.catalog.lookUp(imageId, signal);
        if (inventory.equivalentsOf(imageId).length > 0) return this.copier.copy(imageId, engine, options);
        const localId = await this.backups.restore({ imageId }, engine, options);
        if (localId !== undefined) await tagImage(engine, localId, keepNameOf(imageId), signal);
        return localId;
      });
    } finally {
      shared.userCount -= 1;
      if (shared.userCount === 0) this.restores.delete(imageId);
    }
  }

  /** A service with a misspelt image makes every node ask, and each question would go to every node. */
  private sharedLookUp(reference: string): Promise<ImageScan> {
    const lookUp =
      this.lookUps.get(reference) ??
      this.catalog.lookUp(reference, timeoutSignal(LOOK_UP_DEADLINE_MS)).finally(() => this.lookUps.delete(reference));
    this.lookUps.set(reference, lookUp);
    return lookUp;
  }

  private hasPlatformOf(target: NodeEngine, { copies }: InventoryImage): boolean {
    const holders = copies.map(({ nodeId }) => this.pool.engine(nodeId));
    return withArchitectureOf(target, holders).length > 0;
  }
}

/** Throws DockerError if the name was given to an image of the cluster, which no node in the scan has. */
export function refuseLost(reference: string, { records, silent }: ImageScan): void {
  const name = listedImageName(reference);
  const record = records.find(({ id }) => id === name);
  if (!isOwnName(record)) return;
  const subject = `image ${record.id} (${shortId(record.imageId)}) was built or loaded in the cluster`;
  throw lostImage(subject, silent, `Build, load or pull it again, or release the name with "docker rmi ${record.id}"`);
}

function lostImage(subject: string, silent: ImageScan['silent'], remedy: string): DockerError {
  if (silent.length === 0) return new DockerError(409, `${subject}, and no node has it any more. ${remedy}`);
  const reasons = silent.map(({ warning }) => warning).join('; ');
  return new DockerError(503, `${subject}, and no node that answers has it (${reasons})`);
}

/** Whether the name was given to an image of the cluster, which no registry has. */
export function isOwnName(record: ImageName | undefined): record is ImageName {
  return record !== undefined && record.imageId !== '' && !record.inRegistry;
}

/** The containerd image store lists its id as a digest of every image, so there only a registry's host is evidence. */
export function wasPulled({ id, digests }: InventoryImage, name: string): boolean {
  const hasHost = parseImageReference(name)?.domain !== '';
  return digests.some((digest) => repositoryOf(digest) === repositoryOf(name) && (hasHost || !digest.endsWith(id)));
}

/**
 * Whether the image may have been pulled with credentials, under this name or, if it is asked for by ID, under any.
 * Where the containerd store leaves that open, only a name without a namespace is safe: those are public on Docker Hub.
 */
function mayBePrivate(image: InventoryImage, name: string | undefined): boolean {
  return image.digests.some(
    (digest) =>
      (name === undefined || repositoryOf(digest) === repositoryOf(name)) &&
      (wasPulled(image, digest) || repositoryOf(digest).includes('/')),
  );
}

/** Without credentials. A client that has some pulls when it is told that the image is missing. */
async function pull(engine: NodeEngine, fromImage: string, signal: AbortSignal): Promise<boolean> {
  try {
    await completeOperation(engine, { method: 'POST', path: '/images/create', query: { fromImage }, signal });
    return true;
  } catch (error) {
    if (error instanceof DockerError && error.status !== 503) return false;
    throw error;
  }
}
