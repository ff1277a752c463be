// Copies sent files between the nodes' stores. Nothing in Raft says where they are, so the nodes are asked.
import { addAbortSignal, type Duplex } from 'node:stream';
import { FileChannel, relayTransfer } from '@skep/adapter-docker/transfer';
import { messageOf } from '@skep/base';
import type { FilesEnd, SpreadFilesResponse } from '@skep/contracts';
import { filesKeyOf, type SentFilesKey } from '@skep/objects';
import { timeoutSignal } from '@skep/ports';
import type { EnginePool } from '../pool/engine-pool.ts';

const COPIES_MIN = 2;
const COPY_MS_MAX = 30 * 60_000;

export type FilePool = Pick<EnginePool, 'askAll' | 'dial'>;

/** The keys of the sets on each node that has answered, by node ID. */
export type FileInventory = ReadonlyMap<string, readonly string[]>;

/** With `keep`, the nodes may delete all other sets. */
export async function takeInventory(
  pool: FilePool,
  signal: AbortSignal,
  keep?: readonly string[],
): Promise<FileInventory> {
  const { answers } = await pool.askAll(
    ({ node }, within) =>
      withEnd(pool, { nodeId: node.id, stack: '' }, within, (stream) =>
        new FileChannel(stream).ask({ inventory: keep ? { keep } : {} }),
      ).catch(() => undefined),
    signal,
  );
  return new Map(answers.flatMap(({ engine, value }) => (value?.held ? [[engine.nodeId, value.held] as const] : [])));
}

/** Copies the files to those of `nodeIds` that have answered, and to others until two nodes have them. */
export async function spreadFiles(
  pool: FilePool,
  inventory: FileInventory,
  files: SentFilesKey & { readonly nodeIds: readonly string[] },
  signal: AbortSignal,
): Promise<SpreadFilesResponse> {
  const holders = [...inventory].flatMap(([nodeId, keys]) => (keys.includes(filesKeyOf(files)) ? [nodeId] : []));
  // A node with an earlier version lacks only what has changed.
  const rankOf = (nodeId: string): number =>
    files.nodeIds.includes(nodeId)
      ? 0
      : inventory.get(nodeId)?.some((key) => key.startsWith(`${files.stack}/`))
        ? 1
        : 2;
  const others = [...inventory.keys()].filter((id) => !holders.includes(id)).sort((a, b) => rankOf(a) - rankOf(b));
  const failures: Record<string, string> = {};
  for (const targetId of holders.length === 0 ? [] : others) {
    if (holders.length >= COPIES_MIN && !files.nodeIds.includes(targetId)) break;
    await copyFromAny(pool, { ...files, sourceIds: holders, targetId }, signal).then(
      () => holders.push(targetId),
      (error: unknown) => (failures[targetId] = messageOf(error)),
    );
  }
  return { nodeIds: holders, failures };
}

async function copyFromAny(
  pool: FilePool,
  copy: SentFilesKey & { readonly sourceIds: readonly string[]; readonly targetId: string },
  signal: AbortSignal,
): Promise<void> {
  const {
    stack,
    filesId,
    targetId,
    sourceIds: [nodeId = '', ...sourceIds],
  } = copy;
  const within = AbortSignal.any([signal, timeoutSignal(COPY_MS_MAX)]);
  try {
    const storedId = await withEnd(pool, { nodeId: targetId, stack }, within, (target) =>
      withEnd(pool, { nodeId, stack, sentFilesId: filesId }, within, (source) =>
        relayTransfer(source, target, () => undefined),
      ),
    );
    if (storedId !== filesId) throw new Error(`node ${nodeId} has a damaged list of the files`);
  } catch (error) {
    if (sourceIds.length === 0) throw error;
    await copyFromAny(pool, { ...copy, sourceIds }, signal);
  }
}

async function withEnd<T>(
  pool: FilePool,
  { nodeId, ...files }: FilesEnd & { readonly nodeId: string },
  signal: AbortSignal,
  use: (stream: Duplex) => Promise<T>,
): Promise<T> {
  const stream = (await pool.dial({ nodeId, transfer: { files } }, signal)).on('error', () => undefined);
  return use(addAbortSignal(signal, stream)).finally(() => stream.destroy());
}
