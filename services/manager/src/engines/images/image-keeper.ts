import { type ImageSummary, keptIdsOf } from '@skep/docker-api';
import { keepNameOf } from '@skep/objects';
import { KeyedJobs, type LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import { deleteImage, keepImages, unlessInUse } from '../pool/engine-images.ts';
import type { EnginePool } from '../pool/engine-pool.ts';
import { neededImageIds } from './image-retention.ts';
import type { NodeEngine } from '../pool/node-engine.ts';

const PERIOD_MS = 2_000;
/** How often the engines are visited while no further image is needed. */
const VISIT_PERIOD_MS = 10 * 60_000;
const VISIT_DEADLINE_MS = 60_000;
/** An image goes with its last name, and a service that was removed may be created again. */
const GRACE_MS = 60 * 60_000;

export interface ImageKeeperDependencies extends LoopDependencies {
  readonly pool: Pick<EnginePool, 'askAll'>;
}

/** Runs on the leader. Gives needed images their keep names on every engine, and removes those that nothing needs. */
export class ImageKeeper extends KeyedJobs<ImageKeeperDependencies> {
  readonly name = 'image-keeper';
  /** By image ID, when it was last needed. An entry ends with its grace period. */
  private readonly neededAtMs = new Map<string, number>();
  private readonly startedAtMs: number;
  private visitedAtMs: number;
  private needed: ReadonlySet<string> = new Set();
  /** A cluster that only runs images from registries opens no tunnel for this. */
  private hasOwnImages = false;

  constructor(dependencies: ImageKeeperDependencies) {
    super(dependencies, { delayMs: PERIOD_MS });
    this.startedAtMs = dependencies.clock.monotonicMs();
    this.visitedAtMs = this.startedAtMs;
  }

  protected async runJob(_key: string, signal: AbortSignal): Promise<number> {
    await this.reconcile(signal);
    return PERIOD_MS;
  }

  async reconcile(signal: AbortSignal): Promise<void> {
    const { store, pool, clock } = this.dependencies;
    const nowMs = clock.monotonicMs();
    const needed = neededImageIds(store.view);
    const isDue = nowMs - this.visitedAtMs >= VISIT_PERIOD_MS || [...needed].some((id) => !this.needed.has(id));
    this.needed = needed;
    for (const id of needed) this.neededAtMs.set(id, nowMs);
    for (const [id, atMs] of this.neededAtMs) if (nowMs - atMs >= GRACE_MS) this.neededAtMs.delete(id);
    this.hasOwnImages ||= needed.size > 0 || store.view.count('image') > 0;
    if (!isDue || !this.hasOwnImages) return;
    this.visitedAtMs = nowMs;
    await pool.askAll((engine, within) => this.visit(engine, within), signal, VISIT_DEADLINE_MS);
  }

  private async visit(engine: NodeEngine, signal: AbortSignal): Promise<void> {
    for (const image of await keepImages(engine, this.needed, signal)) {
      for (const id of keptIdsOf(image)) {
        if (this.mayRelease(id, image)) await unlessInUse(deleteImage(engine, keepNameOf(id), {}, signal));
      }
    }
  }

  private mayRelease(id: string, { Id, RepoTags }: ImageSummary): boolean {
    const { view } = this.dependencies.store;
    // What was needed under the previous leader is unknown.
    if (this.neededAtMs.has(id) || this.visitedAtMs - this.startedAtMs < GRACE_MS) return false;
    // An image that has a name in the cluster must stay, even if this engine does not know it by that name or ID.
    const names = view.list('image').filter(({ imageId }) => imageId === id);
    if (names.length > 0 && (Id !== id || !names.some((name) => RepoTags?.includes(name.id)))) return false;
    return !neededImageIds(view).has(id);
  }
}
