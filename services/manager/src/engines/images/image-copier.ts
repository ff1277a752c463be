import { once } from 'node:events';
import { Permits } from '@skep/adapter-system';
import { DockerError } from '@skep/docker-api';
import { keepNameOf } from '@skep/objects';
import { inspectCopy, tagImage } from '../pool/engine-images.ts';
import type { EnginePool } from '../pool/engine-pool.ts';
import { type CopyProgress, relayImage, type RelayDependencies } from './image-relay.ts';
import type { NodeEngine } from '../pool/node-engine.ts';

/** Every byte passes through this process, which also has heartbeats to send. */
const COPIES_AT_A_TIME = 4;
const SOURCES_TRIED_MAX = 3;

export interface ImageCopierDependencies extends RelayDependencies {
  readonly pool: Pick<EnginePool, 'askAll'>;
  /** The IDs of the images that get a keep name. */
  readonly neededIds: () => ReadonlySet<string>;
}

export interface CopyOptions {
  readonly signal: AbortSignal;
  /** For prefetches, and users who are not admins. Such copies leave one permit to the others. */
  readonly isLowPriority?: boolean;
  readonly onProgress?: ((progress: CopyProgress) => void) | undefined;
}

interface SharedCopy {
  readonly result: Promise<string>;
  readonly stop: AbortController;
  readonly waiters: Set<CopyOptions>;
  /** Aborted once a caller with normal priority waits for the copy. */
  readonly promoted: AbortController;
  progress?: CopyProgress;
}

/** Copies images between engines. It chooses the source, and limits and shares the copies. */
export class ImageCopier {
  private readonly dependencies: ImageCopierDependencies;
  private readonly permits = new Permits(COPIES_AT_A_TIME);
  private readonly lowPriorityPermits = new Permits(COPIES_AT_A_TIME - 1);
  private readonly copies = new Map<string, SharedCopy>();
  /** One entry for each copy that a node is sending. */
  private readonly senders: NodeEngine[] = [];

  constructor(dependencies: ImageCopierDependencies) {
    this.dependencies = dependencies;
  }

  /**
   * Gives the target the image, with at most its keep name. Concurrent calls share one copy until all have given up.
   * Resolves with the image's id on the target, which differs if its engine has another kind of image store.
   */
  async copy(imageId: string, target: NodeEngine, options: CopyOptions): Promise<string> {
    options.signal.throwIfAborted();
    const key = `${target.nodeId} ${imageId}`;
    const shared = this.copies.get(key) ?? this.start(imageId, target, options);
    const waiter = { ...options };
    this.copies.set(key, shared);
    shared.waiters.add(waiter);
    if (options.isLowPriority !== true) shared.promoted.abort();
    if (shared.progress !== undefined) waiter.onProgress?.(shared.progress);
    const abandoned = once(options.signal, 'abort', { signal: shared.stop.signal }).then(() => {
      throw new DockerError(503, `the copy of image ${shortId(imageId)} to node ${target.name} was cancelled`);
    });
    try {
      return await Promise.race([shared.result, abandoned]);
    } finally {
      shared.waiters.delete(waiter);
      if (shared.waiters.size === 0) {
        this.copies.delete(key);
        shared.stop.abort();
      }
    }
  }

  private start(imageId: string, target: NodeEngine, { isLowPriority }: CopyOptions): SharedCopy {
    const [stop, promoted] = [new AbortController(), new AbortController()];
    const waiters = new Set<CopyOptions>();
    const onProgress = (progress: CopyProgress): void => {
      shared.progress = progress;
      for (const waiter of waiters) waiter.onProgress?.(progress);
    };
    const options = { signal: stop.signal, onProgress };
    let copying: Promise<string> | undefined;
    const run = (): Promise<string> =>
      (copying ??= this.permits.hold(stop.signal, () => this.copyFromAny(imageId, target, options)));
    // A promotion ends the wait for the first permit.
    const result =
      isLowPriority === true
        ? this.lowPriorityPermits.hold(AbortSignal.any([stop.signal, promoted.signal]), run).catch(run)
        : run();
    const shared: SharedCopy = { stop, waiters, promoted, result };
    return shared;
  }

  private async copyFromAny(imageId: string, target: NodeEngine, options: CopyOptions): Promise<string> {
    const { pool, neededIds, logger } = this.dependencies;
    // Asked only now: nodes that received the image while this copy waited are sources too.
    const { answers } = await pool.askAll((engine, within) => inspectCopy(engine, imageId, within), options.signal);
    const holders = answers.filter(({ value }) => value !== undefined).map(({ engine }) => engine);
    const localIds = new Map(answers.map(({ engine, value }) => [engine.nodeId, value?.Id]));
    const presentId = localIds.get(target.nodeId);
    if (presentId !== undefined) return presentId;
    const loadOf = (engine: NodeEngine): number => this.senders.filter((sender) => sender === engine).length;
    let problem = 'no node that has it answers';
    // In the containerd store an image has one ID on all architectures, but a node has only the layers of its own.
    const peers = withArchitectureOf(target, holders);
    const sources = peers.length > 0 ? peers : holders;
    // A copy with another ID has the layers in another form than the original.
    const rankOf = ({ nodeId }: NodeEngine): number => (localIds.get(nodeId) === imageId ? 0 : 1);
    const ranked = sources.toSorted((a, b) => rankOf(a) - rankOf(b) || loadOf(a) - loadOf(b));
    for (const source of ranked.slice(0, SOURCES_TRIED_MAX)) {
      const fields = { imageId, source: source.name, target: target.name };
      this.senders.push(source);
      try {
        const sourceId = localIds.get(source.nodeId) ?? imageId;
        const { loadedId, sizeBytes } = await relayImage(this.dependencies, { ...options, sourceId, source, target });
        if (neededIds().has(imageId)) await tagImage(target, loadedId, keepNameOf(imageId), options.signal);
        logger.info('image-copied', { ...fields, sizeBytes });
        return loadedId;
      } catch (error) {
        if (!(error instanceof DockerError) || options.signal.aborted) throw error;
        logger.warn('image-copy-failed', { ...fields, error: error.message });
        problem = error.message;
      } finally {
        this.senders.splice(this.senders.indexOf(source), 1);
      }
    }
    throw new DockerError(503, `cannot copy image ${shortId(imageId)} to node ${target.name}: ${problem}`);
  }
}

export function withArchitectureOf(target: NodeEngine, engines: readonly NodeEngine[]): readonly NodeEngine[] {
  const architectureOf = ({ node }: NodeEngine): string | undefined => node.description?.platform.architecture;
  return engines.filter((engine) => architectureOf(engine) === architectureOf(target));
}

export function shortId(imageId: string): string {
  return imageId.replace('sha256:', '').slice(0, 12);
}
