import { createHash } from 'node:crypto';
import type { BackUpClusterResponse } from '@skep/contracts';
import { BackupFileError, BackupSeal, encodeFileHeader } from './backup-seal.ts';

export { BackupFileError, BackupSeal, CHUNK_HEADER_BYTES, decodeFileHeader, FILE_HEADER_BYTES } from './backup-seal.ts';

/** The first byte of a chunk's plain text. The header and the end are JSON. */
export const CHUNK_KINDS = { header: 1, data: 2, end: 3 } as const;

export interface SealedBackup {
  readonly header: Extract<BackUpClusterResponse, { kind: 'header' }>;
  /** Of the state, before encryption. */
  readonly sizeBytes: number;
}

/** Yields the bytes of a backup file. Throws BackupFileError if the messages are incomplete or corrupt. */
export async function* sealBackup(
  messages: AsyncIterable<BackUpClusterResponse>,
  passphrase: string,
): AsyncGenerator<Buffer, SealedBackup> {
  const seal = await BackupSeal.create(passphrase);
  yield encodeFileHeader(seal);
  const hash = createHash('sha256');
  let header: SealedBackup['header'] | undefined;
  let sizeBytes = 0;
  for await (const message of messages) {
    if (message.kind === 'header') {
      header = message;
      yield seal.seal(plainOf(CHUNK_KINDS.header, Buffer.from(JSON.stringify(message))), false);
    } else if (message.kind === 'data') {
      hash.update(message.data);
      sizeBytes += message.data.length;
      yield seal.seal(plainOf(CHUNK_KINDS.data, message.data), false);
    } else {
      const digest = hash.digest();
      if (header === undefined || message.sizeBytes !== sizeBytes || !digest.equals(message.digest)) {
        throw new BackupFileError('The backup was corrupted in transfer and was not saved. Try again.');
      }
      const end = JSON.stringify({ sizeBytes, digest: digest.toString('hex') });
      yield seal.seal(plainOf(CHUNK_KINDS.end, Buffer.from(end)), true);
      return { header, sizeBytes };
    }
  }
  throw new BackupFileError('The manager sent an incomplete backup, so nothing was saved. Try again.');
}

function plainOf(kind: number, data: Uint8Array): Buffer {
  return Buffer.concat([Uint8Array.of(kind), data]);
}
