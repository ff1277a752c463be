import { type ContainerEngine, EngineError } from '@skep/ports';
import type { Permits } from '@skep/adapter-system';
import type { ImageFetcher } from '../images/image-fetcher.ts';
import type { ImageRecord } from '../images/image-record.ts';

/** Attempts at one pull, with growing waits: about half a minute in all. Another node may then have more luck. */
export const PULL_ATTEMPTS_MAX = 6;
/** Each progress report is a write to the store; updates wait at least minutes for progress. */
export const PULL_NEWS_PERIOD_MS = 30_000;

export interface ImageDependencies {
  readonly engine: ContainerEngine;
  /**
   * What its registry wants to know, as of now: asked at each pull, so that renewed credentials count at once.
   * Undefined while the managers have not said it to this process.
   */
  readonly registryAuthOf: (serviceId: string) => string | undefined;
  /** Told of every image that is used or was pulled. */
  readonly images: Pick<ImageRecord, 'notePulled' | 'noteUsed'>;
  /** Without it, images come from registries only. */
  readonly fetcher?: Pick<ImageFetcher, 'meaningOf' | 'isCurrent' | 'noteObtained' | 'fetch'> | undefined;
  /** By the wall clock. */
  readonly nowMs: () => number;
  /** Bounds the pulls that run at a time. */
  readonly pulls: Permits;
}

/** An image, with the task that entitles this node to a copy and the service that has the registry's credentials. */
export interface ImageNeed {
  readonly image: string;
  readonly taskId: string;
  readonly serviceId: string;
}

/** Told before a pull begins, with no bytes yet, and of how far it has come as often as the engine tells. */
export type OnPull = (pulledBytes: number) => void;

/** Makes sure that an image is here. An image that is here is used, unless the pool means another one. */
export async function prepareImage(
  parts: ImageDependencies,
  need: ImageNeed,
  signal: AbortSignal,
  onPull: OnPull,
): Promise<void> {
  const { engine, fetcher } = parts;
  const { image } = need;
  const isHere = async (): Promise<boolean> => {
    const id = await engine.findImage(image, signal);
    const meant = fetcher?.meaningOf(image);
    return id !== undefined && (meant === undefined || fetcher?.isCurrent(meant, id) === true);
  };
  // Before it is looked for, so that it is not taken for unused in between.
  parts.images.noteUsed(image, parts.nowMs());
  if (await isHere()) return;
  onPull(0);
  await parts.pulls.hold(signal, async () => {
    // Another task may have pulled it while this one waited its turn.
    if (await isHere()) return;
    const meant = fetcher?.meaningOf(image);
    const { inRegistry } = await obtainImage(parts, need, signal, onPull);
    const id = await engine.findImage(image, signal);
    if (id === undefined) return;
    if (meant !== undefined) fetcher?.noteObtained(meant, id);
    // The collector removes only what a registry can give back.
    if (inRegistry) parts.images.notePulled({ reference: image, id, usedAtMs: parts.nowMs() });
  });
}

/** A name of the pool is copied from another node. Any other is pulled, and looked for on other nodes if that fails. */
async function obtainImage(
  parts: ImageDependencies,
  need: ImageNeed,
  signal: AbortSignal,
  onPull: OnPull,
): Promise<{ readonly inRegistry: boolean }> {
  const { image } = need;
  const meant = parts.fetcher?.meaningOf(image);
  const fetch = async (): Promise<boolean> => (await parts.fetcher?.fetch(need, signal, onPull)) ?? false;
  if (meant !== undefined && (await (meant.inRegistry ? fetch().catch(() => false) : fetch()))) return meant;
  try {
    await pullImage(parts, need, signal, onPull);
    return { inRegistry: true };
  } catch (error) {
    const mayBeOnNode = meant === undefined && !image.includes('@') && !signal.aborted;
    if (mayBeOnNode && (await fetch().catch(() => false))) return { inRegistry: false };
    throw error;
  }
}

async function pullImage(
  parts: ImageDependencies,
  need: ImageNeed,
  signal: AbortSignal,
  onPull: OnPull,
): Promise<void> {
  const registryAuth = parts.registryAuthOf(need.serviceId);
  try {
    await parts.engine.pullImage(need.image, registryAuth ?? '', signal, onPull);
  } catch (error) {
    const isRefused = error instanceof EngineError && error.code === 'image-not-found';
    if (registryAuth !== undefined || !isRefused) throw error;
    // A registry says the same of an image that is not there and of one that it shows to others only.
    throw new EngineError('failed', `${error.message} (without credentials from the managers)`, 'temporary', {
      cause: error,
    });
  }
}
