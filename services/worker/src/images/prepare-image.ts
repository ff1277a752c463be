import { type ContainerEngine, EngineError } from '@skep/ports';
import type { Permits } from '@skep/adapter-system';
import type { Task } from '@skep/contracts';
import { keepNameOf } from '@skep/objects';
import type { ImageCopy, ImageFetcher } from './image-fetcher.ts';
import type { ImageRecord } from './image-record.ts';
import type { OnPull, OnReceived, PullTraffic } from './pull-traffic.ts';

/** Attempts at one pull, with growing waits: about half a minute in all. Another node may then have more luck. */
export const PULL_ATTEMPTS_MAX = 6;
/** How often a pull reports progress. Each report is a write to the store, and updates wait minutes for one. */
export const PULL_NEWS_PERIOD_MS = 30_000;

export interface ImageDependencies {
  readonly engine: ContainerEngine;
  /**
   * Returns the credentials for the image's registry. Called for each pull, so that renewed ones apply at once.
   * Undefined until the managers have sent them to this process.
   */
  readonly registryAuthOf: (need: ImageNeed) => string | undefined;
  /** Told of every image that is used or was pulled. */
  readonly images: Pick<ImageRecord, 'notePulled' | 'noteUsed'>;
  /** Without it, images come from registries only. */
  readonly fetcher?: Pick<ImageFetcher, 'meaningOf' | 'isCurrent' | 'noteObtained' | 'fetch'> | undefined;
  /** By the wall clock. */
  readonly nowMs: () => number;
  /** Bounds the pulls that run at a time. */
  readonly pulls: Permits;
  readonly traffic: PullTraffic;
}

/** An image, with the task that entitles this node to a copy and the service that has the registry's credentials. */
export interface ImageNeed {
  readonly image: string;
  /** The ID of the exact image to run, even if the name now refers to another one. */
  readonly imageId?: string | undefined;
  readonly taskId: string;
  readonly serviceId: string;
}

/** Where an image came from. `unnamedId` is set for a copy that the engine knows only by its ID. */
interface ImageOrigin {
  readonly inRegistry: boolean;
  readonly unnamedId?: string | undefined;
}

/**
 * Makes sure that the engine has an image, and returns the reference to create a container from. A local image is used
 * as it is, unless the cluster records a different image for that name.
 */
export async function prepareImage(
  parts: ImageDependencies,
  need: ImageNeed,
  signal: AbortSignal,
  onPull: OnPull,
): Promise<string> {
  const { engine, fetcher } = parts;
  const { image, imageId } = need;
  const pinned = imageId === undefined ? undefined : await preparePinned(parts, { ...need, imageId }, signal, onPull);
  if (pinned !== undefined) return pinned;
  const isHere = async (): Promise<boolean> => {
    const id = await engine.findImage(image, signal);
    const meant = fetcher?.meaningOf(image);
    if (id === undefined) return false;
    if (meant === undefined || fetcher?.isCurrent(meant, id) === true) return true;
    return id === (await engine.findImage(keepNameOf(meant.imageId), signal));
  };
  const obtain = async (onProgress: OnReceived): Promise<string> => {
    // Another task may have pulled it while this one waited its turn.
    if (await isHere()) return image;
    const meant = fetcher?.meaningOf(image);
    const { inRegistry, unnamedId } = await obtainImage(parts, need, signal, onProgress);
    if (unnamedId !== undefined) return unnamedId;
    const id = await engine.findImage(image, signal);
    if (id === undefined) return image;
    if (meant !== undefined) fetcher?.noteObtained(meant, id);
    // Record it for garbage collection only if it can be pulled from a registry again.
    if (inRegistry) parts.images.notePulled({ reference: image, id, usedAtMs: parts.nowMs() });
    return image;
  };
  // Mark it as used first, so that the collector does not remove it just after it was found.
  parts.images.noteUsed(image, parts.nowMs());
  if (await isHere()) return image;
  return await parts.traffic.follow(onPull, (onProgress) => parts.pulls.hold(signal, () => obtain(onProgress)));
}

/**
 * Gets an image that is pinned by ID. Returns its name if that refers to it on this engine, and otherwise its ID.
 * Undefined if no copy was obtained, in which case the caller goes by the name.
 */
async function preparePinned(
  parts: ImageDependencies,
  { image, imageId, taskId }: ImageNeed & { readonly imageId: string },
  signal: AbortSignal,
  onPull: OnPull,
): Promise<string | undefined> {
  const { engine, fetcher } = parts;
  const find = async (): Promise<string | undefined> =>
    (await engine.findImage(imageId, signal)) ?? engine.findImage(keepNameOf(imageId), signal);
  const fetch = async (onProgress: OnReceived): Promise<string | undefined> =>
    (await fetcher?.fetch({ taskId, image, pinnedId: imageId }, signal, onProgress))?.unnamedId;
  const obtain = async (onProgress: OnReceived): Promise<string | undefined> => (await find()) ?? fetch(onProgress);
  const localId =
    (await find()) ??
    (await parts.traffic.follow(onPull, (onProgress) => parts.pulls.hold(signal, () => obtain(onProgress))));
  if (localId === undefined) return undefined;
  const isNamed = async (): Promise<boolean> => (await engine.findImage(image, signal)) === localId;
  if (await isNamed()) return image;
  // Fetching also points the local name at this image. If that fails, the task runs it by ID.
  if (fetcher?.meaningOf(image)?.imageId === imageId) await fetch(() => undefined).catch(() => undefined);
  return (await isNamed()) ? image : localId;
}

/** The task with the reference that `prepareImage` returned. */
export function withImage(task: Task, image: string): Task {
  return { ...task, spec: { ...task.spec, container: { ...task.spec.container, image } } };
}

/** An image set in the cluster is copied from another node. Any other is pulled, or copied if the pull fails. */
async function obtainImage(
  parts: ImageDependencies,
  need: ImageNeed,
  signal: AbortSignal,
  onPull: OnReceived,
): Promise<ImageOrigin> {
  const { taskId, image } = need;
  const meant = parts.fetcher?.meaningOf(image);
  const fetch = async (acceptsUnnamed: boolean): Promise<ImageCopy | undefined> =>
    await parts.fetcher?.fetch({ taskId, image, acceptsUnnamed }, signal, onPull);
  if (meant !== undefined) {
    const copy = await (meant.inRegistry ? fetch(false).catch(() => undefined) : fetch(false));
    if (copy !== undefined) return meant;
  }
  try {
    await pullImage(parts, need, signal, onPull);
    return { inRegistry: true };
  } catch (error) {
    const copy = meant === undefined && !signal.aborted ? await fetch(true).catch(() => undefined) : undefined;
    if (copy === undefined) throw error;
    return { inRegistry: false, unnamedId: copy.unnamedId };
  }
}

async function pullImage(
  parts: ImageDependencies,
  need: ImageNeed,
  signal: AbortSignal,
  onPull: OnReceived,
): Promise<void> {
  const registryAuth = parts.registryAuthOf(need);
  try {
    await parts.engine.pullImage(need.image, registryAuth ?? '', signal, onPull);
  } catch (error) {
    const isRefused = error instanceof EngineError && error.code === 'image-not-found';
    if (registryAuth !== undefined || !isRefused) throw error;
    // Registries report a private image as missing. Retry, because the credentials may still arrive.
    throw new EngineError('failed', `${error.message} (without credentials from the managers)`, 'temporary', {
      cause: error,
    });
  }
}
