// BuildKit's transfer of a directory: the client lists its entries, and BuildKit asks for the files that it lacks.
import { createReadStream } from 'node:fs';
import { lstat, readlink } from 'node:fs/promises';
import type { IncomingHttpHeaders } from 'node:http2';
import path from 'node:path';
import { type ContextListing, type Folder, sentMode } from './build-context.ts';
import { decodeMessage, encodeMessage } from './buildkit-messages.ts';

/** The name under which BuildKit gets the Dockerfile, whatever its path on this machine is. */
export const SERVED_DOCKERFILE = 'Dockerfile';

const PACKET = { stat: 0, request: 1, data: 2, finish: 3, error: 4 };
/** The bits of Go's os.FileMode, which differ from those of Unix above the permissions. */
const GO_MODE = { directory: 2 ** 31, link: 2 ** 27, setuid: 2 ** 23, setgid: 2 ** 22, sticky: 2 ** 20 };

/** One call from BuildKit. */
export interface SessionCall {
  readonly headers: IncomingHttpHeaders;
  readonly messages: AsyncIterable<Buffer>;
  readonly send: (message: Uint8Array) => Promise<void>;
}

export interface ServedFiles {
  /** Undefined for a remote context. */
  readonly listing: ContextListing | undefined;
  readonly findFolder: (servedName: string) => Promise<Folder>;
}

interface ServedEntry {
  readonly stat: () => Promise<object>;
  readonly content: () => AsyncIterable<Buffer> | Iterable<Buffer>;
}

/** Sends the Dockerfile or a context. Rejects if a file cannot be read. */
export async function serveFiles(call: SessionCall, files: ServedFiles): Promise<void> {
  const entries = await entriesFor(call.headers, files);
  const send = (packet: object): Promise<void> => call.send(encodeMessage('Packet', packet));
  const list = async (): Promise<void> => {
    for (const { stat } of entries) await send({ type: PACKET.stat, stat: await stat() });
    await send({ type: PACKET.stat });
  };
  const sendFile = async (id: number): Promise<void> => {
    for await (const data of entries[id]?.content() ?? []) await send({ type: PACKET.data, id, data });
    await send({ type: PACKET.data, id });
  };
  // Requests are read while earlier ones are served. Otherwise both sides could wait for the other to read.
  await new Promise<void>((resolve, reject: (error: Error) => void) => {
    let sending = list().catch(reject);
    const read = async (): Promise<void> => {
      for await (const message of call.messages) {
        const { type, id } = decodeMessage<{ readonly type: number; readonly id: number }>('Packet', message);
        if (type === PACKET.finish) return sending.then(() => send({ type: PACKET.finish }));
        if (type === PACKET.error) return;
        if (type === PACKET.request) sending = sending.then(() => sendFile(id)).catch(reject);
      }
    };
    read().then(resolve, reject);
  });
}

async function entriesFor(
  headers: IncomingHttpHeaders,
  { listing, findFolder }: ServedFiles,
): Promise<readonly ServedEntry[]> {
  if (headers['dir-name'] === 'dockerfile' && listing !== undefined) {
    // The time is always new, because BuildKit reuses its copy of a file whose size and time are unchanged.
    const stat = { path: SERVED_DOCKERFILE, mode: 0o644, modifiedNs: `${Date.now()}000000` };
    return [textEntry(listing.text, () => Promise.resolve(stat))];
  }
  const { context, entries, replaced } = await findFolder(String(headers['dir-name']));
  // BuildKit first asks for the ignore file alone. Its rules are applied here already.
  const wanted =
    headers['followpaths'] === '.dockerignore' ? entries.filter((one) => one === '.dockerignore') : entries;
  return withParents(wanted).map((entry) => {
    const text = replaced?.get(entry);
    if (text !== undefined) return textEntry(text, () => statOf(context, entry));
    return { stat: () => statOf(context, entry), content: () => createReadStream(path.join(context, entry)) };
  });
}

function textEntry(text: string, stat: ServedEntry['stat']): ServedEntry {
  const data = Buffer.from(text);
  return { stat: async () => ({ ...(await stat()), size: data.length }), content: () => (text === '' ? [] : [data]) };
}

/** In the order that BuildKit demands: by bytes, with each directory directly before its entries. */
function withParents(entries: readonly string[]): readonly string[] {
  const all = new Set(entries);
  for (const entry of all) if (entry.includes('/')) all.add(path.posix.dirname(entry));
  return [...all]
    .map((entry) => ({ entry, key: Buffer.from(entry.replaceAll('/', '\0')) }))
    .sort((a, b) => Buffer.compare(a.key, b.key))
    .map(({ entry }) => entry);
}

async function statOf(context: string, entry: string): Promise<object> {
  const file = path.join(context, entry);
  const stats = await lstat(file, { bigint: true });
  const unix = sentMode(Number(stats.mode));
  const mode =
    (unix & 0o777) +
    (stats.isDirectory() ? GO_MODE.directory : 0) +
    (stats.isSymbolicLink() ? GO_MODE.link : 0) +
    (unix & 0o4000 ? GO_MODE.setuid : 0) +
    (unix & 0o2000 ? GO_MODE.setgid : 0) +
    (unix & 0o1000 ? GO_MODE.sticky : 0);
  return {
    path: entry,
    mode,
    size: stats.isDirectory() ? 0 : Number(stats.size),
    modifiedNs: String(stats.mtimeNs),
    linkTarget: stats.isSymbolicLink() ? await readlink(file) : '',
  };
}
