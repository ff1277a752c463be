import { spawn } from 'node:child_process';
import { createRequire } from 'node:module';
import type { Duplex } from 'node:stream';
import { decode, encode } from '@skep/adapter-grpc';
import type { SessionRequest, SessionResponse } from '@skep/contracts';
import type { Dispatcher } from '@skep/manager/leadership';
import { exchangeFrames, FIRST_PIPE, type Message, PIPE_COUNT, type SendFrame } from './frames.ts';

/** As a real worker's: one whose registration is not answered for so long hangs up, and comes again. */
const PATIENCE_MS = 5_000;

/** The leader's end of one worker's session. */
class Connection {
  readonly ended = new AbortController();
  private readonly queue: SessionRequest[] = [];
  private wake: (() => void) | undefined;

  take(request: SessionRequest): void {
    this.queue.push(request);
    this.wake?.();
  }

  end(): void {
    this.ended.abort();
    this.wake?.();
  }

  async *requests(): AsyncGenerator<SessionRequest> {
    while (!this.ended.signal.aborted) {
      const next = this.queue.shift();
      if (next !== undefined) yield next;
      else {
        await new Promise<void>((resolve) => {
          this.wake = resolve;
        });
      }
    }
  }
}

/**
 * Simulated workers in a process of their own, so that what is measured here is the leader alone. Messages go as bytes,
 * as for real, but over a few pipes: no HTTP/2 and no TLS.
 */
export class WorkerLink {
  /** Of all assignment messages so far. */
  assignmentBytes = 0;
  private readonly dispatcher: () => Dispatcher;
  private readonly nodeIds: readonly string[];
  private readonly send: SendFrame;
  private readonly connections = new Map<number, Connection>();

  /** The workers connect at once; each by its place in `nodeIds`, to the dispatcher of the moment. */
  constructor(dispatcher: () => Dispatcher, nodeIds: readonly string[]) {
    this.dispatcher = dispatcher;
    this.nodeIds = nodeIds;
    const program = createRequire(import.meta.url).resolve('./scale-workers.ts');
    const pipes = Array.from({ length: PIPE_COUNT }, () => 'pipe' as const);
    const child = spawn(process.execPath, [program, String(nodeIds.length)], {
      stdio: ['ignore', 'ignore', 'inherit', ...pipes],
    });
    this.send = exchangeFrames(child.stdio.slice(FIRST_PIPE) as Duplex[], ({ node, message }) => {
      if (!Buffer.isBuffer(message)) return;
      const request = decode('SessionRequest', message) as SessionRequest;
      // What was on its way when a session ended belongs to none.
      const connection = request.kind === 'register' ? this.open(node) : this.connections.get(node);
      connection?.take(request);
    });
  }

  /** These machines are gone. */
  vanish(nodes: Iterable<number>): void {
    for (const node of nodes) {
      this.connections.get(node)?.end();
      this.send(node, 'gone');
    }
  }

  private open(node: number): Connection {
    this.connections.get(node)?.end();
    const connection = new Connection();
    this.connections.set(node, connection);
    const nodeId = this.nodeIds[node] ?? '';
    const context = {
      caller: { kind: 'certificate', nodeId, role: 'worker', clusterId: 'scale' },
      signal: connection.ended.signal,
      remoteAddress: '10.0.0.2:1',
    } as const;
    const patience = setTimeout(() => {
      connection.end();
      this.send(node, 'ended');
    }, PATIENCE_MS);
    const write = async (response: SessionResponse): Promise<void> => {
      if (connection.ended.signal.aborted) return;
      if (response.kind === 'registered') clearTimeout(patience);
      const frame = frameOf(response);
      if (response.kind.startsWith('assignment-') && Buffer.isBuffer(frame)) this.assignmentBytes += frame.length;
      this.send(node, frame);
      // As a stream that takes what it is given.
      await Promise.resolve();
    };
    void this.dispatcher()
      .serve(connection.requests(), context, { write })
      // Whatever the reason is, it registers again.
      .catch(() => undefined)
      .finally(() => {
        clearTimeout(patience);
        if (this.connections.get(node) !== connection) return;
        this.connections.delete(node);
        if (!connection.ended.signal.aborted) this.send(node, 'ended');
      });
    return connection;
  }
}

function frameOf(response: SessionResponse): Message {
  const bytes = encode('SessionResponse', response);
  const isOfNetwork = response.kind === 'network-state' || response.kind === 'network-change';
  return isOfNetwork ? { version: response.version } : bytes;
}
