// A digest of all that a build reads, which is the same for each checkout of the same sources. An image's ID cannot
// show that: an engine without the build cache gives the same sources a new one.
import { createHash } from 'node:crypto';
import { createReadStream, lstatSync, readFileSync, readlinkSync, type Stats } from 'node:fs';
import path from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { imageUsesOf } from '@skep/adapter-docker/dockerfile';
import type { StackBuild } from '@skep/compose';
import { type Folder, listContext, listFolder } from './build-context.ts';

/** The most that is read of one folder, so that no deploy reads gigabytes. Further files count by size and time. */
const READ_BYTES_MAX = 256 * 1024 * 1024;
/** Synchronous calls are much faster for thousands of small files. A larger one is streamed. */
const SMALL_FILE_BYTES_MAX = 1024 * 1024;
/** An ADD whose source is a URL, or a variable that may hold one. */
const REMOTE_ADD = /^\s*ADD\s(?:.*[\\`]\s*\n)*.*(?::\/\/|git@|\$)/im;

interface InputOptions {
  /** The ID of the image that a name means in the cluster, if any. */
  readonly imageIdOf: (reference: string) => Promise<string | undefined>;
  /** When a finished build began. A file that has changed since gives no digest: the build may have read it before. */
  readonly unchangedSinceMs?: number;
}

/** Undefined if the build asks for fresh inputs, has remote ones, or a file is unreadable or has just changed. */
export async function digestInputs(build: StackBuild, options: InputOptions): Promise<string | undefined> {
  const { context, additionalContexts: named, args, target, labels, network, extraHosts, platforms } = build;
  if (build.noCache || build.pull || !path.isAbsolute(context) || named.some(({ kind }) => kind === 'url')) {
    return undefined;
  }
  const main = await listContext(build).catch(() => undefined);
  if (main === undefined || REMOTE_ADD.test(main.text)) return undefined;
  const { imageIdOf, unchangedSinceMs = Infinity } = options;
  const references = [
    ...imageUsesOf(main.text, new Map(Object.entries(args))).map(({ reference }) => reference),
    ...named.flatMap((one) => (one.kind === 'image' ? one.source : [])),
  ];
  const imageIds = await Promise.all([...new Set(references)].map(imageIdOf));
  const folders = await Promise.all(
    named.flatMap((one) => (one.kind === 'folder' ? listFolder(one.source).catch(() => undefined) : [])),
  );
  const files: (string | undefined)[] = [];
  for (const folder of [main, ...folders]) files.push(folder && (await digestFolder(folder, unchangedSinceMs)));
  if (files.includes(undefined)) return undefined;
  const settings = [args, target, labels, network, extraHosts, platforms, named.map(({ name, kind }) => [name, kind])];
  return sha256(JSON.stringify([main.text, settings, references, imageIds, files]));
}

async function digestFolder({ context, entries }: Folder, unchangedSinceMs: number): Promise<string | undefined> {
  let bytesLeft = READ_BYTES_MAX;
  const contentOf = async (file: string, stats: Stats): Promise<string> => {
    if (!stats.isFile()) return stats.isSymbolicLink() ? readlinkSync(file) : '';
    if (stats.size > bytesLeft) return `${stats.size} ${stats.ctimeMs}`;
    bytesLeft -= stats.size;
    if (stats.size <= SMALL_FILE_BYTES_MAX) return sha256(readFileSync(file));
    const hash = createHash('sha256');
    for await (const chunk of createReadStream(file)) hash.update(chunk as Buffer);
    return hash.digest('hex');
  };
  try {
    if (lstatSync(context).ctimeMs > unchangedSinceMs) return undefined;
    const rows: unknown[] = [];
    for (const entry of entries) {
      // The connection's keepalive needs the event loop.
      await setImmediate();
      const file = path.join(context, entry);
      const stats = lstatSync(file);
      if (stats.ctimeMs > unchangedSinceMs) return undefined;
      rows.push([entry, stats.mode, await contentOf(file, stats)]);
    }
    return sha256(JSON.stringify(rows));
  } catch {
    // The build reports an unreadable file, if it needs it.
    return undefined;
  }
}

function sha256(content: string | Buffer): string {
  return createHash('sha256').update(content).digest('hex');
}
