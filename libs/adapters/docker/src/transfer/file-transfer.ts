// A project's files travel like an image's layers.
//
//   source                             target
//   fileSet                       ──►
//                                 ◄──  want, with the digests of the files that it lacks
//   data..., those files in a row ──►
//                                 ◄──  loadedId or failure
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import type { Duplex } from 'node:stream';
import { type FileSet, filesIn, type SentFile } from '@skep/objects';
import { Channel, type Message, PIECE_BYTES } from './channel.ts';
import { TransferError } from './transfer-error.ts';

const IDLE_MS_MAX = 120_000;

/** Closes its connection when a read or a write takes too long. */
export class FileChannel extends Channel {
  private readonly close: () => void;

  constructor(stream: Duplex) {
    super(stream);
    this.close = () => stream.destroy();
  }

  override read(): Promise<Message> {
    return this.bounded(super.read());
  }

  override write(message: Message): Promise<void> {
    return this.bounded(super.write(message));
  }

  async ask(message: Message): Promise<Message> {
    await this.write(message);
    return this.read();
  }

  private bounded<T>(step: Promise<T>): Promise<T> {
    const timer = setTimeout(this.close, IDLE_MS_MAX);
    return step.finally(() => clearTimeout(timer));
  }
}

export function idOfSet(set: FileSet): string {
  return createHash('sha256').update(JSON.stringify(set)).digest('hex');
}

/** Resolves with the files that the target lacked, once it has stored them. */
export async function sendFiles(
  channel: FileChannel,
  fileSet: FileSet,
  locate: (file: SentFile) => string,
): Promise<readonly SentFile[]> {
  const byDigest = new Map(filesIn(fileSet).map((file) => [file.digest, file]));
  const { want = [] } = await channel.ask({ fileSet });
  const files = want.flatMap((digest) => byDigest.get(digest) ?? []);
  let [chunks, pendingBytes] = [[] as Buffer[], 0];
  for (const file of files.filter(({ size }) => size > 0)) {
    const source = createReadStream(locate(file), { end: file.size - 1, highWaterMark: PIECE_BYTES });
    for await (const chunk of source as AsyncIterable<Buffer>) {
      chunks.push(chunk);
      pendingBytes += chunk.length;
      if (pendingBytes < PIECE_BYTES) continue;
      await channel.write({ data: Buffer.concat(chunks) });
      [chunks, pendingBytes] = [[], 0];
    }
    if (source.bytesRead !== file.size) throw changedFile(file);
  }
  if (pendingBytes > 0) await channel.write({ data: Buffer.concat(chunks) });
  if ((await channel.read()).loadedId !== idOfSet(fileSet)) throw new TransferError('the node stored other files');
  return files;
}

/** Returns a function that yields the content of the next wanted file, and throws unless it has its digest. */
export function fileReaderOf(channel: FileChannel): (file: SentFile) => AsyncGenerator<Uint8Array> {
  let pending: Uint8Array = new Uint8Array(0);
  return async function* (file) {
    const hash = createHash('sha256');
    for (let left = file.size; left > 0; ) {
      if (pending.length === 0) pending = (await channel.read()).data ?? pending;
      const piece = pending.subarray(0, left);
      pending = pending.subarray(piece.length);
      left -= piece.length;
      hash.update(piece);
      yield piece;
    }
    if (hash.digest('hex') !== file.digest) throw changedFile(file);
  };
}

function changedFile({ path }: SentFile): TransferError {
  return new TransferError(`the file ${path} has changed since it was read`);
}
