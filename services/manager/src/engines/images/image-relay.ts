// Moves one image from one node to another, through this manager.
import { addAbortSignal, type Duplex, Transform } from 'node:stream';
import { readLoadOutput, relayTransfer, TransferError } from '@skep/adapter-docker/transfer';
import type { FetchImageResponse, TransferEnd, TunnelTarget } from '@skep/contracts';
import { DockerError } from '@skep/docker-api';
import { type Clock, type Logger, RpcError, timeoutSignal } from '@skep/ports';
import { deleteImage, imagePath, progressOf, unlessInUse } from '../pool/engine-images.ts';
import type { NodeEngine } from '../pool/node-engine.ts';

const DIAL_DEADLINE_MS = 10_000;
/** An engine is silent for minutes while it packs or unpacks a large image, so an idle copy pings both ends. */
const IDLE_CHECK_MS = 2_000;
/** Longer than an election, during which no tunnel opens. */
const PING_DEADLINE_MS = 5_000;
const FAILED_PINGS_MAX = 2;

export interface RelayDependencies {
  readonly dial: (target: TunnelTarget, signal: AbortSignal) => Promise<Duplex>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export type CopyProgress = Pick<FetchImageResponse, 'copiedBytes' | 'transfer'>;

export interface RelayRequest {
  /** The image's ID on the source. */
  readonly sourceId: string;
  readonly source: NodeEngine;
  readonly target: NodeEngine;
  readonly signal: AbortSignal;
  readonly onProgress?: ((progress: CopyProgress) => void) | undefined;
}

/** What has passed through this manager. */
interface Flow {
  sizeBytes: number;
  /** Whether the source has sent everything. From then on, its failure does not matter. */
  isSent: boolean;
}

/** Resolves with the image's ID on the target, and the bytes that were sent. Throws DockerError. */
export async function relayImage(
  dependencies: RelayDependencies,
  request: RelayRequest,
): Promise<{ readonly loadedId: string; readonly sizeBytes: number }> {
  const { clock, logger } = dependencies;
  const { source, target } = request;
  const flow: Flow = { sizeBytes: 0, isSent: false };
  const watched = async (send: (attempt: RelayRequest) => Promise<string>): ReturnType<typeof relayImage> => {
    const ended = new AbortController();
    const signal = AbortSignal.any([request.signal, ended.signal]);
    watch(clock, { ...request, signal }, flow).catch((error: unknown) => ended.abort(error));
    try {
      return { loadedId: await send({ ...request, signal }), sizeBytes: flow.sizeBytes };
    } catch (error) {
      throw ended.signal.aborted ? ended.signal.reason : error;
    } finally {
      ended.abort();
    }
  };
  try {
    return await watched((attempt) => sendLayers(dependencies, attempt, flow));
  } catch (cause) {
    if (!(cause instanceof TransferError || cause instanceof RpcError)) throw cause;
    const problem = `from node ${source.name}: ${cause.message}`;
    if (!(cause instanceof TransferError && cause.lacksRoom)) throw new DockerError(503, problem, { cause });
    logger.warn('image-copied-whole', { source: source.name, target: target.name, problem: cause.message });
  }
  return watched((attempt) => sendWhole(attempt, flow));
}

async function sendLayers({ dial }: RelayDependencies, request: RelayRequest, flow: Flow): Promise<string> {
  const { sourceId, source, target, signal, onProgress } = request;
  const open = async ({ nodeId }: NodeEngine, transfer: TransferEnd): Promise<Duplex> =>
    addAbortSignal(
      signal,
      await dial({ nodeId, transfer }, AbortSignal.any([signal, timeoutSignal(DIAL_DEADLINE_MS)])),
    );
  const [sender, receiver] = await Promise.all([open(source, { sentImageId: sourceId }), open(target, {})]);
  const relayed = relayTransfer(sender, receiver, (transfer) => {
    flow.isSent = transfer.doneBytes === transfer.totalBytes;
    onProgress?.({ copiedBytes: transfer.doneBytes, transfer });
  });
  sender.on('data', (chunk: Buffer) => (flow.sizeBytes += chunk.length));
  return relayed;
}

/** Pipes the whole archive from engine to engine, for when a disk has no room for the layers. */
async function sendWhole({ sourceId, source, target, signal, onProgress }: RelayRequest, flow: Flow): Promise<string> {
  flow.isSent = false;
  const body = new Transform({
    transform: (chunk: Buffer, _encoding, done) => {
      flow.sizeBytes += chunk.length;
      onProgress?.({ copiedBytes: flow.sizeBytes });
      done(null, chunk);
    },
  }).once('finish', () => (flow.isSent = true));
  const archive = await source.open({ path: imagePath(sourceId, '/get'), signal });
  const lost = Promise.withResolvers<never>();
  archive.once('error', () => lost.reject(new DockerError(503, `the connection to node ${source.name} was lost`)));
  archive.pipe(body);
  const load = async (): Promise<string> => {
    const headers = { 'content-type': 'application/x-tar' };
    const request = { method: 'POST', path: '/images/load', query: { quiet: '1' }, headers, body, signal };
    let output = '';
    for await (const { line } of progressOf(target, await target.open(request))) output += line;
    const { loadedId, problem } = readLoadOutput(output);
    if (problem === undefined) return loadedId ?? sourceId;
    if (loadedId !== undefined) await unlessInUse(deleteImage(target, loadedId, { noprune: true }, signal));
    throw new DockerError(500, `node ${target.name}: ${problem}`);
  };
  return Promise.race([lost.promise, load()]);
}

/** Rejects when no bytes move and an engine does not answer. */
async function watch(clock: Clock, { source, target, signal }: RelayRequest, flow: Flow): Promise<void> {
  let failures = 0;
  while (!signal.aborted) {
    const before = flow.sizeBytes;
    await clock.sleep(IDLE_CHECK_MS, signal);
    try {
      const within = AbortSignal.any([signal, timeoutSignal(PING_DEADLINE_MS)]);
      const idle = flow.sizeBytes !== before ? [] : flow.isSent ? [target] : [source, target];
      await Promise.all(idle.map((engine) => engine.json({ method: 'HEAD', path: '/_ping', signal: within })));
      failures = 0;
    } catch (error) {
      failures += 1;
      if (failures === FAILED_PINGS_MAX) throw error;
    }
  }
}
