import { addAbortSignal } from 'node:stream';
import { recordFiles, recordImage } from '@skep/adapter-docker/transfer';
import { messageOf } from '@skep/base';
import type { TunnelTarget } from '@skep/contracts';
import {
  type Artifact,
  ARTIFACT_TAG,
  artifactTag,
  filesKeyOf,
  hostnameIn,
  type RepositorySnapshot,
  savedArtifacts,
  snapshotTag,
} from '@skep/objects';
import { inspectCopy } from '../../../engines/pool/engine-images.ts';
import { takeInventory } from '../../../engines/projects/file-copies.ts';
import type { LockContext } from '../restic/repository-locks.ts';
import { type Restic, ResticFailure } from '../restic/restic.ts';
import { SnapshotWriter } from '../restic/snapshot-writer.ts';

const SOURCES_TRIED_MAX = 3;

/** Copies images and sent files from the nodes into the repository, during one backup. */
export class ArtifactSaver {
  private readonly context: LockContext;
  private readonly writer: SnapshotWriter;
  private readonly signal: AbortSignal;
  private readonly clusterId: string;
  /** By an artifact's tag: why it could not be saved, or empty if the repository has it. */
  private readonly errors: Map<string, string>;

  /** `snapshots` are those in the repository. */
  constructor(context: LockContext, restic: Restic, snapshots: readonly RepositorySnapshot[]) {
    this.context = context;
    this.writer = new SnapshotWriter(context, restic, snapshots);
    this.signal = restic.options.signal;
    this.clusterId = context.store.view.cluster()?.id ?? '';
    this.errors = new Map(
      savedArtifacts(snapshots, this.clusterId).flatMap(({ tags }) => tags.map((tag) => [tag, ''])),
    );
  }

  /** Resolves with why it could not be saved, or with an empty text. Each artifact is tried once. */
  async save(artifact: Artifact): Promise<string> {
    const tag = artifactTag(artifact);
    const describe = (error: unknown): string =>
      this.signal.aborted ? 'The backup ran out of time. The next one tries again.' : messageOf(error);
    const error = this.errors.get(tag) ?? (await this.saveFromAny(artifact).catch(describe));
    this.errors.set(tag, error);
    return error;
  }

  private async saveFromAny(artifact: Artifact): Promise<string> {
    const { pool, store } = this.context;
    const tags = [ARTIFACT_TAG, snapshotTag('cluster', this.clusterId), artifactTag(artifact)];
    let problem = 'No node that answers has a copy. Bring the missing nodes back, or build, push or deploy again.';
    for (const source of (await this.sourcesOf(artifact)).slice(0, SOURCES_TRIED_MAX)) {
      const name = hostnameIn(store.view, source.nodeId);
      const record = async function* (signal: AbortSignal): AsyncGenerator<Buffer> {
        const stream = addAbortSignal(signal, await pool.dial(source, signal));
        yield* 'imageId' in artifact ? recordImage(stream) : recordFiles(stream, artifact.filesId);
      };
      try {
        await this.writer.commit(this.clusterId, [await this.writer.saveStream(ARTIFACT_TAG, record, { tags })]);
        return '';
      } catch (error) {
        if (error instanceof ResticFailure || this.signal.aborted) throw error;
        problem = `The copy from node ${name} failed: ${messageOf(error).replace(/\.$/, '')}. Check that node.`;
      }
    }
    this.signal.throwIfAborted();
    return problem;
  }

  private async sourcesOf(artifact: Artifact): Promise<readonly TunnelTarget[]> {
    const { pool } = this.context;
    if (!('imageId' in artifact)) {
      const transfer = { files: { stack: artifact.stack, sentFilesId: artifact.filesId } };
      const inventory = await takeInventory(pool, this.signal);
      return [...inventory].flatMap(([nodeId, keys]) =>
        keys.includes(filesKeyOf(artifact)) ? { nodeId, transfer } : [],
      );
    }
    const { imageId } = artifact;
    const { answers } = await pool.askAll((engine, within) => inspectCopy(engine, imageId, within), this.signal);
    // A copy with another ID has its layers in another form than the original, and may lack platforms.
    return answers
      .toSorted((a, b) => Number(b.value?.Id === imageId) - Number(a.value?.Id === imageId))
      .flatMap(({ engine: { nodeId }, value }) => (value ? { nodeId, transfer: { sentImageId: value.Id } } : []));
  }
}
