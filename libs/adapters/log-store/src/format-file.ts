import { join } from 'node:path';
import { LogStoreError } from '@skep/ports';
import { FORMAT_VERSION } from './file-header.ts';
import { FORMAT_FILE } from './file-names.ts';
import { type FileSystem, readWholeFile, replaceFile } from './file-system.ts';

/** Says in plain text what the directory holds, for people and for programs older than its layout. */
const FORMAT_TEXT = `${JSON.stringify({ format: 'skep-raft', version: FORMAT_VERSION })}\n`;

/** Marks a directory that was never used. Durable when it resolves. */
export async function writeFormat(fileSystem: FileSystem, directory: string): Promise<void> {
  await replaceFile(fileSystem, join(directory, FORMAT_FILE), FORMAT_TEXT);
}

/** Rejects with LogStoreError when the directory is not of a format that this program reads. */
export async function checkFormat(fileSystem: FileSystem, directory: string): Promise<void> {
  const path = join(directory, FORMAT_FILE);
  const text = Buffer.from(await readWholeFile(fileSystem, path)).toString();
  const match = /^\{"format":"skep-raft","version":(\d+)\}\n$/.exec(text);
  if (match === null)
    throw new LogStoreError('corrupt', `${path} does not name a format; expected ${FORMAT_TEXT.trim()}`);
  const version = Number(match[1]);
  if (version <= FORMAT_VERSION) return;
  throw new LogStoreError(
    'unsupported-version',
    `${path} names format ${version}, this program reads up to ${FORMAT_VERSION}`,
  );
}
