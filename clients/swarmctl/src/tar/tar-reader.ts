import { CliError } from '../cli/cli-error.ts';

const BLOCK_BYTES = 512;
/** A PAX header has a long name, and the file's extended attributes. */
const EXTENSION_BYTES_MAX = 4 * 1024 * 1024;
const KINDS: Readonly<Record<string, TarEntry['kind']>> = { '0': 'file', '2': 'symlink', '5': 'directory' };

/** Names need not be UTF-8, so they are Latin-1 here, with one character for each byte. */
export interface TarEntry {
  readonly kind: 'file' | 'directory' | 'symlink' | 'special';
  readonly name: string;
  readonly linkTarget: string;
  readonly mode: number;
  readonly modifiedAtMs: number;
  /** Valid until the next entry is asked for. */
  readonly contents: AsyncIterable<Uint8Array>;
}

/** Reads a ustar or PAX archive, as restic writes them, and its input to the end. Throws CliError if it is damaged. */
export async function* readTar(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<TarEntry> {
  const input = new ByteReader(chunks);
  let extension: ReadonlyMap<string, string> = new Map();
  for (;;) {
    const header = await input.read(BLOCK_BYTES);
    if (header.every((byte) => byte === 0)) return await input.drain();
    const sum = header.reduce((total, byte, at) => total + (at >= 148 && at < 156 ? 0x20 : byte), 0);
    if (sum !== numberAt(header, 148, 8)) throw damaged();
    const type = textAt(header, 156, 1) || '0';
    const sizeBytes = Number(extension.get('size') ?? numberAt(header, 124, 12));
    if (!Number.isSafeInteger(sizeBytes) || sizeBytes < 0) throw damaged();
    const end = input.position + Math.ceil(sizeBytes / BLOCK_BYTES) * BLOCK_BYTES;
    if (type === 'x') {
      if (sizeBytes > EXTENSION_BYTES_MAX) throw damaged();
      extension = parseExtension((await input.read(sizeBytes)).toString('latin1'));
    } else {
      const prefix = textAt(header, 345, 155);
      yield {
        kind: KINDS[type] ?? 'special',
        name: extension.get('path') ?? `${prefix && `${prefix}/`}${textAt(header, 0, 100)}`,
        linkTarget: extension.get('linkpath') ?? textAt(header, 157, 100),
        mode: numberAt(header, 100, 8),
        modifiedAtMs: (Number(extension.get('mtime') ?? numberAt(header, 136, 12)) || 0) * 1000,
        contents: input.stream(sizeBytes),
      };
      extension = new Map();
    }
    await input.skip(end - input.position);
  }
}

export function damaged(): CliError {
  return new CliError(
    'failed',
    'The directory arrived damaged, so nothing was written. Try again, or fetch its files.',
  );
}

/** Each record is "LENGTH KEY=VALUE\n", where the length counts the whole record. */
function parseExtension(text: string): ReadonlyMap<string, string> {
  const values = new Map<string, string>();
  for (let at = 0; at < text.length; ) {
    const length = Number(/^\d+/.exec(text.slice(at, at + 10))?.[0] ?? 0);
    const [, key, value = ''] = /^\d+ ([^=]+)=(.*)\n$/s.exec(text.slice(at, at + length)) ?? [];
    if (key === undefined) throw damaged();
    values.set(key, value);
    at += length;
  }
  return values;
}

function textAt(header: Buffer, start: number, length: number): string {
  return header.toString('latin1', start, start + length).split('\0')[0] ?? '';
}

function numberAt(header: Buffer, start: number, length: number): number {
  return Number(`0o0${textAt(header, start, length).trim()}`);
}

class ByteReader {
  position = 0;
  private held: Uint8Array = new Uint8Array();
  private readonly chunks: AsyncIterator<Uint8Array>;

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.chunks = chunks[Symbol.asyncIterator]();
  }

  async *stream(sizeBytes: number): AsyncGenerator<Uint8Array> {
    const end = this.position + sizeBytes;
    while (this.position < end) yield await this.take(end - this.position);
  }

  async read(sizeBytes: number): Promise<Buffer> {
    const parts: Uint8Array[] = [];
    for await (const part of this.stream(sizeBytes)) parts.push(part);
    return Buffer.concat(parts);
  }

  async skip(sizeBytes: number): Promise<void> {
    const end = this.position + sizeBytes;
    while (this.position < end) await this.take(end - this.position);
  }

  /** Reads the rest of the input, because its source reports a failure only at the end. */
  async drain(): Promise<void> {
    while ((await this.chunks.next()).done !== true);
  }

  private async take(bytesMax: number): Promise<Uint8Array> {
    if (this.held.length === 0) {
      const next = await this.chunks.next();
      if (next.done === true) throw damaged();
      this.held = next.value;
    }
    const part = this.held.subarray(0, bytesMax);
    this.held = this.held.subarray(part.length);
    this.position += part.length;
    return part;
  }
}
