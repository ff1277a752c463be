// Reads an image's files through a container that is never started.
import { randomUUID } from 'node:crypto';
import { posix } from 'node:path';
import { DockerError } from '@skep/docker-api/error';
import { createHelper, type HelperEngine, removeHelper } from '@skep/helper-containers';
import type { FileOwner } from '@skep/ports';
import { Parser } from 'tar';

const TEXT_BYTES_MAX = 1024 * 1024;

export interface ImageFacts {
  readonly Id: string;
  readonly Config?: { readonly User?: string; readonly Volumes?: object | null } | null;
}

export function inspectImage(engine: HelperEngine, image: string, signal: AbortSignal): Promise<ImageFacts> {
  return engine.json({ path: `/images/${encodeURI(image)}/json`, signal });
}

export async function imageIdOf(engine: HelperEngine, containerId: string, signal: AbortSignal): Promise<string> {
  return (await engine.json<{ Image: string }>({ path: `/containers/${containerId}/json`, signal })).Image;
}

/** The IDs behind a container's `user`, which may have names. */
export async function resolveUser(
  engine: HelperEngine,
  image: string,
  user: string,
  signal: AbortSignal,
): Promise<FileOwner> {
  const [name = '', group = ''] = user.split(':');
  const isId = (text: string): boolean => /^\d+$/.test(text);
  const isKnown = name === '' || name === 'root' || isId(name);
  const accounts = isKnown ? [] : ((await firstFileAt(engine, image, '/etc/passwd', signal)) ?? '').split('\n');
  const [, , uid = name, gid = uid] = accounts.find((line) => line.startsWith(`${name}:`))?.split(':') ?? [];
  return { uid: Number(uid) || 0, gid: Number(isId(group) ? group : gid) || 0 };
}

export async function hasFilesAt(
  engine: HelperEngine,
  image: string,
  path: string,
  signal: AbortSignal,
): Promise<boolean> {
  // With the dot, the engine follows a link at the path itself.
  return (await firstFileAt(engine, image, `${posix.resolve(path)}/.`, signal)) !== undefined;
}

/** The text of the first entry at or below the path that is no folder. A large one is cut. */
async function firstFileAt(
  engine: HelperEngine,
  image: string,
  path: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const spec = { operationId: randomUUID(), role: 'read-image', image, command: [], isOnlyRead: true };
  const id = await createHelper(engine, spec, { signal, confirm: () => Promise.resolve() });
  try {
    const archive = await engine.open({ path: `/containers/${id}/archive`, query: { path }, signal });
    return await firstFileIn(archive);
  } catch (error) {
    if (error instanceof DockerError && error.status === 404) return undefined;
    throw error;
  } finally {
    await removeHelper(engine, id);
  }
}

async function firstFileIn(archive: AsyncIterable<Buffer>): Promise<string | undefined> {
  const parser = new Parser();
  let text: string | undefined;
  for await (const chunk of archive) {
    parser.push(chunk);
    for (let event = parser.next(); event !== undefined; event = parser.next()) {
      if (event.type === 'entry' && event.entry.type !== 'Directory') text = '';
      if (text === undefined) continue;
      if (event.type === 'body') text += Buffer.from(event.data).toString();
      if (event.type === 'entryEnd' || text.length > TEXT_BYTES_MAX) return text;
    }
  }
  return text;
}
