import { once } from 'node:events';
import { Transform } from 'node:stream';
import { Permits } from '@skep/adapter-system';
import { DockerError } from '@skep/docker-api';
import { keepNameOf } from '@skep/objects';
import type { Clock, Logger } from '@skep/ports';
import { completeOperation, imagePath, inspectCopy, tagImage } from './engine-images.ts';
import type { EnginePool } from './engine-pool.ts';
import type { NodeEngine } from './node-engine.ts';

/** Every byte passes through this process, which also has heartbeats to send. */
const COPIES_AT_A_TIME = 4;
const SOURCES_TRIED_MAX = 3;
/** An engine is silent for minutes while it packs or unpacks a large image, so an idle copy pings both ends. */
const IDLE_CHECK_MS = 2_000;
/** Longer than an election, during which no tunnel opens. */
const PING_DEADLINE_MS = 5_000;
const FAILED_PINGS_MAX = 2;

export interface ImageCopierDependencies {
  readonly pool: Pick<EnginePool, 'askAll'>;
  /** The IDs of the images that get a keep name. */
  readonly neededIds: () => ReadonlySet<string>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface CopyOptions {
  readonly signal: AbortSignal;
  /** Such copies leave one permit to admins and tasks. */
  readonly isForNonAdmin?: boolean;
  readonly onProgress?: ((copiedBytes: number) => void) | undefined;
}

interface SharedCopy {
  readonly result: Promise<string>;
  readonly stop: AbortController;
  readonly waiters: Set<CopyOptions>;
}

/** Streams images from one engine into another. */
export class ImageCopier {
  private readonly dependencies: ImageCopierDependencies;
  private readonly permits = new Permits(COPIES_AT_A_TIME);
  private readonly nonAdminPermits = new Permits(COPIES_AT_A_TIME - 1);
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

  private start(imageId: string, target: NodeEngine, { isForNonAdmin }: CopyOptions): SharedCopy {
    const stop = new AbortController();
    const waiters = new Set<CopyOptions>();
    const onProgress = (copiedBytes: number): void => {
      for (const waiter of waiters) waiter.onProgress?.(copiedBytes);
    };
    const options = { signal: stop.signal, onProgress };
    const run = (): Promise<string> => this.permits.hold(stop.signal, () => this.copyFromAny(imageId, target, options));
    return { stop, waiters, result: isForNonAdmin === true ? this.nonAdminPermits.hold(stop.signal, run) : run() };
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
    for (const source of sources.toSorted((a, b) => loadOf(a) - loadOf(b)).slice(0, SOURCES_TRIED_MAX)) {
      const fields = { imageId, source: source.name, target: target.name };
      this.senders.push(source);
      try {
        const sourceId = localIds.get(source.nodeId) ?? imageId;
        const { loadedId, sizeBytes } = await this.transfer(sourceId, source, target, options);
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

  private async transfer(
    imageId: string,
    source: NodeEngine,
    target: NodeEngine,
    options: CopyOptions,
  ): Promise<{ readonly loadedId: string; readonly sizeBytes: number }> {
    const ended = new AbortController();
    const signal = AbortSignal.any([options.signal, ended.signal]);
    let sizeBytes = 0;
    const body = new Transform({
      transform: (chunk: Buffer, _encoding, done) => {
        sizeBytes += chunk.length;
        options.onProgress?.(sizeBytes);
        done(null, chunk);
      },
    });
    // Once the source has sent everything, it may fail.
    const ends = (): readonly NodeEngine[] => (body.writableEnded ? [target] : [source, target]);
    this.watch(ends, () => sizeBytes, signal).catch((error: unknown) => ended.abort(error));
    try {
      const archive = await source.open({ path: imagePath(imageId, '/get'), signal });
      archive.once('error', () => ended.abort(new DockerError(503, `the connection to node ${source.name} was lost`)));
      archive.pipe(body);
      const headers = { 'content-type': 'application/x-tar' };
      const load = { method: 'POST', path: '/images/load', query: { quiet: '1' }, headers, body, signal };
      const loadedId = /Loaded image ID: (sha256:[0-9a-f]{64})/.exec(await completeOperation(target, load))?.[1];
      return { loadedId: loadedId ?? imageId, sizeBytes };
    } catch (error) {
      throw ended.signal.aborted ? ended.signal.reason : error;
    } finally {
      ended.abort();
    }
  }

  /** Rejects when no bytes move and an engine does not answer. */
  private async watch(ends: () => readonly NodeEngine[], moved: () => number, signal: AbortSignal): Promise<void> {
    let failures = 0;
    while (!signal.aborted) {
      const before = moved();
      await this.dependencies.clock.sleep(IDLE_CHECK_MS, signal);
      try {
        const within = AbortSignal.any([signal, AbortSignal.timeout(PING_DEADLINE_MS)]);
        const idle = moved() === before ? ends() : [];
        await Promise.all(idle.map((engine) => engine.json({ method: 'HEAD', path: '/_ping', signal: within })));
        failures = 0;
      } catch (error) {
        failures += 1;
        if (failures === FAILED_PINGS_MAX) throw error;
      }
    }
  }
}

export function withArchitectureOf(target: NodeEngine, engines: readonly NodeEngine[]): readonly NodeEngine[] {
  const architectureOf = ({ node }: NodeEngine): string | undefined => node.description?.platform.architecture;
  return engines.filter((engine) => architectureOf(engine) === architectureOf(target));
}

export function shortId(imageId: string): string {
  return imageId.replace('sha256:', '').slice(0, 12);
}
