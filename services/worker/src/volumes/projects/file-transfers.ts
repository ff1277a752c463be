import { type Duplex, duplexPair } from 'node:stream';
import { FileChannel, fileReaderOf, type Message, sendFiles, toTransferError } from '@skep/adapter-docker/transfer';
import type { FilesEnd } from '@skep/contracts';
import { findSetProblem, type SentFilesKey } from '@skep/objects';
import { timeoutSignal } from '@skep/ports';
import type { FileStore } from './file-store.ts';
import type { ProjectVolumes } from './project-volumes.ts';

const COMPARE_MS_MAX = 100_000;

export interface FileTransferDependencies {
  readonly store: FileStore;
  readonly volumes: Pick<ProjectVolumes, 'compare' | 'list'>;
  readonly onKeep: (keys: readonly string[]) => void;
  readonly onStored: (files: SentFilesKey) => Promise<void>;
}

/** The stream for a tunnel to this node's sent files. The managers have checked the caller's right to `end`. */
export function openFileTransfer(parts: FileTransferDependencies, end: FilesEnd): Duplex {
  const [outer, inner] = duplexPair();
  outer.on('error', () => undefined).once('close', () => inner.destroy());
  inner.once('close', () => inner.writableEnded || outer.destroy());
  const channel = new FileChannel(inner);
  serve(parts, end, channel).then(
    (answer) => channel.end(answer),
    (error: unknown) => channel.fail(toTransferError(error)),
  );
  return outer;
}

async function serve(
  parts: FileTransferDependencies,
  { stack, sentFilesId: filesId }: FilesEnd,
  channel: FileChannel,
): Promise<Message> {
  const { store, volumes } = parts;
  if (filesId !== undefined) {
    await sendFiles(channel, await store.read({ stack, filesId }), (file) => store.blobOf(stack, file));
    return {};
  }
  const { inventory, fileSet: set, compare, listVolume, listSet } = await channel.read();
  if (stack === '') {
    if (inventory?.keep) parts.onKeep(inventory.keep);
    return { held: await store.keys() };
  }
  if (listSet !== undefined) return { fileSet: await store.read({ stack, filesId: listSet }) };
  const signal = AbortSignal.any([channel.signal, timeoutSignal(COMPARE_MS_MAX)]);
  if (listVolume !== undefined) {
    const given = await volumes.list({ stack, volume: listVolume }, signal);
    return given ? { volumeFiles: { given } } : {};
  }
  const problem = set ? findSetProblem(set) : 'the list of files is missing';
  if (!set || problem !== undefined) throw new Error(problem);
  if (compare) {
    const unapplied = await volumes.compare({ ...compare, stack, set }, signal);
    if (unapplied && compare.overwriteId) await store.grant({ ...compare, stack }, compare.forced.map(String));
    return unapplied ? { unapplied } : {};
  }
  const loadedId = await store.add(stack, set, async (lacking) => {
    await channel.write({ want: lacking.map(({ digest }) => digest) });
    return fileReaderOf(channel);
  });
  await parts.onStored({ stack, filesId: loadedId });
  return { loadedId };
}
