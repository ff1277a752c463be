import type { ImageName } from '@skep/contracts';
import { keepNameOf } from '@skep/objects';
import type { Clock, Logger, Runnable } from '@skep/ports';
import type { StoreAction } from '@skep/store';
import { PROPOSAL_DEADLINE_MS } from '../../state/reconcile/propose-changes.ts';
import type { ReplicatedStore } from '../../state/replicated-store.ts';
import { deleteImage, inspectImage, tagImage } from '../pool/engine-images.ts';
import type { EnginePool } from '../pool/engine-pool.ts';
import { imageReferencesOf } from './image-retention.ts';

const PERIOD_MS = 2_000;
const REMOVAL_DEADLINE_MS = 30_000;

export interface StaleNameSweeperDependencies {
  readonly store: ReplicatedStore;
  readonly pool: Pick<EnginePool, 'engines'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Runs on the leader. Finishes `docker rmi` on the nodes that missed it, and then forgets the name. */
export class StaleNameSweeper implements Runnable {
  readonly name = 'stale-name-sweeper';
  private readonly dependencies: StaleNameSweeperDependencies;

  constructor(dependencies: StaleNameSweeperDependencies) {
    this.dependencies = dependencies;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { store, clock, logger } = this.dependencies;
    while (!signal.aborted) {
      await clock.sleep(PERIOD_MS, signal);
      for (const { id } of store.view.list('image').filter(({ imageId }) => imageId === '')) {
        // The next round tries again.
        await this.sweep(id, signal).catch((error: unknown) => logger.debug('stale-image-name-kept', { id, error }));
      }
    }
  }

  private async sweep(id: string, signal: AbortSignal): Promise<void> {
    const { store } = this.dependencies;
    const record = store.view.get('image', id);
    if (record?.imageId !== '' || signal.aborted) return;
    const removals = await Promise.allSettled(
      record.staleNodeIds.map((nodeId) => this.removeOn(nodeId, record, signal)),
    );
    const staleNodeIds = record.staleNodeIds.filter((_, index) => removals[index]?.status === 'rejected');
    if (staleNodeIds.length === record.staleNodeIds.length) return;
    const action: StoreAction =
      staleNodeIds.length === 0
        ? { action: 'remove', kind: 'image', id }
        : { action: 'update', kind: 'image', object: { ...record, staleNodeIds } };
    const preconditions = [{ kind: 'image', id, versionIndex: record.meta.versionIndex } as const];
    await store.propose({ preconditions, actions: [action] }, { deadlineMs: PROPOSAL_DEADLINE_MS });
  }

  /** Rejects while the node cannot be asked. */
  private async removeOn(nodeId: string, record: ImageName, within: AbortSignal): Promise<void> {
    const { store, pool } = this.dependencies;
    if (store.view.get('node', nodeId) === undefined) return;
    const engine = pool.engines().find((candidate) => candidate.nodeId === nodeId);
    if (engine === undefined) throw new Error(`node ${nodeId} cannot be asked`);
    const signal = AbortSignal.any([within, AbortSignal.timeout(REMOVAL_DEADLINE_MS)]);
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
  }
}
