import { join } from 'node:path';
import {
  type FileSystem,
  type KeyFileLock,
  KeyRing,
  type LogStoreOptions,
  NodeFileSystem,
  readDataKeys,
  SegmentedLogStore,
  writeDataKeys,
} from '@skep/adapter-log-store';
import { mustExist } from '@skep/base';
import { renewMemberFile, type SealedDirectory } from './member-file.ts';

interface SealingOptions {
  /** Stands in while the directory has no data.key. */
  readonly dataKey?: Uint8Array;
  readonly fileSystem?: FileSystem;
  readonly lock?: KeyFileLock;
}

/** A raft directory with the keys in its data.key. */
export async function openSealedDirectory(
  raftDirectory: string,
  { dataKey: standIn, fileSystem = new NodeFileSystem(), lock }: SealingOptions = {},
): Promise<SealedDirectory> {
  const kept = await readDataKeys(fileSystem, raftDirectory, lock);
  const [dataKey, ...earlier] = kept ?? [mustExist(standIn, `the data key in ${raftDirectory}`)];
  return { raftDirectory, fileSystem, keys: KeyRing.of(dataKey, earlier) };
}

/**
 * The log store of a raft directory, sealed with the keys in its data.key and keeping those of later rotations there.
 *
 * Invariant: once this has resolved, the member file beside the log is sealed with the current key whenever the log
 * store gives up an earlier one.
 */
export async function createLogStore(
  raftDirectory: string,
  options: SealingOptions &
    Partial<Pick<LogStoreOptions, 'keepOldSnapshots' | 'segmentBytes' | 'preallocationBytes'>> = {},
): Promise<SegmentedLogStore> {
  const directory = await openSealedDirectory(raftDirectory, options);
  // An older program has left it plain, or a rotation was cut off before it came to this.
  await renewMemberFile(directory);
  const { fileSystem, keys } = directory;
  const { keepOldSnapshots, segmentBytes, preallocationBytes } = options;
  return new SegmentedLogStore({
    directory: join(raftDirectory, 'log'),
    dataKey: keys.current.dataKey,
    earlierDataKeys: keys.earlier.map(({ dataKey }) => dataKey),
    saveDataKeys: async (dataKeys) => {
      await writeDataKeys(fileSystem, raftDirectory, dataKeys, options.lock);
      const [current, ...earlier] = dataKeys;
      await renewMemberFile({ ...directory, keys: KeyRing.of(mustExist(current, 'a data key'), earlier) });
    },
    fileSystem,
    ...(keepOldSnapshots !== undefined && { keepOldSnapshots }),
    ...(segmentBytes !== undefined && { segmentBytes }),
    ...(preallocationBytes !== undefined && { preallocationBytes }),
  });
}
