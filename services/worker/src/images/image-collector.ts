import type { FormerImage, ImageCollection } from '@skep/contracts';
import { parseImageReference, registryOf, resolveImageCollection, withDefaultTag } from '@skep/objects';
import { type Clock, type ContainerEngine, type DiskUsage, EngineError, type Logger, type Runnable } from '@skep/ports';
import { computeRemovableImages, mustCollect, type PulledImage } from '@skep/task-machine';
import { WakeSignal } from '../base/wake-signal.ts';
import type { ImageRecord } from './image-record.ts';

/** How often the disk is looked at; it fills up over hours. */
const PERIOD_MS = 60_000;
/** While it stays too full: a task may end, or a container leave, and let go of an image at any time. */
const STILL_FULL_PERIOD_MS = 5_000;
/** Removed in one round. The next round goes on, so that none holds the engine for long. */
const REMOVALS_PER_ROUND_MAX = 50;
/** How long a registry's answer holds. Each question counts against its rate limit. */
const ANSWER_LIFETIME_MS = 6 * 3_600_000;

/** What the node must keep, and when to begin. */
export interface CollectionOrder {
  readonly collection: ImageCollection;
  readonly references: ReadonlySet<string>;
  /** What a rollback needs, and could pull again. */
  readonly former: readonly FormerImage[];
}

export interface ImageCollectorDependencies {
  readonly engine: Pick<ContainerEngine, 'listImages' | 'removeImage' | 'diskUsage'>;
  /** Rejects unless the image's registry has it. */
  readonly findImage: (request: { image: string; registryAuth: string }, signal: AbortSignal) => Promise<unknown>;
  /** Resolves with the bytes freed. */
  readonly pruneBuildCache: (unusedMs: number, signal: AbortSignal) => Promise<number>;
  readonly record: ImageRecord;
  /**
   * Undefined until the managers have said this node's assignments and the images to keep; nothing is removed before
   * that.
   */
  readonly order: () => CollectionOrder | undefined;
  readonly observer: ImageObserver;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface ImageObserver {
  noteDiskUsage(usage: DiskUsage): void;
  noteImageRemoved(sizeBytes: number): void;
}

/**
 * Frees the engine's disk when it is too full: first images that nothing needs, then build cache, then those that a
 * rollback can pull again. It removes only images that this worker pulled, never one that a task here needs, and never
 * by force, so that the engine keeps whatever a container of anybody uses.
 */
export class ImageCollector implements Runnable {
  readonly name = 'image-collector';
  private readonly parts: ImageCollectorDependencies;
  private readonly wakeSignal: WakeSignal;
  private readonly answers = new Map<string, { readonly isThere: boolean; readonly atMs: number }>();
  private prunedAtMs = Number.NEGATIVE_INFINITY;

  constructor(parts: ImageCollectorDependencies) {
    this.parts = parts;
    this.wakeSignal = new WakeSignal(parts.clock);
  }

  /** What must be kept, or the marks, may have changed. */
  wake(): void {
    this.wakeSignal.raise();
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      let isRoomy = true;
      try {
        isRoomy = await this.round(signal);
      } catch (error) {
        // Tried again next time; a disk that fills up meanwhile shows in the metric and in failing pulls.
        if (!signal.aborted) this.parts.logger.warn('image-collection-failed', { error: String(error) });
      }
      await this.save();
      await this.wakeSignal.wait(isRoomy ? PERIOD_MS : STILL_FULL_PERIOD_MS, signal);
    }
    // An image that is not on record is nobody's to remove: the next process has to know of the latest too.
    await this.save();
  }

  private async save(): Promise<void> {
    try {
      await this.parts.record.save();
    } catch (error) {
      this.parts.logger.warn('image-record-not-saved', { error: String(error) });
    }
  }

  /** False when the disk is still too full. */
  private async round(signal: AbortSignal): Promise<boolean> {
    const { engine, record, order, observer, clock } = this.parts;
    let usage = await engine.diskUsage(signal);
    observer.noteDiskUsage(usage);
    const wanted = order();
    if (wanted === undefined) return true;
    const { highPercent, lowPercent, minimumAgeMs } = resolveImageCollection(undefined, wanted.collection);
    for (const { reference, usedAtMs } of record.all) {
      // A use that a wrong clock put in the future would keep the image until then.
      if (wanted.references.has(reference) || usedAtMs > clock.wallTimeMs())
        record.noteUsed(reference, clock.wallTimeMs());
    }
    if (!mustCollect(usage, highPercent)) return true;
    const pulled = await this.present(signal);
    const removable = computeRemovableImages(
      pulled,
      { references: wanted.references, minimumAgeMs },
      clock.wallTimeMs(),
    );
    const formerOf = ({ id }: PulledImage): readonly FormerImage[] => {
      const references = pulled.filter((other) => other.id === id).map(({ reference }) => reference);
      return order()?.former.filter(({ image }) => references.includes(image)) ?? [];
    };
    const removalOf = (image: PulledImage) => async (): Promise<boolean> => {
      for (const former of formerOf(image)) if (!(await this.canPullAgain(former, signal))) return false;
      // What was not needed a moment ago may be now.
      const needed = order()?.references;
      if (needed === undefined || needed.has(image.reference) || needed.has(image.id)) return false;
      return this.remove(image, usage, signal);
    };
    const { unneeded = [], former = [] } = Object.groupBy(removable, (image) =>
      formerOf(image).length === 0 ? 'unneeded' : 'former',
    );
    const steps = [...unneeded.map(removalOf), () => this.pruneCache(minimumAgeMs, signal), ...former.map(removalOf)];
    let removalCount = 0;
    for (const step of steps) {
      if (!(await step())) continue;
      usage = await engine.diskUsage(signal);
      observer.noteDiskUsage(usage);
      if (!mustCollect(usage, lowPercent)) return true;
      removalCount += 1;
      if (removalCount === REMOVALS_PER_ROUND_MAX) break;
    }
    return !mustCollect(usage, highPercent);
  }

  /** A registry may have deleted the image, or the credentials may have expired. Then this may be the last copy. */
  private async canPullAgain({ image, credentials }: FormerImage, signal: AbortSignal): Promise<boolean> {
    const { findImage, clock, logger } = this.parts;
    const nowMs = clock.monotonicMs();
    for (const [key, { atMs }] of this.answers) if (nowMs - atMs >= ANSWER_LIFETIME_MS) this.answers.delete(key);
    const registryAuth = credentials?.registryAuth ?? '';
    const key = `${image} ${registryAuth}`;
    const known = this.answers.get(key);
    if (known !== undefined) return known.isThere;
    const isThere = await findImage({ image, registryAuth }, signal).then(
      () => true,
      (error: unknown) => {
        logger.info('image-not-confirmed', { image, error: String(error) });
        return false;
      },
    );
    this.answers.set(key, { isThere, atMs: nowMs });
    return isThere;
  }

  /** False when it frees nothing. */
  private async pruneCache(minimumAgeMs: number, signal: AbortSignal): Promise<boolean> {
    const { pruneBuildCache, clock, logger } = this.parts;
    if (clock.monotonicMs() - this.prunedAtMs < PERIOD_MS) return false;
    this.prunedAtMs = clock.monotonicMs();
    try {
      const sizeBytes = await pruneBuildCache(minimumAgeMs, signal);
      if (sizeBytes > 0) logger.info('build-cache-pruned', { sizeBytes });
      return sizeBytes > 0;
    } catch (error) {
      if (!(error instanceof EngineError) || signal.aborted) throw error;
      logger.warn('build-cache-not-pruned', { error: error.message });
      return false;
    }
  }

  /** The recorded images that the engine has; those that are gone, or are another image by now, are forgotten. */
  private async present(signal: AbortSignal): Promise<readonly PulledImage[]> {
    const { engine, record } = this.parts;
    const listed = new Map((await engine.listImages(signal)).map((image) => [image.id, image.references]));
    const present: PulledImage[] = [];
    for (const image of record.all) {
      if (listed.get(image.id)?.some((known) => isSameReference(known, image.reference))) present.push(image);
      else record.forget(image.reference);
    }
    return present;
  }

  /** False when the engine keeps it. */
  private async remove(image: PulledImage, usage: DiskUsage, signal: AbortSignal): Promise<boolean> {
    const { engine, record, observer, logger } = this.parts;
    const found = (await engine.listImages(signal)).find(({ id }) => id === image.id);
    // One that was pulled by digest is known to the engine by name and digest alone.
    const reference = found?.references.find((each) => isSameReference(each, image.reference));
    try {
      if (reference !== undefined) await engine.removeImage(reference, signal);
    } catch (error) {
      if (!(error instanceof EngineError) || error.code !== 'conflict') throw error;
      logger.debug('image-kept', { image: image.reference, error: error.message });
      return false;
    }
    record.forget(image.reference);
    const sizeBytes = found?.sizeBytes ?? 0;
    observer.noteImageRemoved(sizeBytes);
    const usedPercent = Math.round((usage.usedBytes * 100) / usage.totalBytes);
    logger.info('image-removed', { image: image.reference, sizeBytes, usedPercent });
    return true;
  }
}

/**
 * Whether the engine's name for an image is the one that was pulled. The engine lists `name:tag@digest` as
 * `name@digest`, and Docker Hub's images by their short names.
 */
export function isSameReference(known: string, pulled: string): boolean {
  return canonicalReference(known) === canonicalReference(pulled);
}

function canonicalReference(image: string): string {
  const reference = parseImageReference(withDefaultTag(image));
  if (reference === undefined) return image;
  const registry = registryOf(image);
  const path = registry === 'docker.io' ? reference.path.replace(/^library\//, '') : reference.path;
  return `${registry}/${path}${reference.digest === '' ? `:${reference.tag}` : `@${reference.digest}`}`;
}
