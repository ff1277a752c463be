import { type MemberAddress, StateReader } from '@skep/adapter-manager-state';
import { whileFillingHeap } from '@skep/adapter-system';
import { type LogStore, LogStoreError, type StagedSnapshot } from '@skep/ports';
import type { InstallSnapshot } from '@skep/raft';
import type { Store, StoreView } from '@skep/store';
import { ReplicationError } from '../../state/replicated-store.ts';
import { RECEIVED_SNAPSHOT_BYTES_MAX } from './limits.ts';

/** A snapshot that has wholly arrived: on the disk, and as state for this manager. */
export interface ReceivedSnapshot {
  readonly message: InstallSnapshot;
  readonly staged: StagedSnapshot;
  readonly members: readonly MemberAddress[];
  readonly store: Store;
  /** Settled when it is installed, or known not to be needed. */
  readonly settle: PromiseWithResolvers<void>;
}

export interface SnapshotIntakeOptions {
  readonly logStore: LogStore;
  /** What this manager holds until a snapshot is installed. */
  readonly view: StoreView;
  readonly pushEvent: (
    event:
      | { readonly kind: 'snapshot-received'; readonly snapshot: ReceivedSnapshot }
      | { readonly kind: 'failed'; readonly error: LogStoreError },
  ) => void;
  /** Throws when nothing can be installed any more. */
  readonly mustGoOn: () => void;
}

/** Takes in the snapshots that leaders send, one at a time, and hands them to the loop. */
export class SnapshotIntake {
  private readonly options: SnapshotIntakeOptions;
  private isBusy = false;

  constructor(options: SnapshotIntakeOptions) {
    this.options = options;
  }

  /** Resolves when the snapshot is installed, or known not to be needed. */
  async take(message: InstallSnapshot, sizeBytes: number, data: AsyncIterable<Uint8Array>): Promise<void> {
    if (this.isBusy) throw new ReplicationError('overloaded', 'Another snapshot is being received.');
    this.isBusy = true;
    const { pushEvent, mustGoOn } = this.options;
    let snapshot: ReceivedSnapshot | undefined;
    try {
      snapshot = await whileFillingHeap(sizeBytes, () => receiveSnapshot(message, data, this.options));
      mustGoOn();
      pushEvent({ kind: 'snapshot-received', snapshot });
      await snapshot.settle.promise;
    } catch (error) {
      // A disk that has failed ends this manager, which may have nothing else to write and notice it by.
      if (error instanceof LogStoreError) pushEvent({ kind: 'failed', error });
      throw error;
    } finally {
      // Nothing is left to discard of one that was installed.
      await snapshot?.staged.discard();
      this.isBusy = false;
    }
  }
}

/**
 * Takes in a snapshot: its bytes go to the disk, and become tables as they come, in slices between which the event loop
 * runs. What is left for the moment of installing it costs next to nothing. Rejects when they are no state.
 */
async function receiveSnapshot(
  message: InstallSnapshot,
  data: AsyncIterable<Uint8Array>,
  { logStore, view }: SnapshotIntakeOptions,
): Promise<ReceivedSnapshot> {
  const reader = new StateReader(view);
  const staged = await logStore.stageSnapshot(message.snapshot, readOnTheWay(data, reader));
  try {
    const { members, store } = reader.finish();
    return { message, staged, members, store, settle: Promise.withResolvers<void>() };
  } catch (error) {
    await staged.discard();
    throw error;
  }
}

async function* readOnTheWay(data: AsyncIterable<Uint8Array>, reader: StateReader): AsyncGenerator<Uint8Array> {
  let sizeBytes = 0;
  for await (const piece of data) {
    sizeBytes += piece.length;
    if (sizeBytes > RECEIVED_SNAPSHOT_BYTES_MAX) {
      throw new Error(`The snapshot exceeds the limit of ${RECEIVED_SNAPSHOT_BYTES_MAX} bytes.`);
    }
    await reader.take(piece);
    yield piece;
  }
}
