// Reads a compressed dump while it is being saved.
import { spawn } from 'node:child_process';
import type { Writable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { createGunzip, createZstdDecompress, type Gunzip, type ZstdDecompress } from 'node:zlib';

const MAGIC_BYTES = 4;
const ZLIB_OPTIONS = { chunkSize: 256 * 1_024 };
const MESSAGE_BYTES_MAX = 256;
const ERROR_LENGTH_MAX = 1_000;
/** Four times what "xz -9" needs. */
const XZ_MEMORY_LIMIT = '--memlimit=260MiB';
/** What xz, bzip2 and lz4 say of a stream that is cut off. */
const EARLY_END = /unexpected|unfinished/i;

/** `cut` is a stream that ends too early, and `unread` one that this manager cannot decompress. */
type Ending = 'read' | 'cut' | 'unread';
type OnText = (text: Buffer) => void;

export interface Decompressor {
  /** Resolves when it can take more. It never rejects. */
  write(chunk: Buffer): Promise<void>;
  /** Resolves when all the text has been passed on. */
  end(): Promise<Ending>;
  destroy(): void;
}

/** Chooses the format by the stream's first bytes, and passes an unknown one on as it is. */
export function decompressing(onText: OnText): Decompressor {
  let head: Buffer = Buffer.alloc(0);
  let chosen: Decompressor | undefined;
  let isDestroyed = false;
  const begin = (): Promise<void> => (chosen = decompressorFor(head, onText)).write(head);
  return {
    async write(chunk: Buffer): Promise<void> {
      if (chosen !== undefined) return chosen.write(chunk);
      head = Buffer.concat([head, chunk]);
      if (head.length >= MAGIC_BYTES && !isDestroyed) await begin();
    },
    async end(): Promise<Ending> {
      if (chosen === undefined && !isDestroyed) await begin();
      return chosen?.end() ?? 'unread';
    },
    destroy(): void {
      isDestroyed = true;
      chosen?.destroy();
    },
  };
}

function decompressorFor(head: Buffer, onText: OnText): Decompressor {
  const magic = head.toString('hex', 0, MAGIC_BYTES);
  if (magic.startsWith('1f8b')) return gzipMembers(onText);
  // pzstd begins with a skippable frame.
  if (magic === '28b52ffd' || magic === '502a4d18') return zstdFrames(onText);
  if (magic === 'fd377a58') return running('xz', [XZ_MEMORY_LIMIT], onText);
  if (/^425a683[1-9]/.test(magic)) return running('bzip2', [], onText);
  if (magic === '04224d18') return running('lz4', [], onText);
  return { write: async (chunk) => onText(chunk), end: async () => 'read', destroy: () => undefined };
}

function inflating(stream: Gunzip | ZstdDecompress, onText: OnText): Decompressor {
  const ended = finished(stream.on('data', onText)).then(
    (): Ending => 'read',
    // After any other error, the text that was read decides.
    (error: NodeJS.ErrnoException): Ending => (error.code === 'Z_BUF_ERROR' ? 'cut' : 'read'),
  );
  return { write: (chunk) => writeTo(stream, chunk), end: () => endOf(stream, ended), destroy: () => stream.destroy() };
}

/** zlib drops the text of a write that fails, as at a script's closing message. So the last bytes go in one by one. */
function gzipMembers(onText: OnText): Decompressor {
  const stream = createGunzip(ZLIB_OPTIONS);
  const members = inflating(stream, onText);
  let held: Buffer = Buffer.alloc(0);
  return {
    write(chunk: Buffer): Promise<void> {
      const data = Buffer.concat([held, chunk]);
      held = data.subarray(-MESSAGE_BYTES_MAX);
      return members.write(data.subarray(0, -MESSAGE_BYTES_MAX));
    },
    async end(): Promise<Ending> {
      if (stream.errored !== null) return 'unread';
      for (const byte of held) await members.write(Buffer.of(byte));
      return members.end();
    },
    destroy: () => members.destroy(),
  };
}

/** Node.js may stop at the end of a frame, so the rest gets a new stream. */
function zstdFrames(onText: OnText): Decompressor {
  let stream = createZstdDecompress(ZLIB_OPTIONS);
  let frame = inflating(stream, onText);
  let isDestroyed = false;
  return {
    async write(chunk: Buffer): Promise<void> {
      for (let rest = chunk; ; frame = inflating(stream, onText)) {
        const bytesBefore = stream.bytesWritten;
        await frame.write(rest);
        rest = rest.subarray(stream.bytesWritten - bytesBefore);
        if (rest.length === 0 || stream.errored !== null || isDestroyed) return;
        await frame.end();
        stream = createZstdDecompress(ZLIB_OPTIONS);
      }
    },
    end: () => frame.end(),
    destroy(): void {
      isDestroyed = true;
      frame.destroy();
    },
  };
}

/** Decompresses in a child process: Node.js lacks these formats, and a JavaScript decoder would block the leader. */
function running(program: string, flags: readonly string[], onText: OnText): Decompressor {
  const child = spawn(program, ['-dc', ...flags], { env: { PATH: process.env['PATH'], LC_ALL: 'C' } });
  let errors = '';
  let hasText = false;
  child.stdin.on('error', () => undefined);
  child.stderr.on('data', (text: Buffer) => (errors = `${errors}${text.toString()}`.slice(0, ERROR_LENGTH_MAX)));
  child.stdout.on('data', onText).once('data', () => (hasText = true));
  const ended = new Promise<Ending>((resolve) => {
    child.on('error', () => resolve('unread'));
    child.on('close', (code) => {
      if (code === null || /memory/i.test(errors)) resolve('unread');
      // A line that a script prints after the stream is an error too, so any text that was read decides.
      else resolve(!hasText && EARLY_END.test(errors) ? 'cut' : 'read');
    });
  });
  const { stdin } = child;
  const destroy = (): void => void (child.pid !== undefined && child.kill());
  return { write: (chunk) => writeTo(stdin, chunk), end: () => endOf(stdin, ended), destroy };
}

function writeTo(stream: Writable, chunk: Buffer): Promise<void> {
  return new Promise((resolve) => {
    if (stream.destroyed) return resolve();
    stream.once('close', resolve);
    stream.write(chunk, () => resolve(void stream.off('close', resolve)));
  });
}

function endOf(stream: Writable, ended: Promise<Ending>): Promise<Ending> {
  if (!stream.destroyed) stream.end();
  return ended;
}
