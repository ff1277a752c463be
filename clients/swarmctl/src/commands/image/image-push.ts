import { tmpdir } from 'node:os';
import { addAbortSignal } from 'node:stream';
import { text } from 'node:stream/consumers';
import { readLoadOutput, sendImage, TransferError } from '@skep/adapter-docker/transfer';
import { noteMoved } from '@skep/adapter-grpc';
import type { ImageTransfer, Node } from '@skep/contracts';
import { computePace, describeTransfer, hostnameOf, isTransferred, type Pace } from '@skep/objects';
import { CliError } from '../../cli/cli-error.ts';
import { repeat } from '../../cli/repeat.ts';
import type { Terminal } from '../../cli/terminal.ts';
import type { Connection } from '../../client/connection.ts';
import { dialNode, RemoteEngine, rethrowAsLost } from '../../client/node-engine.ts';
import { ProgressLine } from '../../output/progress/progress-line.ts';

const LOAD_NOTICE_MS = 10_000;
const NAMING_DEADLINE_MS = 30_000;
const NAMING_PERIOD_MS = 1_000;

export interface ImagePush {
  readonly connection: Connection;
  readonly node: Node;
  /** The engine that has the image, and its socket. */
  readonly local: RemoteEngine;
  readonly socketPath: string;
  readonly terminal: Terminal;
}

/** Sends the image to the node, and points `name` at it in the cluster. Throws CliError. */
export async function pushImage(push: ImagePush, name: string): Promise<void> {
  const { connection, node, terminal } = push;
  const cluster = RemoteEngine.ofCluster(connection, node.id);
  const imageId = await terminal.interruptible((interrupted) => pushLayers(push, name, interrupted));
  if (imageId === undefined) return pushWhole(push, cluster, name);
  // An image that was given by digest or ID has no tag to set.
  if (!/@|^sha256:/.test(name)) await nameImage(node, cluster, imageId, name);
}

/** Tags the image. A 404 is retried, since managers briefly skip an engine that has stalled, as a load can make it. */
async function nameImage(node: Node, cluster: RemoteEngine, imageId: string, name: string): Promise<void> {
  const colon = name.lastIndexOf(':');
  const query = new URLSearchParams({ repo: name.slice(0, colon), tag: name.slice(colon + 1) });
  await repeat({ pauseMs: NAMING_PERIOD_MS, timeoutMs: NAMING_DEADLINE_MS }, async (isLate) => {
    const { message: response } = await cluster.send({
      method: 'POST',
      path: `/images/${imageId}/tag?${query.toString()}`,
    });
    const { statusCode = 500 } = response;
    if (statusCode >= 400 && statusCode !== 404) throw await cluster.refusalOf(response);
    response.resume();
    if (statusCode < 400) return true;
    if (isLate()) {
      const problem = `Node ${hostnameOf(node)} took ${name}, but has pruned it since, or does not answer`;
      throw new CliError('failed', `${problem}. The name is unchanged. Push it again.`);
    }
    return undefined;
  });
}

/** Returns the image's ID on the node, or undefined if the whole image has to be sent. */
async function pushLayers(push: ImagePush, name: string, interrupted: AbortSignal): Promise<string | undefined> {
  const { connection, node, socketPath, terminal } = push;
  const line = new ProgressLine(terminal.err);
  const sendWhole = (reason: string): undefined => void line.note(`Sending all of ${name}: ${reason}.`);
  const stream = await dialNode(connection, { nodeId: node.id, transfer: {} });
  let remedy = '';
  let pace: Pace | undefined;
  let unpacking: NodeJS.Timeout | undefined;
  const onProgress = (transfer: ImageTransfer): void => {
    clearTimeout(unpacking);
    const notice = `node ${hostnameOf(node)}: waiting for its engine to load the image`;
    if (isTransferred(transfer)) unpacking = setTimeout(() => line.note(notice), LOAD_NOTICE_MS);
    if (transfer.doneBytes > 0) remedy = ' The node keeps the finished layers for the next attempt.';
    const share = isTransferred(transfer) ? 1 : transfer.doneBytes / transfer.totalBytes;
    const position = { phase: name, atMs: terminal.now() };
    pace = computePace(pace, { ...transfer, ...position });
    line.show(`node ${hostnameOf(node)}: ${describeTransfer(name, transfer, pace)}`, { ...position, share });
  };
  const onFallback = (problem: string): void =>
    line.note(`Reading all of ${name}, because single layers cannot be read: ${problem}`);
  try {
    const options = { socketPath, reference: name, directory: tmpdir(), mayCreateContainer: true, compressionLevel: 3 };
    return await sendImage(addAbortSignal(interrupted, stream), { ...options, noteMoved, onProgress, onFallback });
  } catch (cause) {
    if (!(cause instanceof TransferError)) throw cause;
    if (cause.lacksRoom) return sendWhole(cause.message);
    const reason = interrupted.aborted ? 'interrupted' : cause.message;
    const problem = `Cannot push ${name} to node ${hostnameOf(node)}: ${reason}`;
    throw new CliError('failed', `${problem}.${remedy}`, { cause });
  } finally {
    clearTimeout(unpacking);
    stream.destroy();
  }
}

async function pushWhole({ local, node }: ImagePush, cluster: RemoteEngine, name: string): Promise<void> {
  const query = new URLSearchParams({ names: name });
  const archive = await local.open({ method: 'GET', path: `/images/get?${query.toString()}` });
  const response = await cluster.open({ method: 'POST', path: '/images/load?quiet=1', archive });
  const { problem } = readLoadOutput(await text(response).catch(rethrowAsLost));
  if (problem !== undefined) throw new CliError('failed', `Node ${hostnameOf(node)} cannot load the image: ${problem}`);
}
