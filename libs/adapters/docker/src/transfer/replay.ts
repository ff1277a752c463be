import type { Duplex } from 'node:stream';
import type { ImageTransfer } from '@skep/contracts';
import { Channel } from './channel.ts';
import { readRecords } from './recording.ts';
import { toTransferError, TransferError } from './transfer-error.ts';

/** Reads a recording from its start, until the signal aborts. */
type OpenRecording = (signal: AbortSignal) => AsyncIterable<Buffer>;

/**
 * The source's end of a transfer, served from a recording. The target checks the digests. Resolves with the ID of the
 * image or the files on the target, and rejects with TransferError. The caller closes the stream.
 */
export async function replayRecording(
  target: Duplex,
  open: OpenRecording,
  onProgress?: (progress: ImageTransfer) => void,
): Promise<string> {
  const channel = new Channel(target);
  const start = (): ReturnType<typeof readRecords> => readRecords(open(channel.signal));
  let records = start();
  const seek = async (digest: string): Promise<boolean> => {
    for (;;) {
      const { done, value } = await records.next();
      if (done === true || value.blob === digest) return done !== true;
    }
  };
  const sendBlob = async (digest: string): Promise<void> => {
    // A target asks in the recording's order, unless it needs a layer a second time.
    if (!(await seek(digest))) {
      records = start();
      await seek(digest);
    }
    for (let { value } = await records.next(); value?.blobEnd !== true; { value } = await records.next()) {
      if (value?.data === undefined) throw incomplete();
      await channel.write({ data: value.data });
    }
  };
  try {
    const { value: head } = await records.next();
    if (head === undefined || (head.offer ?? head.fileSet) === undefined) throw incomplete();
    const send = async (digests: readonly string[]): Promise<void> => {
      for (const layer of digests) {
        if (head.offer !== undefined) await channel.write({ layer });
        await sendBlob(layer);
        if (head.offer !== undefined) await channel.write({ layerEnd: {} });
      }
    };
    await channel.write(head);
    for (let sending = Promise.resolve(); ; ) {
      const { want, progress, loadedId } = await channel.read();
      if (progress !== undefined) onProgress?.(progress);
      if (loadedId !== undefined) return loadedId;
      // The target's messages are read meanwhile, and its repetition of a failure ends this loop.
      if (want !== undefined) {
        sending = sending.then(() => send(want)).catch((error: unknown) => channel.fail(toTransferError(error)));
      }
    }
  } catch (error) {
    throw toTransferError(error);
  }
}

function incomplete(): TransferError {
  return new TransferError('its backup is incomplete');
}
