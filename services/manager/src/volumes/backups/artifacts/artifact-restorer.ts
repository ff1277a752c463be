import { addAbortSignal } from 'node:stream';
import { replayRecording } from '@skep/adapter-docker/transfer';
import { Permits } from '@skep/adapter-system';
import { evictOldest, messageOf } from '@skep/base';
import { DockerError } from '@skep/docker-api';
import { type Artifact, ARTIFACT_TAG, artifactTag, runTagOf, savedArtifacts } from '@skep/objects';
import { timeoutSignal } from '@skep/ports';
import type { CopyOptions } from '../../../engines/images/image-copier.ts';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import type { VolumeDataContext } from '../../local-volumes/volume-data-context.ts';
import { onAnyNode, ResticUnavailable } from '../restic/any-node.ts';
import { repositoryOf } from '../restic/repository.ts';
import { Restic, ResticFailure } from '../restic/restic.ts';
import { outputOf } from '../restic/streamed-output.ts';

/** Every byte passes through this process, which also has heartbeats to send. */
const RESTORES_AT_A_TIME = 2;
const RESTORE_DEADLINE_MS = 3_600_000;
/** A task whose image is lost is replaced every few seconds, and each would run restic. */
const MISS_MS = 60_000;
const MISSES_MAX = 1_000;

/** A snapshot's ID changes when it is tagged, and its run tag does not. */
interface Found {
  readonly engine: NodeEngine;
  readonly runTag: string;
}

/** Copies an image or sent files from the backup repository to a node. */
export class ArtifactRestorer {
  private readonly context: Pick<VolumeDataContext, 'store' | 'pool' | 'clock' | 'random' | 'logger'>;
  private readonly permits = new Permits(RESTORES_AT_A_TIME);
  /** Until when a repository is taken to lack an artifact. */
  private readonly missedUntilMs = new Map<string, number>();

  constructor(context: ArtifactRestorer['context']) {
    this.context = context;
  }

  /** Resolves with its ID on the node, or undefined if no backup has it. Throws DockerError. */
  async restore(artifact: Artifact, target: NodeEngine, options: CopyOptions): Promise<string | undefined> {
    const { store, clock } = this.context;
    const settings = store.view.cluster()?.backups;
    if (settings === undefined) return undefined;
    const key = `${settings.repository} ${artifactTag(artifact)}`;
    const signal = AbortSignal.any([options.signal, timeoutSignal(RESTORE_DEADLINE_MS)]);
    try {
      return await this.permits.hold(signal, async () => {
        if (clock.monotonicMs() < (this.missedUntilMs.get(key) ?? 0)) return undefined;
        const found = await this.find(artifact, target, signal);
        if (found !== undefined) return this.copy(artifact, found, target, { ...options, signal });
        this.missedUntilMs.set(key, clock.monotonicMs() + MISS_MS);
        evictOldest(this.missedUntilMs, MISSES_MAX);
        return undefined;
      });
    } catch (cause) {
      const problem = `no node that answers has a copy, and restoring one from the backups failed: ${messageOf(cause)}`;
      throw new DockerError(503, problem, { cause });
    }
  }

  private async find(artifact: Artifact, target: NodeEngine, signal: AbortSignal): Promise<Found | undefined> {
    const { store, pool } = this.context;
    const { isDirectory } = repositoryOf(store.view);
    const engines = [target, ...pool.engines().filter(({ nodeId }) => nodeId !== target.nodeId)];
    const search = { wasRead: false };
    const findOn = async (engine: NodeEngine): Promise<Found | undefined> => {
      // Another node may have the key to the repository, or the directory with the backup.
      const snapshots = await this.resticOn(engine, signal)
        .snapshots()
        .catch((error: unknown) => {
          throw error instanceof ResticFailure ? new ResticUnavailable(error.message) : error;
        });
      search.wasRead = true;
      const saved = savedArtifacts(snapshots, store.view.cluster()?.id ?? '');
      const snapshot = saved.findLast(({ tags }) => tags.includes(artifactTag(artifact)));
      if (snapshot === undefined && isDirectory) throw new ResticUnavailable(`Node ${engine.name} has no such backup.`);
      return snapshot && { engine, runTag: runTagOf(snapshot) };
    };
    return onAnyNode(engines, findOn).catch((error: unknown) => {
      if (search.wasRead && error instanceof ResticUnavailable) return undefined;
      throw error;
    });
  }

  private async copy(
    artifact: Artifact,
    found: Found,
    target: NodeEngine,
    { signal, onProgress }: CopyOptions,
  ): Promise<string> {
    const { pool, logger } = this.context;
    const end = 'imageId' in artifact ? {} : { files: { stack: artifact.stack } };
    const stream = addAbortSignal(signal, await pool.dial({ nodeId: target.nodeId, transfer: end }, signal));
    const dump = ['dump', '--no-lock', '--tag', found.runTag, 'latest', `/${ARTIFACT_TAG}`];
    const loadedId = await replayRecording(
      stream,
      (within) => outputOf(this.resticOn(found.engine, within), dump, within),
      (transfer) => onProgress?.({ copiedBytes: transfer.doneBytes, transfer }),
    ).finally(() => stream.destroy());
    if ('filesId' in artifact && loadedId !== artifact.filesId) throw new Error('the backup has other files');
    logger.info('artifact-restored', { artifact: artifactTag(artifact), target: target.name });
    return loadedId;
  }

  private resticOn(engine: NodeEngine, signal: AbortSignal): Restic {
    const { store, random } = this.context;
    return new Restic(engine, repositoryOf(store.view), random.objectId(), { signal });
  }
}
