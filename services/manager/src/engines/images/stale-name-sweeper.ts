import type { ImageName } from '@skep/contracts';
import { keptIdsOf } from '@skep/docker-api';
import { claimantsOf, hasWorker, keepNameOf } from '@skep/objects';
import { timeoutSignal } from '@skep/ports';
import { type ChangeEvent, removalOf, updateOf } from '@skep/store';
import { KeyedJobs, type LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import { proposeChanges } from '../../state/reconcile/propose-changes.ts';
import { deleteImage, inspectImage, tagImage, unlessInUse } from '../pool/engine-images.ts';
import type { EnginePool } from '../pool/engine-pool.ts';
import { imageReferencesOf, neededImageIds } from './image-retention.ts';

const PERIOD_MS = 2_000;
const REMOVAL_DEADLINE_MS = 30_000;
const PARALLEL_NAMES_MAX = 4;
/** How long an engine may take to set a name after a limited user last claimed it. */
export const CLAIM_MS = 60 * 60_000;

export interface StaleNameSweeperDependencies extends LoopDependencies {
  readonly pool: Pick<EnginePool, 'engines'>;
}

/** Runs on the leader. Finishes `docker rmi` on the nodes that missed it, and forgets names without images. */
export class StaleNameSweeper extends KeyedJobs<StaleNameSweeperDependencies> {
  readonly name = 'stale-name-sweeper';

  constructor(dependencies: StaleNameSweeperDependencies) {
    super(dependencies, { parallelMax: PARALLEL_NAMES_MAX, delayMs: PERIOD_MS });
  }

  protected override initialKeys(): Iterable<string> {
    return this.dependencies.store.view.list('image').flatMap(({ id, imageId }) => (imageId === '' ? [id] : []));
  }

  protected override follow({ kind, object }: ChangeEvent): void {
    if (kind === 'image' && object.imageId === '') this.mark(object.id);
  }

  protected async runJob(id: string, signal: AbortSignal): Promise<number | undefined> {
    const { store, logger } = this.dependencies;
    const record = store.view.get('image', id);
    if (record?.imageId !== '') return undefined;
    const isClaim = claimantsOf(record) !== undefined;
    if (isClaim && record.staleNodeIds.length === 0) return this.expire(record, signal);
    const removals = await Promise.allSettled(
      record.staleNodeIds.map((nodeId) => this.removeOn(nodeId, record, signal)),
    );
    const staleNodeIds = record.staleNodeIds.filter((_, index) => removals[index]?.status === 'rejected');
    const change =
      staleNodeIds.length === 0 && !isClaim
        ? removalOf('image', record)
        : updateOf('image', { ...record, staleNodeIds });
    if (staleNodeIds.length < record.staleNodeIds.length) await proposeChanges(store, [change], logger);
    return PERIOD_MS;
  }

  /** A claim stays while an engine has the name, or cannot be asked. Returns the time until the next check. */
  private async expire(record: ImageName, within: AbortSignal): Promise<number> {
    const { store, pool, clock, logger } = this.dependencies;
    const leftMs = record.meta.updatedAtMs + CLAIM_MS - clock.wallTimeMs();
    if (leftMs > 0) return Math.min(leftMs, CLAIM_MS);
    const signal = AbortSignal.any([within, timeoutSignal(REMOVAL_DEADLINE_MS)]);
    const answers = await Promise.allSettled(pool.engines().map((engine) => inspectImage(engine, record.id, signal)));
    const lackingCount = answers.filter((one) => one.status === 'fulfilled' && one.value === undefined).length;
    const engineCount = store.view.list('node').filter(hasWorker).length;
    if (lackingCount < engineCount) return CLAIM_MS;
    await proposeChanges(store, [removalOf('image', record)], logger);
    return PERIOD_MS;
  }

  /** Rejects while the node cannot be asked. */
  private async removeOn(nodeId: string, record: ImageName, within: AbortSignal): Promise<void> {
    const { store, pool } = this.dependencies;
    if (store.view.get('node', nodeId) === undefined) return;
    const engine = pool.engines().find((candidate) => candidate.nodeId === nodeId);
    if (engine === undefined) throw new Error(`node ${nodeId} cannot be asked`);
    const signal = AbortSignal.any([within, timeoutSignal(REMOVAL_DEADLINE_MS)]);
    const image = await inspectImage(engine, record.id, signal);
    if (image === undefined || store.view.get('image', record.id) !== record) return;
    // The image may have another name in the cluster, and must then outlive this one.
    const other = store.view.list('image').find(({ imageId }) => imageId === image.Id);
    if (other !== undefined) await tagImage(engine, image.Id, other.id, signal);
    else if (imageReferencesOf(store.view.list('service'), store.view.list('revision')).has(image.Id)) {
      // An engine deletes an image with its last name, and a service is pinned to this one.
      await tagImage(engine, image.Id, keepNameOf(image.Id), signal);
    }
    await deleteImage(engine, record.id, { force: true }, signal);
    // Otherwise a keep name would hold the disk space for another hour.
    for (const id of keptIdsOf(image)) {
      const isNamed = store.view.list('image').some(({ imageId }) => imageId === id);
      if (isNamed || neededImageIds(store.view).has(id)) continue;
      await unlessInUse(deleteImage(engine, keepNameOf(id), {}, signal));
    }
  }
}
