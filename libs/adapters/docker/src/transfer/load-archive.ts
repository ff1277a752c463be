import { createReadStream } from 'node:fs';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { IMAGE_DISK_REMEDY } from '@skep/objects';
import { tarEnd, tarFile, tarHeader, tarPadding } from '../tar-writer.ts';
import { PIECE_BYTES } from './channel.ts';
import type { TransferEngine } from './transfer-engine.ts';

/** The engine's own message buries this after hundreds of characters. */
const DISK_FULL = `no space left on device. ${IMAGE_DISK_REMEDY}`;

export interface ArchiveParts {
  /** By their names in the archive. */
  readonly contents: ReadonlyMap<string, Buffer>;
  readonly files: readonly { readonly name: string; readonly path: string; readonly sizeBytes: number }[];
  readonly noteMoved: ((sizeBytes: number) => void) | undefined;
}

/** Rejects if the engine refuses the archive or cannot unpack it. It may list the image all the same. */
export async function loadArchive(engine: TransferEngine, parts: ArchiveParts, signal: AbortSignal): Promise<void> {
  const archive = Readable.from(pack(parts), { objectMode: false });
  try {
    const request = { method: 'POST', path: '/images/load', query: { quiet: '1' }, archive, signal } as const;
    const { problem } = readLoadOutput(await text(engine.stream('load the image', request)));
    if (problem !== undefined) throw new Error(`the engine cannot load the image: ${problem}`);
  } finally {
    archive.destroy();
  }
}

/**
 * What an engine has answered to `load`. The containerd store reports a layer that it cannot unpack as ordinary output,
 * after it has listed the image.
 */
export function readLoadOutput(output: string): {
  readonly loadedId: string | undefined;
  readonly problem: string | undefined;
} {
  const messages = output.split('\n').filter((line) => line.startsWith('{'));
  const parsed = messages.map((line) => JSON.parse(line) as { stream?: string; errorDetail?: { message?: string } });
  const printed = parsed.map(({ stream = '' }) => stream).join('');
  const error = parsed.find(({ errorDetail }) => errorDetail !== undefined)?.errorDetail;
  const problem =
    error === undefined ? /^Error unpacking image \S+ (.*)/m.exec(printed)?.[1] : (error.message ?? 'no reason');
  return {
    loadedId: /^Loaded image ID: (sha256:[0-9a-f]{64})/m.exec(printed)?.[1],
    problem: problem?.includes('no space left on device') === true ? DISK_FULL : problem,
  };
}

async function* pack({ contents, files, noteMoved }: ArchiveParts): AsyncGenerator<Buffer> {
  for (const { name, path, sizeBytes } of files) {
    yield tarHeader({ path: name, size: sizeBytes });
    for await (const piece of createReadStream(path, { highWaterMark: PIECE_BYTES }) as AsyncIterable<Buffer>) {
      yield piece;
      noteMoved?.(piece.length);
    }
    yield tarPadding(sizeBytes);
  }
  for (const [name, bytes] of contents) yield tarFile({ path: name }, bytes);
  yield tarEnd();
}
