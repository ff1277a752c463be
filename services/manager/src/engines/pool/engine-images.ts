import type { Readable } from 'node:stream';
import { Permits } from '@skep/adapter-system';
import { LineSplitter } from '@skep/base';
import type { Platform } from '@skep/contracts';
import { DockerError, type ImageSummary, keptIdsOf, repositoryOf } from '@skep/docker-api';
import { type InspectedPlatforms, keepNameOf, toImagePlatforms } from '@skep/objects';
import type { EngineRequest, NodeEngine } from './node-engine.ts';

/** A longer line is passed on in pieces, and not parsed. */
const LINE_LENGTH_MAX = 1024 * 1024;

/** The containerd store moves a name by deleting and creating it, so concurrent requests fail or undo each other. */
const tagTurns = new WeakMap<NodeEngine, Permits>();

/** The part of /images/NAME/json that the cluster reads. */
export interface ImageInspection {
  readonly Id: string;
  readonly Parent?: string;
  readonly RepoTags?: readonly string[] | null;
  readonly RepoDigests?: readonly string[] | null;
  readonly Created?: string;
}

/** One line of the stream with which an engine answers a build, load, pull or push. */
export interface ProgressMessage {
  readonly stream?: string;
  readonly status?: string;
  readonly id?: string;
  readonly aux?: { readonly ID?: string };
  readonly error?: string;
  readonly errorDetail?: { readonly message?: string };
}

/** One entry of the reply to a removal. */
export interface RemovedItem {
  readonly Untagged?: string;
  readonly Deleted?: string;
}

export function imagePath(reference: string, action = ''): string {
  return `/images/${encodeURIComponent(reference)}${action}`;
}

export function inspectImage(
  engine: NodeEngine,
  reference: string,
  signal: AbortSignal,
): Promise<ImageInspection | undefined> {
  return engine.find({ path: imagePath(reference, '/json'), signal });
}

/** Where the image runs without emulation. Empty if the engine lacks it, or does not say. */
export async function inspectPlatforms(
  engine: NodeEngine,
  reference: string,
  signal: AbortSignal,
): Promise<readonly Platform[]> {
  const request = { path: imagePath(reference, '/json'), query: { manifests: '1' }, signal };
  return toImagePlatforms((await engine.find<InspectedPlatforms>(request)) ?? {});
}

/** As `inspectImage`. For an ID, it also finds a copy to which the engine's image store gave another. */
export async function inspectCopy(
  engine: NodeEngine,
  reference: string,
  signal: AbortSignal,
): Promise<ImageInspection | undefined> {
  const found = await inspectImage(engine, reference, signal);
  return found ?? (isImageId(reference) ? inspectImage(engine, keepNameOf(reference), signal) : undefined);
}

export function isImageId(reference: string): boolean {
  return /^sha256:[0-9a-f]{64}$/.test(reference);
}

/** `name` is in its listed form. */
export async function tagImage(engine: NodeEngine, id: string, name: string, signal: AbortSignal): Promise<void> {
  const repo = repositoryOf(name);
  const query = { repo, tag: name.slice(repo.length + 1) };
  const turn = tagTurns.get(engine) ?? new Permits(1);
  tagTurns.set(engine, turn);
  const send = (): Promise<unknown> => engine.json({ method: 'POST', path: imagePath(id, '/tag'), query, signal });
  // After an abort, the engine's client words the error.
  await turn.hold(signal, send).catch((error: unknown) => (signal.aborted ? send() : Promise.reject(error as Error)));
}

/** Empty when the engine has no such image. */
export async function deleteImage(
  engine: NodeEngine,
  reference: string,
  { force = false, noprune = false }: { readonly force?: boolean; readonly noprune?: boolean },
  signal: AbortSignal,
): Promise<readonly RemovedItem[]> {
  const query = { force: String(force), noprune: String(noprune) };
  return (await engine.find({ method: 'DELETE', path: imagePath(reference), query, signal })) ?? [];
}

export async function unlessInUse(removal: Promise<readonly RemovedItem[]>): Promise<readonly RemovedItem[]> {
  try {
    return await removal;
  } catch (error) {
    if (error instanceof DockerError && error.status === 409) return [];
    throw error;
  }
}

/** Gives each needed image that the engine has its keep name. Returns the engine's images as they were before. */
export async function keepImages(
  engine: NodeEngine,
  neededIds: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<readonly ImageSummary[]> {
  const images = await engine.json<ImageSummary[]>({ path: '/images/json', query: { all: '1' }, signal });
  for (const { Id } of images.filter((image) => neededIds.has(image.Id) && !keptIdsOf(image).includes(image.Id))) {
    await tagImage(engine, Id, keepNameOf(Id), signal).catch((error: unknown) => {
      // It was removed since the list was made.
      if (!(error instanceof DockerError) || error.status !== 404) throw error;
    });
  }
  return images;
}

/** Sends a request that is answered with progress. Rejects with an error in the stream too. */
export async function completeOperation(engine: NodeEngine, request: EngineRequest): Promise<void> {
  for await (const { message } of progressOf(engine, await engine.open(request))) {
    const error = errorIn(message);
    if (error !== undefined) throw new DockerError(500, `node ${engine.name}: ${error}`);
  }
}

export function errorIn({ error, errorDetail }: ProgressMessage): string | undefined {
  return errorDetail?.message ?? error;
}

/** The lines of a progress stream, with back-pressure. Throws DockerError when the stream breaks. */
export async function* progressOf(
  engine: NodeEngine,
  body: Readable,
): AsyncGenerator<{ readonly line: string; readonly message: ProgressMessage }> {
  const splitter = new LineSplitter();
  try {
    for await (const chunk of body as AsyncIterable<Buffer>) {
      for (const line of splitter.push(chunk)) yield { line: `${line}\n`, message: parseMessage(line) };
      if (splitter.rest.length <= LINE_LENGTH_MAX) continue;
      yield { line: splitter.rest, message: parseMessage(splitter.rest) };
      splitter.rest = '';
    }
  } catch (cause) {
    throw new DockerError(503, `the connection to node ${engine.name} was lost`, { cause });
  }
  if (splitter.rest !== '') yield { line: splitter.rest, message: parseMessage(splitter.rest) };
}

function parseMessage(line: string): ProgressMessage {
  try {
    return (JSON.parse(line) as ProgressMessage | null) ?? {};
  } catch {
    return line.startsWith('{"error') ? { error: 'the message of the error is too long' } : {};
  }
}
