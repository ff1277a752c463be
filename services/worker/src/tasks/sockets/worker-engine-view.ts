// A node's engine as Swarm shows it on a worker: the engine alone, which says that it is a member of the cluster.
//
// Only the head of a request is read. The engine is told to close the connection after its answer, so the next request
// has a head of its own, and uploads, streams and hijacked connections pass as bytes.
import { STATUS_CODES } from 'node:http';
import type { Duplex } from 'node:stream';
import { exchange, readReply } from '@skep/adapter-docker/client';
import { splice } from '@skep/adapter-grpc';
import { messageOf } from '@skep/base';
import { isObjectId } from '@skep/objects';
import { timeoutSignal } from '@skep/ports';
import { NETWORK_LABEL } from '../../network/model/data-plane-names.ts';

/** The engine's own limit. It refuses a longer head. */
const HEAD_BYTES_MAX = 1024 * 1024;
const HEAD_DEADLINE_MS = 60_000;
const ANSWER_DEADLINE_MS = 60_000;
const REQUEST_LINE = /^([A-Z]+) (\/v[\d.]+)?(\/[^ ?]*)(\S*) (HTTP\/1\.[01])$/;

type Json = Readonly<Record<string, unknown>>;

export interface WorkerEngineViewOptions {
  readonly engineSocketPath: string;
  readonly node: { readonly id: string; readonly hostname: string; readonly address: string };
  /** The engine's name for the attachable cluster network with this ID. */
  readonly networkName: (networkId: string) => string | undefined;
}

/** Serves one request of `client`. `engine` is a new connection to the engine. Both are closed afterwards. */
export async function serveWorkerView(client: Duplex, engine: Duplex, options: WorkerEngineViewOptions): Promise<void> {
  const received = await readHead(client);
  const end = received.indexOf('\r\n\r\n');
  const [line = '', ...headers] = received.toString('latin1', 0, Math.max(end, 0)).split('\r\n');
  const [, method, version = '', givenPath, query, protocol] = REQUEST_LINE.exec(line) ?? [];
  if (givenPath === undefined) {
    engine.write(received);
    return void (await splice(client, engine));
  }
  // Managers list networks by the cluster's IDs, which the engine does not know.
  const path = givenPath.replace(/(?<=^\/networks\/)[^/]+/, (id) => options.networkName(id) ?? id);
  const target = `${version}${path}${query}`;
  const amend = method === 'GET' ? amendmentOf(path, options) : undefined;
  if (amend !== undefined) {
    engine.destroy();
    client.resume().end(await amendedAnswer(target, amend, options));
    return;
  }
  const isUpgrade = headers.some((header) => /^upgrade:/i.test(header));
  const sent = isUpgrade ? headers : [...headers.filter((one) => !/^connection:/i.test(one)), 'Connection: close'];
  engine.write([`${method} ${target} ${protocol}`, ...sent].join('\r\n'), 'latin1');
  engine.write(received.subarray(end));
  await splice(client, engine);
}

/** What has arrived when the head is complete or too long, or the client has stopped sending. */
function readHead(client: Duplex): Promise<Buffer> {
  return new Promise((resolve) => {
    let received = Buffer.alloc(0);
    const timer = setTimeout(() => client.destroy(), HEAD_DEADLINE_MS);
    const finish = (): void => {
      clearTimeout(timer);
      client.pause().off('data', onData).off('end', finish).off('close', finish);
      resolve(received);
    };
    const onData = (chunk: Buffer): void => {
      received = Buffer.concat([received, chunk]);
      if (received.length > HEAD_BYTES_MAX || received.includes('\n\r\n') || received.includes('\n\n')) finish();
    };
    if (client.closed || client.readableEnded) finish();
    else client.on('data', onData).on('end', finish).on('close', finish);
  });
}

function amendmentOf(path: string, { node }: WorkerEngineViewOptions): ((answer: Json) => Json) | undefined {
  if (path === '/info') {
    const member = { NodeID: node.id, NodeAddr: node.address, LocalNodeState: 'active', ControlAvailable: false };
    return (info) => ({ ...info, Name: node.hostname, Swarm: { ...member, Error: '', RemoteManagers: null } });
  }
  if (!/^\/networks\/[^/]+$/.test(path)) return undefined;
  // The gateway networks have the label too, with a value that is no ID.
  return (network) =>
    isObjectId((network['Labels'] as Record<string, string> | null)?.[NETWORK_LABEL] ?? '')
      ? { ...network, Scope: 'swarm' }
      : network;
}

async function amendedAnswer(
  path: string,
  amend: (answer: Json) => Json,
  { engineSocketPath: socketPath }: WorkerEngineViewOptions,
): Promise<string> {
  try {
    const signal = timeoutSignal(ANSWER_DEADLINE_MS);
    const { message: response } = await exchange({ socketPath, agent: false }, { path, signal });
    const { statusCode = 502, headers } = response;
    const body = await readReply(response);
    const own = Object.entries(headers).filter(
      ([name]) => !/^(connection|content-length|transfer-encoding)$/.test(name),
    );
    const lines = own.map(([name, value]) => `${name}: ${String(value)}`);
    return formatResponse(
      statusCode,
      lines,
      statusCode === 200 ? JSON.stringify(amend(JSON.parse(body) as Json)) : body,
    );
  } catch (error) {
    const message = `The node's engine did not answer: ${messageOf(error)}`;
    return formatResponse(502, ['Content-Type: application/json'], JSON.stringify({ message }));
  }
}

function formatResponse(status: number, headers: readonly string[], body: string): string {
  const framing = [`Content-Length: ${Buffer.byteLength(body)}`, 'Connection: close'];
  return [`HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}`, ...headers, ...framing, '', body].join('\r\n');
}
