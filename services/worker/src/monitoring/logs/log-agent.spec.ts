import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { RpcChannel, RpcServer } from '@skep/adapter-grpc';
import type {
  ListenSubscriptionsResponse,
  LogBatch,
  LogBrokerMethods,
  LogTask,
  PublishLogsRequest,
} from '@skep/contracts';
import { type ContainerEngine, type ContainerInspection, EngineError, type Logger, RpcError } from '@skep/ports';
import { LoopClock, SimRandom } from '@skep/testing';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { LogAgent } from './log-agent.ts';

type Piece = Awaited<
  ReturnType<ReturnType<ReturnType<ContainerEngine['logs']>[typeof Symbol.asyncIterator]>['next']>
>['value'];
type Script = (
  options: { readonly tail?: number; readonly sinceMs?: number },
  signal: AbortSignal,
) => AsyncIterable<Piece>;

const silent: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  child: () => silent,
};

/** A fake engine whose containers' logs come from scripts. */
class PrintingEngine {
  readonly scripts = new Map<string, Script>();
  readonly asked: { readonly tail?: number; readonly sinceMs?: number }[] = [];
  /** The number of log entries read so far. */
  readCount = 0;
  status: ContainerInspection['status'] = 'exited';

  async listContainers({ value = '' }: { readonly value?: string }): Promise<readonly ContainerInspection[]> {
    if (!this.scripts.has(value)) return [];
    const { status } = this;
    return [
      {
        ...{ id: value, name: value, labels: {}, image: '', status, pid: 0, exitCode: 0, error: '', oomKilled: false },
        ...{ health: 'none', startedAtMs: 0, finishedAtMs: 0, addresses: {} },
      },
    ];
  }

  async *logs(id: string, options: Parameters<ContainerEngine['logs']>[1], signal: AbortSignal): AsyncGenerator<Piece> {
    this.asked.push(options);
    for await (const piece of this.scripts.get(id)?.(options, signal) ?? []) {
      this.readCount += 1;
      yield piece;
    }
  }
}

/** A fake log broker, served over a real gRPC connection. */
class FakeBroker {
  readonly socket: string;
  readonly batches: LogBatch[] = [];
  publications = 0;
  openPublications = 0;
  /** While false, the broker stops reading from publications. */
  isReading = true;
  private tellNode: ((response: ListenSubscriptionsResponse) => Promise<void>) | undefined;
  private readonly released = Promise.withResolvers<void>();
  private endListening: () => void = () => undefined;
  private readonly server = new RpcServer({ logger: silent });
  private readonly directory: string;

  constructor(directory: string) {
    this.directory = directory;
    this.socket = path.join(directory, 'broker.sock');
  }

  async start(): Promise<void> {
    this.server.addService<LogBrokerMethods>(
      'LogBroker',
      {
        listenSubscriptions: (_request, { signal }, out) =>
          new Promise<void>((resolve, reject) => {
            this.tellNode = (response) => out.write(response);
            this.endListening = () => reject(new RpcError('unavailable', 'This manager does not lead any more.'));
            signal.addEventListener('abort', () => resolve(), { once: true });
          }),
        publishLogs: async (requests) => {
          this.publications += 1;
          this.openPublications += 1;
          try {
            await this.take(requests);
          } finally {
            this.openPublications -= 1;
          }
          return {};
        },
      },
      () => undefined,
    );
    await this.server.listenUnix(this.socket);
  }

  async tell(response: ListenSubscriptionsResponse): Promise<void> {
    await expect.poll(() => this.tellNode).toBeDefined();
    await this.tellNode?.(response);
  }

  /** Fails the node's subscription stream, as on a loss of leadership. */
  lose(): void {
    this.tellNode = undefined;
    this.endListening();
  }

  texts(): readonly string[] {
    return this.batches.flatMap(({ lines }) => lines.map((line) => new TextDecoder().decode(line.data)));
  }

  finished(): readonly string[] {
    return this.batches.flatMap(({ finishedTaskIds }) => finishedTaskIds);
  }

  async stop(): Promise<void> {
    this.released.resolve();
    await this.server.stop(0);
    await rm(this.directory, { recursive: true });
  }

  private async take(requests: AsyncIterable<PublishLogsRequest>): Promise<void> {
    for await (const request of requests) {
      if (request.kind === 'batch') this.batches.push(request);
      if (!this.isReading) await this.released.promise;
    }
  }
}

let broker: FakeBroker;
let engine: PrintingEngine;
let agent: LogAgent;
let stop: AbortController;
let running: Promise<void>;

beforeEach(async () => {
  broker = new FakeBroker(await mkdtemp(path.join(tmpdir(), 'skep-logs-')));
  await broker.start();
  engine = new PrintingEngine();
  agent = new LogAgent({
    engine,
    clock: LoopClock.withRealIo(),
    random: new SimRandom(1),
    logger: silent,
    connect: (address) => {
      const channel = new RpcChannel({ address, keepConnected: false });
      return {
        client: channel.client<LogBrokerMethods>('LogBroker'),
        shipOutput: async () => undefined,
        close: () => channel.close(),
      };
    },
  });
  stop = new AbortController();
  running = agent.run(stop.signal);
  agent.followLeader(`unix://${broker.socket}`);
});

afterEach(async () => {
  stop.abort();
  await running;
  await broker.stop();
});

function piece(text: string, timestampMs: number): Piece {
  return { stream: 'stdout', timestampMs, data: new TextEncoder().encode(text) };
}

function task(taskId: string, overrides: Partial<LogTask> = {}): LogTask {
  return { taskId, skippedLines: 0, ...overrides };
}

function subscription(tasks: readonly LogTask[], follow = false): ListenSubscriptionsResponse {
  return { kind: 'subscription', subscriptionId: 's1', follow, tasks };
}

describe('the log agent', () => {
  it('sends the logs of the requested tasks, and reports when each is finished', async () => {
    engine.scripts.set('t1', async function* () {
      yield piece('a', 1);
      yield piece('b', 2);
    });
    await broker.tell(subscription([task('t1', { tail: 5 }), task('gone')]));
    await expect.poll(() => broker.finished().toSorted()).toEqual(['gone', 't1']);
    expect(broker.texts()).toEqual(['a', 'b']);
    expect(engine.asked).toEqual([{ follow: false, tail: 5 }]);
    expect(broker.batches.flatMap(({ warnings }) => warnings)).toEqual(['the container of task gone no longer exists']);
    expect(broker.batches.flatMap(({ missingContainers }) => missingContainers?.taskIds ?? [])).toEqual(['gone']);
    await broker.tell({ kind: 'closed', subscriptionId: 's1' });
    await expect.poll(() => broker.openPublications).toBe(0);
  });

  it('adds tasks to a subscription it serves, over the same stream', async () => {
    for (const id of ['t1', 't2']) {
      engine.scripts.set(id, async function* (_options, signal) {
        yield piece(id, 1);
        await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
      });
    }
    await broker.tell(subscription([task('t1')], true));
    await broker.tell(subscription([task('t2')], true));
    await expect.poll(() => broker.texts().toSorted()).toEqual(['t1', 't2']);
    expect(broker.publications).toBe(1);
  });

  it("resumes without duplicates after the engine's log stream fails", async () => {
    engine.status = 'running';
    engine.scripts.set('t1', async function* ({ sinceMs }) {
      if (sinceMs === undefined) {
        yield piece('a', 1);
        yield piece('b', 2);
        throw new EngineError('unavailable', 'the engine is away', 'temporary');
      }
      yield piece('b', 2);
      yield piece('c', 2);
      engine.status = 'exited';
    });
    await broker.tell(subscription([task('t1')], true));
    await expect.poll(() => broker.finished()).toEqual(['t1']);
    expect(broker.texts()).toEqual(['a', 'b', 'c']);
  });

  it.each(['conflict', 'not-found'])('takes %s for a container that is being removed', async (code) => {
    engine.scripts.set('t1', async function* () {
      yield piece('a', 1);
      throw new EngineError(code, 'dead or marked for removal', 'terminal');
    });
    await broker.tell(subscription([task('t1')]));
    await expect.poll(() => broker.batches.flatMap((batch) => batch.missingContainers?.taskIds ?? [])).toEqual(['t1']);
  });

  it('says why a log cannot be read', async () => {
    engine.scripts.set('t1', async function* () {
      yield piece('a', 1);
      throw new EngineError('failed', 'the log driver keeps no log', 'terminal');
    });
    await broker.tell(subscription([task('t1')]));
    await expect
      .poll(() => broker.batches.flatMap(({ warnings }) => warnings))
      .toEqual(['cannot read the log of task t1: the log driver keeps no log']);
    expect(broker.texts()).toEqual(['a']);
  });

  it('reads the engine no faster than the leader takes lines', async () => {
    const text = 'x'.repeat(1_000);
    engine.scripts.set('t1', async function* () {
      for (let atMs = 1; ; atMs += 1) {
        yield piece(text, atMs);
        // Yield to the event loop, as reading from a real engine's socket does.
        if (atMs % 10 === 0) await new Promise((resolve) => setImmediate(resolve));
      }
    });
    broker.isReading = false;
    await broker.tell(subscription([task('t1')], true));
    let before = -1;
    // Wait until the buffers are full and reading has stalled.
    await expect
      .poll(
        () => {
          const isStill = engine.readCount === before && before > 0;
          before = engine.readCount;
          return isStill;
        },
        { interval: 300 },
      )
      .toBe(true);
    // Only what fits in the bounded buffers was read, although the log is endless.
    expect(engine.readCount).toBeLessThan(10_000);
  });

  it('stops reading when the leader is lost, and listens to the next', async () => {
    const ended: string[] = [];
    engine.scripts.set('t1', async function* (_options, signal) {
      yield piece('a', 1);
      await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
      ended.push('t1');
    });
    await broker.tell(subscription([task('t1')], true));
    await expect.poll(() => broker.texts()).toEqual(['a']);
    broker.lose();
    await expect.poll(() => ended).toEqual(['t1']);
    await broker.tell(subscription([task('t1', { sinceAtMs: 1, skippedLines: 1 })], true));
    await expect.poll(() => broker.publications).toBe(2);
    agent.followLeader(undefined);
    await expect.poll(() => ended).toEqual(['t1', 't1']);
  });
});
