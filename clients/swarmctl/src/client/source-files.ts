import { closeSync, openSync, readSync } from 'node:fs';
import type { SourceBytes } from '@skep/compose';
import { FILE_BYTES_MAX } from '@skep/compose/values';
import { CliError } from '../cli/cli-error.ts';
import type { Terminal } from '../cli/terminal.ts';

const CHUNK_BYTES = 64 * 1024;

/** Reads a file, but stops once it is past the size limit, so that an endless one is refused like a large one. */
export function readBytes(path: string): Uint8Array {
  const file = openSync(path, 'r');
  try {
    const chunks: Uint8Array[] = [];
    const chunk = Buffer.alloc(CHUNK_BYTES);
    for (let total = 0; total <= FILE_BYTES_MAX; ) {
      const count = readSync(file, chunk);
      if (count === 0) break;
      chunks.push(Buffer.from(chunk.subarray(0, count)));
      total += count;
    }
    return Buffer.concat(chunks);
  } finally {
    closeSync(file);
  }
}

/** Reads a YAML file, or standard input for `-`. `verb` names the action in the error message. */
export async function readSource(path: string, terminal: Terminal, verb: string): Promise<SourceBytes> {
  if (path === '-') return { name: 'stdin', bytes: await terminal.readInputBytes(FILE_BYTES_MAX) };
  try {
    return { name: path, bytes: readBytes(path) };
  } catch (error) {
    throw new CliError('usage', `Cannot ${verb} "${path}": ${(error as Error).message}. Specify a readable file.`);
  }
}
