import { type EntryData, Parser } from 'tar';
import { CliError } from '../cli/cli-error.ts';

const BLOCK_BYTES = 512;
/** A PAX header has a long name, and the file's extended attributes. */
const HEADER_BYTES_MAX = 4 * 1024 * 1024;
const KINDS: Readonly<Record<string, TarEntry['kind']>> = {
  File: 'file',
  SymbolicLink: 'symlink',
  Directory: 'directory',
};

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

/** An entry with its header blocks, a part of its contents, or the end of those. */
type Part = { readonly entry: EntryData; readonly headers: readonly Uint8Array[] } | Uint8Array | 'end';

/** Reads an archive, and its input to the end, where a source reports its failure. Throws CliError if it is damaged. */
export async function* readTar(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<TarEntry> {
  const parts = partsOf(chunks);
  async function* contents(): AsyncGenerator<Uint8Array> {
    for (let part = await parts.next(); part.value instanceof Uint8Array; part = await parts.next()) yield part.value;
  }
  for await (const part of parts) {
    if (part === 'end' || part instanceof Uint8Array) continue;
    const { entry, headers } = part;
    yield {
      kind: KINDS[entry.type] ?? 'special',
      name: exactName(entry.path, 'path', headers),
      linkTarget: exactName(entry.linkpath ?? '', 'linkpath', headers),
      mode: entry.mode ?? 0,
      modifiedAtMs: entry.mtime?.getTime() ?? 0,
      contents: contents(),
    };
  }
}

export function damaged(): CliError {
  return new CliError(
    'failed',
    'The directory arrived damaged, so nothing was written. Try again, or fetch its files.',
  );
}

async function* partsOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Part, undefined> {
  // Not `strict`, which would also refuse the archive of an empty directory, with this code.
  const onwarn = (code: string): void => {
    if (code !== 'TAR_BAD_ARCHIVE') throw damaged();
  };
  const parser = new Parser({ maxMetaEntrySize: HEADER_BYTES_MAX, onwarn });
  let [headers, headerBytes, isComplete] = [[] as Uint8Array[], 0, false];
  for await (const chunk of chunks) {
    // Headers are pushed block by block, so that those of each entry are known.
    for (let at = 0; at < chunk.length && !isComplete; ) {
      const { bodyRemain } = parser;
      const piece = chunk.subarray(at, at + (bodyRemain || BLOCK_BYTES - (headerBytes % BLOCK_BYTES)));
      at += piece.length;
      if (bodyRemain === 0) {
        headers.push(piece);
        headerBytes += piece.length;
        if (headerBytes > HEADER_BYTES_MAX) throw damaged();
      }
      parser.push(piece);
      for (let event = nextOf(parser); event !== undefined; event = nextOf(parser)) {
        if (event.type === 'end') isComplete = true;
        else if (event.type !== 'entry') yield event.type === 'body' ? event.data : 'end';
        else {
          yield { entry: event.entry, headers };
          if (event.entry.ignore) yield 'end';
          [headers, headerBytes] = [[], 0];
        }
      }
    }
  }
  if (!isComplete) throw damaged();
}

function nextOf(parser: Parser): ReturnType<Parser['next']> {
  try {
    return parser.next();
  } catch {
    throw damaged();
  }
}

/**
 * The parser replaces the bytes of a name that are not UTF-8, which would rename files and merge their names. Such a
 * name is taken from its PAX record, "LENGTH KEY=VALUE\n", where restic and Docker put every name that is not ASCII.
 */
function exactName(decoded: string, key: 'path' | 'linkpath', headers: readonly Uint8Array[]): string {
  if (!decoded.includes('\ufffd')) return Buffer.from(decoded).toString('latin1');
  const text = Buffer.concat(headers).toString('latin1');
  for (const { 0: start, 1: length, index } of text.matchAll(new RegExp(`(\\d{1,7}) ${key}=`, 'g'))) {
    const name = text.slice(index + start.length, index + Number(length) - 1);
    if (Buffer.from(name, 'latin1').toString() === decoded) return name;
  }
  throw damaged();
}
