import { evictOldest } from '@skep/base';
import type { PoolImage } from '@skep/contracts';
import { deepEqual, listedImageName } from '@skep/objects';
import type { PulledImage } from '@skep/task-machine';
import { readSavedState, writeSavedState } from '../base/saved-state.ts';

/** More are not remembered: those pulled first are then no longer Skep's to remove. */
const IMAGES_MAX = 10_000;

interface SavedImages {
  readonly format: 1;
  readonly images: readonly PulledImage[];
  readonly poolImages?: readonly PoolImage[];
}

/**
 * Which images this worker pulled, on disk. Only these may be removed again. A record that is lost or unreadable costs
 * no more than that: what it held is taken for somebody else's.
 */
export class ImageRecord {
  private readonly path: string;
  private images = new Map<string, PulledImage>();
  private pool: readonly PoolImage[] = [];
  private isChanged = false;

  constructor(path: string) {
    this.path = path;
  }

  get all(): readonly PulledImage[] {
    return [...this.images.values()];
  }

  /** As the managers last said. A restarted worker prepares its tasks before it has a session. */
  get poolImages(): readonly PoolImage[] {
    return this.pool;
  }

  async load(): Promise<void> {
    const shape = { images: [{ reference: 'string' }], 'poolImages?': [{ name: 'string' }] } as const;
    const saved = await readSavedState<SavedImages>(this.path, shape);
    if (saved === undefined) return;
    this.images = new Map(saved.images.map((image) => [image.reference, image]));
    this.pool = saved.poolImages ?? [];
  }

  /** The worker has pulled this. */
  notePulled(image: PulledImage): void {
    this.images.delete(image.reference);
    this.images.set(image.reference, image);
    evictOldest(this.images, IMAGES_MAX);
    this.isChanged = true;
  }

  /** A task needs this. Nothing to note when somebody else brought it. */
  noteUsed(reference: string, nowMs: number): void {
    const found = this.images.get(reference);
    if (found === undefined) return;
    this.images.set(reference, { ...found, usedAtMs: nowMs });
    this.isChanged = true;
  }

  /** A name that was built or loaded in the cluster cannot be pulled again, so its image is no longer removable. */
  notePoolImages(images: readonly PoolImage[]): void {
    if (deepEqual(images, this.pool)) return;
    this.pool = images;
    this.isChanged = true;
    const own = new Set<string | undefined>(images.filter(({ inRegistry }) => !inRegistry).map(({ name }) => name));
    for (const reference of this.images.keys()) if (own.has(listedImageName(reference))) this.forget(reference);
  }

  forget(reference: string): void {
    this.isChanged = this.images.delete(reference) || this.isChanged;
  }

  /** Writes what has changed, the whole file at a time. */
  async save(): Promise<void> {
    if (!this.isChanged) return;
    this.isChanged = false;
    const saved: SavedImages = { format: 1, images: this.all, ...(this.pool.length > 0 && { poolImages: this.pool }) };
    try {
      await writeSavedState(this.path, saved);
    } catch (error) {
      this.isChanged = true;
      throw error;
    }
  }
}
