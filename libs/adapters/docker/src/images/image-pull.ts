import { LineSplitter } from '@skep/base';
import { IMAGE_DISK_REMEDY } from '@skep/objects';
import { EngineError, type PullProgress } from '@skep/ports';
import type { EngineApi } from '../api/engine-api.ts';
import { engineMessage, toEngineError } from '../api/engine-failure.ts';
import { parseImageReference } from './image-reference.ts';
import { PULL_DEADLINE_MS, type PullActivity, PullWatch } from './pull-watch.ts';

/**
 * A pull without progress for this long has lost its registry, or the engine hangs. The limit also covers the engine's
 * first request to the registry, before which it sends nothing.
 */
const STALL_MS = 60_000;
/** Progress lines are short; what is longer is not progress. */
const LINE_LENGTH_MAX = 64 * 1024;

/** The registry wants credentials, or other ones. Docker Hub answers so for an image that does not exist, too. */
const NEEDS_LOGIN = /(?<!permission )denied|unauthorized|forbidden|HTTP 40[13]|authentication required|no basic auth/i;

/** Outcomes that another attempt will not change: the registry has answered, and the answer is no. */
const FINAL = new RegExp(
  [
    'manifest( for .*)? unknown',
    'not found',
    'does not exist',
    'denied',
    'unauthorized',
    'forbidden',
    'HTTP 40[134]',
    'authentication required',
    'no basic auth',
    'no matching manifest',
    'invalid reference',
    'unsupported',
  ].join('|'),
  'i',
);

export interface PullOptions {
  readonly image: string;
  /** For X-Registry-Auth; empty for none. */
  readonly registryAuth: string;
  readonly signal: AbortSignal;
  readonly onProgress?: PullProgress | undefined;
  /** Shared by all pulls from the engine. */
  readonly activity: PullActivity;
  /** Longest time without progress. Default 60 s. */
  readonly stallMs?: number | undefined;
}

/**
 * Pulls an image and waits until the engine has it. What the registry refuses is `image-not-found` and final; a
 * registry that can't be reached, breaks off or stands still is `pull-failed`, and may be asked again.
 */
export async function pullImage(api: EngineApi, options: PullOptions): Promise<void> {
  const { image, registryAuth } = options;
  const { name, tag } = parseImageReference(image);
  const watch = new PullWatch(options.signal, options.stallMs ?? STALL_MS, options.activity);
  try {
    const stream = await api.stream({
      method: 'POST',
      path: '/images/create',
      query: { fromImage: name, tag },
      ...(registryAuth === '' ? {} : { headers: { 'x-registry-auth': registryAuth } }),
      lane: 'stream',
      deadlineMs: PULL_DEADLINE_MS,
      signal: watch.signal,
    });
    const { problem, text } = await readProgress(stream.chunks, (pulledBytes, { id, step }) => {
      watch.note(id, step);
      options.onProgress?.(pulledBytes);
    });
    if (stream.status === 200 && problem === undefined) return;
    throw refusal(image, problem ?? refusedWith(stream.status, text, image));
  } catch (error) {
    if (watch.stalledMs === undefined || options.signal.aborted) throw error;
    const message = `cannot pull image "${image}": it made no progress for ${watch.stalledMs / 1000} s`;
    throw new EngineError('pull-failed', message, 'temporary', { cause: error });
  } finally {
    watch.end();
  }
}

/** Reads to the end. A line that repeats the one before of the same layer is no progress. */
async function readProgress(
  chunks: AsyncIterable<Uint8Array>,
  onProgress: (pulledBytes: number, line: ProgressLine) => void,
): Promise<{ readonly problem: string | undefined; readonly text: string }> {
  const splitter = new LineSplitter();
  const newest = new Map<string, string>();
  const moved = new Map<string, number>();
  let movedBytes = 0;
  let problem: string | undefined;
  let text = '';
  for await (const chunk of chunks) {
    const lines = splitter.push(chunk);
    splitter.rest = splitter.rest.slice(-LINE_LENGTH_MAX);
    for (const line of lines) {
      const parsed = parseLine(line);
      const { id, error, step, currentBytes } = parsed;
      problem ??= error;
      const key = `${id} ${step}`;
      const gainedBytes = Math.max(0, currentBytes - (moved.get(key) ?? 0));
      if (gainedBytes > 0) moved.set(key, currentBytes);
      movedBytes += gainedBytes;
      if (newest.get(id) !== line) onProgress(movedBytes, parsed);
      newest.set(id, line);
    }
    text = lines.at(-1) ?? text;
  }
  const last = parseLine(splitter.rest);
  return { problem: problem ?? last.error, text: splitter.rest || text };
}

interface ProgressLine {
  /** The layer; empty when the line is about the whole. */
  readonly id: string;
  readonly error: string | undefined;
  /** What is done with the layer: "Downloading", "Extracting". */
  readonly step: string;
  readonly currentBytes: number;
}

function parseLine(line: string): ProgressLine {
  const words = { id: '', error: undefined, step: '', currentBytes: 0 };
  try {
    const { id, error, errorDetail, status, progressDetail } = JSON.parse(line) as Record<string, unknown>;
    const { current, units } = (progressDetail ?? {}) as Record<string, unknown>;
    // `error` is deprecated from API 1.48 on, and may be left out.
    const { message = error } = (errorDetail ?? {}) as Record<string, unknown>;
    return {
      id: typeof id === 'string' ? id : '',
      error: typeof message === 'string' ? message : undefined,
      step: typeof status === 'string' ? status : '',
      // With containerd's image store, unpacking is reported in seconds and has `units`. That is no byte count.
      currentBytes: typeof current === 'number' && units === undefined && current > 0 ? current : 0,
    };
  } catch {
    // A line that is not JSON says nothing about the outcome.
    return words;
  }
}

/** The engine's message for a failed pull. Throws instead on a temporary failure, or if the image is not available. */
function refusedWith(status: number, text: string, image: string): string {
  const failure = toEngineError({ status, text }, `pull image "${image}"`);
  if (failure.retry === 'temporary') throw failure;
  if ([400, 401, 403, 404].includes(status)) {
    throw new EngineError('image-not-found', `${failure.message}${remedyFor(failure.message)}`, 'terminal');
  }
  return engineMessage({ status, text });
}

function refusal(image: string, problem: string): EngineError {
  const message = `cannot pull image "${image}": ${problem}${remedyFor(problem)}`;
  return FINAL.test(problem)
    ? new EngineError('image-not-found', message, 'terminal')
    : new EngineError('pull-failed', message, 'temporary');
}

function remedyFor(problem: string): string {
  if (problem.includes('no space left on device')) return `. ${IMAGE_DISK_REMEDY}`;
  if (NEEDS_LOGIN.test(problem)) return '. If the image is private, run "docker login", and pass --with-registry-auth';
  const platform = /no matching manifest for (\w+\/\w+)/.exec(problem)?.[1];
  return platform === undefined ? '' : `. Build it with "--platform ${platform}"`;
}
