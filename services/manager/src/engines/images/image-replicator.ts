import { compareText } from '@skep/base';
import type { LoneImage, MachineUsage, Node } from '@skep/contracts';
import { DockerError, type ImageSummary, keptIdsOf } from '@skep/docker-api';
import { deepEqual, formerVersions, hostnameOf } from '@skep/objects';
import { timeoutSignal } from '@skep/ports';
import { updateOf } from '@skep/store';
import { KeyedJobs, type LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import { proposeUntilApplied } from '../../state/reconcile/propose-changes.ts';
import { inspectCopy } from '../pool/engine-images.ts';
import type { EnginePool } from '../pool/engine-pool.ts';
import type { ImageSupply } from './image-supply.ts';
import { computeImageUses, type ImageUse, ownImageIdOf } from './running-images.ts';
import { type Candidate, computeRoom, COPIES_MIN, isDeploying, needsCopyOn, rankCandidates } from './spare-copies.ts';

const PERIOD_MS = 2_000;
/** How soon the deletion of a copy on an engine is noticed. */
const CHECK_PERIOD_MS = 60_000;
/** How long copying waits for a deploy, so that a stuck one does not leave its images on one node for good. */
const DEPLOY_WAIT_MS_MAX = 5 * 60_000;
/**
 * How long copies must be lacking before that counts. Longer than a worker's restart, and than it takes for a change on
 * a disk to reach the leader.
 */
const SETTLE_MS = 60_000;
const RETRY_MS_MAX = 10 * 60_000;
const LIST_DEADLINE_MS = 60_000;
const COPY_DEADLINE_MS = 60 * 60_000;
const FAILED_COPIES_MAX = 3;
const REASON_LENGTH_MAX = 500;
const LONE_IMAGES_MAX = 200;

export interface ImageReplicatorDependencies extends LoopDependencies {
  readonly pool: Pick<EnginePool, 'askAll' | 'engine' | 'engines'>;
  readonly images: Pick<ImageSupply, 'copyPinned'>;
  readonly usages: { machineOf(nodeId: string): MachineUsage | undefined };
}

interface Watch {
  dueAtMs: number;
  /** Nodes whose copies were enough at the last check. While they have the image, no other is asked. */
  holderIds: readonly string[];
  lackingSinceMs?: number | undefined;
}

/** Why a node did not get a copy. */
interface Obstacle {
  readonly reason: string;
  readonly wasTried: boolean;
}

/**
 * Runs on the leader. Keeps the built, pushed and loaded images of services on two nodes, with one copy at a time.
 * Only the engines know where images are. The store gets just the images that stay alone, for the list of problems.
 */
export class ImageReplicator extends KeyedJobs<ImageReplicatorDependencies> {
  readonly name = 'image-replicator';
  /** By image ID. */
  private readonly watches = new Map<string, Watch>();
  private nodesKey = '';
  /** The copies that the nodes' reports of their disks may not include yet. */
  private recentCopies: { readonly nodeId: string; readonly sizeBytes: number; readonly atMs: number }[] = [];

  constructor(dependencies: ImageReplicatorDependencies) {
    super(dependencies, { delayMs: PERIOD_MS });
  }

  protected async runJob(_key: string, signal: AbortSignal): Promise<number> {
    await this.reconcile(signal);
    return PERIOD_MS;
  }

  async reconcile(signal: AbortSignal): Promise<void> {
    const { store, pool, clock } = this.dependencies;
    const usesById = Map.groupBy(computeImageUses(store.view), ({ imageId }) => imageId);
    for (const imageId of this.watches.keys()) if (!usesById.has(imageId)) this.watches.delete(imageId);
    await this.record((items) => items.filter(({ imageId }) => usesById.has(imageId)), signal);
    if (usesById.size === 0) return;
    const nodesKey = String(pool.engines().map(({ node }) => [node.id, node.spec.availability]));
    if (nodesKey !== this.nodesKey) {
      for (const watch of this.watches.values()) watch.dueAtMs = Math.min(watch.dueAtMs, clock.monotonicMs());
    }
    this.nodesKey = nodesKey;
    for (const [imageId, uses] of usesById) {
      const watch = this.watches.get(imageId) ?? { dueAtMs: clock.monotonicMs(), holderIds: [] };
      this.watches.set(imageId, watch);
      const overdueMs = clock.monotonicMs() - watch.dueAtMs;
      // A service may have changed during the copy of another image.
      const use = uses.find(({ service }) => store.view.get('service', service.id) === service);
      if (use === undefined || overdueMs < 0) continue;
      if (overdueMs < DEPLOY_WAIT_MS_MAX && uses.some(({ service }) => isDeploying(store.view, service))) continue;
      watch.dueAtMs = clock.monotonicMs() + CHECK_PERIOD_MS;
      if (!(await this.isStillHeld(imageId, watch, signal))) await this.repair(use, watch, signal);
    }
  }

  private async isStillHeld(imageId: string, { holderIds }: Watch, signal: AbortSignal): Promise<boolean> {
    if (holderIds.length < COPIES_MIN) return false;
    const { holders, others } = await this.locate(imageId, signal, holderIds);
    return !others.some((node) => needsCopyOn(node, holders));
  }

  private async repair(use: ImageUse, watch: Watch, signal: AbortSignal): Promise<void> {
    const { pool, clock } = this.dependencies;
    const { imageId } = use;
    const { holders, others } = await this.locate(imageId, signal);
    const isLost = holders.length === 0 && clock.monotonicMs() - (watch.lackingSinceMs ?? Infinity) >= SETTLE_MS;
    const failures = isLost ? await this.recover(use, holders, others, signal) : [];
    const lacking = others.filter((node) => !holders.includes(node));
    const obstacles = [...failures, ...(await this.spread(use, holders, lacking, signal))];
    const nowMs = clock.monotonicMs();
    const isLacking = pool
      .engines()
      .some(({ node }) => !holders.some(({ id }) => id === node.id) && needsCopyOn(node, holders));
    watch.holderIds = isLacking ? [] : holders.slice(0, COPIES_MIN).map(({ id }) => id);
    watch.lackingSinceMs = isLacking ? (watch.lackingSinceMs ?? nowMs) : undefined;
    const lackingMs = nowMs - (watch.lackingSinceMs ?? nowMs);
    if (isLacking) {
      const isCostly = obstacles.some(({ wasTried }) => wasTried);
      watch.dueAtMs = nowMs + (isCostly ? Math.min(lackingMs, RETRY_MS_MAX) : Math.min(lackingMs / 4, CHECK_PERIOD_MS));
    }
    const reasons = obstacles.map(({ reason }) => reason).sort();
    const found = { imageId, nodeId: holders[0]?.id ?? '', reason: reasons.join('; ').slice(0, REASON_LENGTH_MAX) };
    await this.record((items) => {
      const rest = items.filter((item) => item.imageId !== imageId);
      if (!isLacking || holders.length >= COPIES_MIN) return rest;
      // Nodes that do not answer, as after an election, neither raise nor resolve a problem.
      return lackingMs < SETTLE_MS || others.length === 0 ? items : [...rest, found];
    }, signal);
  }

  /** Brings a lost image back from the backups, as for a job that has no task to ask for it. Its size is unknown. */
  private async recover(
    use: ImageUse,
    holders: Node[],
    others: readonly Node[],
    signal: AbortSignal,
  ): Promise<readonly Obstacle[]> {
    const [best] = await this.candidatesAmong(others, use, signal);
    if (best === undefined) return [];
    const obstacle = await this.copy(use, 0, best.node, signal);
    if (obstacle !== undefined) return [obstacle];
    holders.push(best.node);
    return [];
  }

  /** Copies the image until enough nodes have it, and adds them to `holders`. */
  private async spread(
    use: ImageUse,
    holders: Node[],
    others: readonly Node[],
    signal: AbortSignal,
  ): Promise<readonly Obstacle[]> {
    const [source] = holders;
    if (source === undefined || !others.some((node) => needsCopyOn(node, holders))) return [];
    const sizeBytes = await this.measure(use.imageId, source, signal);
    if (sizeBytes === undefined) return [{ reason: `node ${hostnameOf(source)} does not list it`, wasTried: false }];
    const obstacles: Obstacle[] = [];
    for (const candidate of await this.candidatesAmong(others, use, signal)) {
      if (!needsCopyOn(candidate.node, holders)) continue;
      const obstacle = await this.copy(use, sizeBytes, candidate.node, signal);
      if (obstacle === undefined) holders.push(candidate.node);
      else obstacles.push(obstacle);
      if (obstacles.filter(({ wasTried }) => wasTried).length === FAILED_COPIES_MAX) break;
    }
    return obstacles;
  }

  private async copy(use: ImageUse, sizeBytes: number, node: Node, within: AbortSignal): Promise<Obstacle | undefined> {
    const { pool, images, clock } = this.dependencies;
    const roomBytes = this.roomOn(node);
    if (roomBytes === undefined || roomBytes < sizeBytes) {
      const problem = roomBytes === undefined ? 'does not report its free disk space' : 'has too little disk space';
      return { reason: `node ${hostnameOf(node)} ${problem}`, wasTried: false };
    }
    const signal = AbortSignal.any([within, timeoutSignal(COPY_DEADLINE_MS)]);
    try {
      await images.copyPinned(pool.engine(node.id), use.image, use.imageId, { signal, isLowPriority: true });
      this.recentCopies.push({ nodeId: node.id, sizeBytes, atMs: clock.monotonicMs() });
      return undefined;
    } catch (error) {
      if (!(error instanceof DockerError) || within.aborted) throw error;
      return { reason: error.message, wasTried: true };
    }
  }

  private async candidatesAmong(
    nodes: readonly Node[],
    { service, imageId }: ImageUse,
    signal: AbortSignal,
  ): Promise<readonly Candidate[]> {
    const earlierId = formerVersions(service)
      .map(({ spec }) => ownImageIdOf(this.dependencies.store.view, spec.task.container))
      .find((id) => id !== imageId);
    const earlier = earlierId === undefined ? [] : (await this.locate(earlierId, signal)).holders;
    const candidates = nodes.map((node) => ({
      node,
      roomBytes: this.roomOn(node),
      hasEarlierVersion: earlier.some(({ id }) => id === node.id),
    }));
    return rankCandidates(candidates, service);
  }

  private roomOn({ id }: Node): number | undefined {
    const { usages, clock } = this.dependencies;
    this.recentCopies = this.recentCopies.filter(({ atMs }) => clock.monotonicMs() - atMs < SETTLE_MS);
    const recentBytes = this.recentCopies.reduce((sum, copy) => sum + (copy.nodeId === id ? copy.sizeBytes : 0), 0);
    return computeRoom(usages.machineOf(id), recentBytes);
  }

  /** Sorts the nodes that answer. With `askedIds`, the rest count as lacking the image. */
  private async locate(
    imageId: string,
    signal: AbortSignal,
    askedIds?: readonly string[],
  ): Promise<Record<'holders' | 'others', Node[]>> {
    const { answers } = await this.dependencies.pool.askAll(
      async (engine, within) => askedIds?.includes(engine.nodeId) !== false && inspectCopy(engine, imageId, within),
      signal,
    );
    return {
      holders: answers.flatMap(({ engine, value }) => (value ? engine.node : [])),
      others: answers.flatMap(({ engine, value }) => (value ? [] : engine.node)),
    };
  }

  /** The image's size, from the image list: an inspection in the containerd store gives only the compressed size. */
  private async measure(imageId: string, holder: Node, within: AbortSignal): Promise<number | undefined> {
    const signal = AbortSignal.any([within, timeoutSignal(LIST_DEADLINE_MS)]);
    try {
      const request = { path: '/images/json', query: { all: '1' }, signal };
      const listed = await this.dependencies.pool.engine(holder.id).json<ImageSummary[]>(request);
      return listed.find((image) => image.Id === imageId || keptIdsOf(image).includes(imageId))?.Size;
    } catch (error) {
      if (error instanceof DockerError) return undefined;
      throw error;
    }
  }

  private record(change: (items: readonly LoneImage[]) => readonly LoneImage[], signal: AbortSignal): Promise<void> {
    return proposeUntilApplied(this.dependencies, signal, () => {
      const stored = this.dependencies.store.view.cluster();
      if (stored === undefined) return undefined;
      const { loneImages: { items: before = [] } = {}, ...cluster } = stored;
      const items = change(before)
        .toSorted((a, b) => compareText(a.imageId, b.imageId))
        .slice(0, LONE_IMAGES_MAX);
      if (deepEqual(items, before)) return undefined;
      return updateOf('cluster', { ...cluster, ...(items.length > 0 && { loneImages: { items } }) });
    });
  }
}
