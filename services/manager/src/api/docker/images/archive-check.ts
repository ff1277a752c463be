import { posix } from 'node:path';
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { tarEnd, tarHeader, tarPadding } from '@skep/adapter-docker/tar-writer';
import { checkJsonLimits, DockerError } from '@skep/docker-api';
import { Parser } from 'tar';

const INDEX_BYTES_MAX = 4 * 1024 * 1024;
/** Each layer of each image is one value, or six if it has a source. */
const INDEX_VALUES_MAX = 50_000;
/** The files from which engines take the names of an archive's images. */
const INDEX_FILES = ['manifest.json', 'index.json', 'repositories'];
/** The second often holds only a tag. */
const NAME_ANNOTATIONS = ['io.containerd.image.name', 'org.opencontainers.image.ref.name'];
/** Only a layer may be a link, and nothing may be written through one. */
const LINK_PATH = /^[0-9a-f]{64}\/layer\.tar$/;

interface Entry {
  readonly path: string;
  readonly type: string;
  readonly size: number;
  readonly linkpath?: string | undefined;
}

/** Gets every text of a file that could be an image name, and those of them that stand where engines look for one. */
type Check = (texts: readonly string[], names: readonly string[]) => Promise<void> | void;

/**
 * Passes an image archive on, and calls `check` before the engine gets a file that can name images. The archive is
 * written again, so that the engine cannot read it differently. Throws DockerError.
 */
export async function* checkArchive(archive: AsyncIterable<Buffer>, check: Check): AsyncGenerator<Uint8Array> {
  let entry: Entry = { path: '', type: '', size: 0 };
  let index: Uint8Array[] | undefined;
  const unread = new Set(INDEX_FILES);
  for await (const event of eventsOf(archive)) {
    if (event.type === 'entry') {
      entry = plainEntry(event.entry);
      index = INDEX_FILES.includes(entry.path) ? [] : undefined;
      if (index === undefined) yield headerOf(entry);
      else if (!unread.delete(entry.path)) throw invalid(`it has ${entry.path} twice`);
      else if (entry.size > INDEX_BYTES_MAX) throw invalid(`${entry.path} exceeds ${INDEX_BYTES_MAX} bytes`);
    } else if (event.type === 'body') {
      if (index === undefined) yield event.data;
      else index.push(event.data);
    } else if (event.type === 'entryEnd') {
      const content = index && (await checkedIndex(entry.path, Buffer.concat(index), check));
      const size = content?.length ?? entry.size;
      if (content !== undefined) yield Buffer.concat([headerOf({ ...entry, size }), content]);
      const padding = tarPadding(size);
      if (padding.length > 0) yield padding;
    }
  }
  yield tarEnd();
}

async function* eventsOf(archive: AsyncIterable<Buffer>): AsyncGenerator<NonNullable<ReturnType<Parser['next']>>> {
  const parser = new Parser({ strict: true });
  try {
    for await (const chunk of decompressed(archive)) {
      parser.push(chunk);
      for (let event = parser.next(); event !== undefined; event = parser.next()) yield event;
    }
    parser.end();
    for (let event = parser.next(); event !== undefined; event = parser.next()) yield event;
  } catch {
    throw invalid('it is not a complete tar file, plain or compressed with gzip');
  }
}

async function* decompressed(archive: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const chunks = archive[Symbol.asyncIterator]();
  const first = await chunks.next();
  if (first.done === true) return;
  const all = (async function* (): AsyncGenerator<Buffer> {
    yield first.value;
    yield* { [Symbol.asyncIterator]: () => chunks };
  })();
  yield* first.value[0] === 0x1f ? pipeline(Readable.from(all), createGunzip(), () => undefined) : all;
}

function plainEntry({ path: given, type, size, linkpath }: Entry): Entry {
  const path = posix.normalize(`/${given}`).replace(/^\/|\/$/g, '') || '.';
  const isLink = type === 'SymbolicLink' && LINK_PATH.test(path);
  if (!/^[\w.:/-]{1,99}$/.test(path) || path.includes('layer.tar/') || !(isLink || /^(File|Directory)$/.test(type))) {
    throw invalid('it has an entry that is not part of an image');
  }
  return { path, type, size: type === 'File' ? size : 0, linkpath: isLink ? linkpath : undefined };
}

function headerOf({ path, type, size, linkpath = '' }: Entry): Buffer {
  return tarHeader({ path, type: type as 'File', size, linkpath, mode: 0o755 });
}

async function checkedIndex(path: string, content: Buffer, check: Check): Promise<Buffer> {
  const texts: string[] = [];
  const names: string[] = [];
  checkJsonLimits(content.toString(), `The file ${path} of the image archive`, INDEX_VALUES_MAX);
  let value: unknown;
  try {
    value = JSON.parse(content.toString(), (key, item: unknown) => {
      if (typeof item === 'string') texts.push(item);
      // This file maps repositories to tags.
      else if (path === 'repositories') names.push(...Object.keys(item ?? {}).map((tag) => `${key}:${tag}`));
      if (/^RepoTags$/iu.test(key) && Array.isArray(item)) names.push(...item.map(String));
      if (NAME_ANNOTATIONS.includes(key) && typeof item === 'string' && item.includes(':')) names.push(item);
      return item;
    });
  } catch {
    throw invalid(`${path} is not JSON`);
  }
  await check([...new Set([...texts, ...names])], names);
  return Buffer.from(JSON.stringify(value));
}

function invalid(problem: string): DockerError {
  return new DockerError(400, `Invalid image archive: ${problem}. Create it with "docker save".`);
}
