import { setImmediate as nextTurn } from 'node:timers/promises';
import type {
  ListenSubscriptionsResponse,
  LogBatch,
  PublishedLine,
  PublishLogsRequest,
  SubscribeLogsRequest,
  SubscribeLogsResponse,
  Task,
} from '@skep/contracts';
import { aNode, anId, aService, aTask, type DeepPartial } from '@skep/objects/testing';
import { type CallContext, RpcError } from '@skep/ports';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  aCall,
  type ControlFixture,
  controlFixture,
  failureOf,
  RecordedOutput,
} from '../../../testing/control-fixture.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { LogBroker, SUBSCRIPTIONS_MAX } from './log-broker.ts';
import { NODE_ANSWER_MS_MAX } from './log-subscription.ts';

const SERVICE = anId('service');
let fixture: ControlFixture;
let broker: LogBroker;
let leading: AbortController;
let running: Promise<void>;

beforeEach(() => {
  fixture = controlFixture();
  const { clock, store, dependencies } = fixture;
  let made = 0;
  const random = { ...dependencies.random, objectId: () => `subscription-${(made += 1)}` };
  broker = new LogBroker({ store, clock, random, logger: silentLogger() });
  leading = new AbortController();
  running = broker.run(leading.signal);
  store.seed({ action: 'create', kind: 'service', object: aService() });
  for (const name of ['w1', 'w2']) {
    store.seed({ action: 'create', kind: 'node', object: aNode({ id: anId(name), description: { hostname: name } }) });
  }
});

afterEach(async () => {
  leading.abort();
  await running;
});

/** Advances the clock in steps no longer than the broker's shortest wait. */
async function pass(durationMs: number): Promise<void> {
  for (let passedMs = 0; passedMs < durationMs; passedMs += 50) {
    for (let turn = 0; turn < 3; turn += 1) await nextTurn();
    fixture.clock.pass(50);
  }
  for (let turn = 0; turn < 3; turn += 1) await nextTurn();
}

function putTask(name: string, nodeName: string, overrides: DeepPartial<Task> = {}): string {
  const object = aTask({
    id: anId(name),
    nodeId: anId(nodeName),
    status: { state: 'running', container: { containerId: `c-${name}`, pid: 1 } },
    ...overrides,
  });
  const isThere = fixture.store.view.get('task', object.id) !== undefined;
  fixture.store.seed({ action: isThere ? 'update' : 'create', kind: 'task', object });
  return object.id;
}

function nodeCall(nodeName: string, signal = new AbortController().signal): CallContext {
  return aCall({
    caller: { kind: 'certificate', nodeId: anId(nodeName), role: 'worker', clusterId: anId('cluster') },
    signal,
  });
}

/** Opens a log stream as a client. */
function subscribe(overrides: Partial<SubscribeLogsRequest> = {}): {
  readonly out: RecordedOutput<SubscribeLogsResponse>;
  readonly leave: AbortController;
  readonly outcome: Promise<{ readonly code: string; readonly message: string }>;
  readonly texts: () => readonly string[];
} {
  const out = new RecordedOutput<SubscribeLogsResponse>();
  const leave = new AbortController();
  const request = { services: ['web'], tasks: [], follow: false, ...overrides };
  const outcome = failureOf(broker.subscribe(request, aCall({ signal: leave.signal }), out));
  const texts = (): readonly string[] =>
    out.messages.flatMap(({ lines, warning }) => [
      ...lines.map((line) => `${line.nodeId === anId('w1') ? 'w1' : 'w2'}: ${new TextDecoder().decode(line.data)}`),
      ...(warning === '' ? [] : [`! ${warning}`]),
    ]);
  return { out, leave, outcome, texts };
}

/** Opens a worker's ListenSubscriptions stream. */
function listen(nodeName: string): {
  readonly received: readonly ListenSubscriptionsResponse[];
  readonly lose: () => void;
  readonly outcome: Promise<{ readonly code: string; readonly message: string }>;
} {
  const out = new RecordedOutput<ListenSubscriptionsResponse>();
  const link = new AbortController();
  const outcome = failureOf(broker.listen(nodeCall(nodeName, link.signal), out));
  return { received: out.messages, lose: () => link.abort(new RpcError('cancelled', 'lost')), outcome };
}

/** A worker's PublishLogs stream, which counts the messages that the broker has read. */
class Publication {
  taken = 0;
  readonly outcome: Promise<{ readonly code: string; readonly message: string }>;
  private readonly waiting: PublishLogsRequest[] = [];
  private isOver = false;
  private wake: () => void = () => undefined;

  constructor(nodeName: string, subscriptionId: string) {
    this.waiting.push({ kind: 'begin', subscriptionId });
    this.outcome = failureOf(broker.publish(this.messages(), nodeCall(nodeName)));
  }

  send(taskId: string, texts: readonly string[], rest: Partial<LogBatch> & { readonly atMs?: number } = {}): void {
    const lines = texts.map((text) => aLine(taskId, text, rest.atMs));
    this.waiting.push({
      kind: 'batch',
      lines,
      finishedTaskIds: rest.finishedTaskIds ?? [],
      warnings: rest.warnings ?? [],
      missingContainers: rest.missingContainers,
    });
    this.wake();
  }

  end(): void {
    this.isOver = true;
    this.wake();
  }

  private async *messages(): AsyncGenerator<PublishLogsRequest> {
    for (;;) {
      const next = this.waiting.shift();
      if (next !== undefined) {
        this.taken += 1;
        yield next;
      } else if (this.isOver) return;
      else await new Promise<void>((resolve) => (this.wake = resolve));
    }
  }
}

function aLine(taskId: string, text: string, atMs = 5_000): PublishedLine {
  return { taskId, timestampMs: atMs, stream: 'stdout', data: new TextEncoder().encode(text) };
}

function idOf(received: readonly ListenSubscriptionsResponse[]): string {
  return received[0]?.subscriptionId ?? '';
}

describe('a subscription without follow', () => {
  it('asks each node for its own tasks, and ends when all are finished', async () => {
    const [one, two] = [putTask('t1', 'w1'), putTask('t2', 'w2')];
    const [w1, w2] = [listen('w1'), listen('w2')];
    const { outcome, texts } = subscribe({ tail: 3, sinceAtMs: 4_000 });
    await pass(100);
    const task = (taskId: string) => ({ taskId, tail: 3, sinceAtMs: 4_000, skippedLines: 0 });
    expect(w1.received).toEqual([
      { kind: 'subscription', subscriptionId: idOf(w1.received), follow: false, tasks: [task(one)] },
    ]);
    expect(w2.received).toMatchObject([{ tasks: [task(two)] }]);
    const [first, second] = [new Publication('w1', idOf(w1.received)), new Publication('w2', idOf(w2.received))];
    first.send(one, ['a', 'b'], { finishedTaskIds: [one] });
    await pass(10_000);
    second.send(two, ['c']);
    second.send(two, [], { finishedTaskIds: [two] });
    await pass(200);
    expect(await outcome).toMatchObject({ code: 'ok' });
    expect(texts()).toEqual(['w1: a', 'w1: b', 'w2: c']);
    expect([(await first.outcome).code, (await second.outcome).code]).toEqual(['ok', 'ok']);
    expect(w1.received.at(-1)).toEqual({ kind: 'closed', subscriptionId: idOf(w1.received) });
  });

  it('ends immediately when there are no logs to read', async () => {
    const { outcome, texts } = subscribe();
    await pass(50);
    expect([(await outcome).code, texts()]).toEqual(['ok', []]);
  });

  it('warns about tasks that have not started yet', async () => {
    putTask('t1', 'w1', { status: { state: 'preparing', container: { containerId: '' } } });
    putTask('t2', 'w1', { status: { state: 'failed', container: { containerId: '' } } });
    const { outcome, texts } = subscribe();
    await pass(50);
    await outcome;
    expect(texts()).toEqual([`! task web.1 (${anId('t1')}) has not started yet: it is preparing`]);
  });

  it('warns about a down node immediately and a silent one after a timeout, and sends the other lines', async () => {
    const one = putTask('t1', 'w1');
    putTask('t2', 'w2');
    const node = aNode({ id: anId('w2'), description: { hostname: 'w2' }, status: { state: 'down' } });
    fixture.store.seed({ action: 'update', kind: 'node', object: node });
    const { outcome, texts } = subscribe();
    await pass(50);
    expect(texts()).toEqual(['! node w2 is down']);
    await pass(NODE_ANSWER_MS_MAX - 500);
    const w1 = listen('w1');
    await pass(100);
    new Publication('w1', idOf(w1.received)).send(one, ['a'], {
      finishedTaskIds: [one],
      warnings: ['the rest is gone'],
    });
    await pass(100);
    await outcome;
    expect(texts()).toEqual(['! node w2 is down', 'w1: a', '! node w1: the rest is gone']);
    const silent = subscribe({ services: [], tasks: [one] });
    await pass(NODE_ANSWER_MS_MAX + 100);
    await silent.outcome;
    expect(silent.texts()).toEqual(['! node w1 does not answer']);
  });

  it('warns about a missing container only if its task is kept', async () => {
    const taskIds = [putTask('t1', 'w1'), putTask('t2', 'w1')];
    const w1 = listen('w1');
    const { outcome, texts } = subscribe();
    await pass(100);
    putTask('t1', 'w1', { desiredState: 'remove' });
    const batch = { finishedTaskIds: taskIds, warnings: ['t1 is gone', 't2 is gone'], missingContainers: { taskIds } };
    new Publication('w1', idOf(w1.received)).send('', [], batch);
    await pass(100);
    await outcome;
    expect(texts()).toEqual(['! node w1: t2 is gone']);
  });

  it('makes a reconnected node resume after the last line that it sent', async () => {
    const one = putTask('t1', 'w1');
    const before = listen('w1');
    const { outcome, texts } = subscribe();
    await pass(100);
    const broken = new Publication('w1', idOf(before.received));
    broken.send(one, ['a'], { atMs: 6_000 });
    broken.send(one, ['b', 'c'], { atMs: 7_000 });
    await pass(100);
    before.lose();
    const after = listen('w1');
    await pass(100);
    expect((await broken.outcome).code).toBe('aborted');
    expect((await before.outcome).code).toBe('cancelled');
    expect(after.received).toMatchObject([{ tasks: [{ taskId: one, sinceAtMs: 7_000, skippedLines: 2 }] }]);
    new Publication('w1', idOf(after.received)).send(one, ['d'], { finishedTaskIds: [one] });
    await pass(100);
    await outcome;
    expect(texts()).toEqual(['w1: a', 'w1: b', 'w1: c', 'w1: d']);
  });
});

describe('a subscription with follow', () => {
  it('reads tasks that start later from their first line, and ends when the service is removed', async () => {
    const one = putTask('t1', 'w1');
    const w1 = listen('w1');
    const { outcome, texts } = subscribe({ follow: true, tail: 0 });
    await pass(100);
    const publication = new Publication('w1', idOf(w1.received));
    const two = putTask('t2', 'w1', { status: { state: 'running', container: { containerId: 'c', pid: 1 } } });
    await pass(100);
    expect(w1.received).toMatchObject([
      { follow: true, tasks: [{ taskId: one, tail: 0 }] },
      { follow: true, tasks: [{ taskId: two, skippedLines: 0 }] },
    ]);
    expect(w1.received[1]).not.toMatchObject({ tasks: [{ tail: 0 }] });
    publication.send(one, ['a'], { finishedTaskIds: [one] });
    publication.send(two, ['b']);
    await pass(10_000);
    for (const id of [one, two]) fixture.store.seed({ action: 'remove', kind: 'task', id });
    fixture.store.seed({ action: 'remove', kind: 'service', id: SERVICE });
    await pass(100);
    publication.send(two, ['last words'], { finishedTaskIds: [two] });
    await pass(100);
    expect((await outcome).code).toBe('ok');
    expect(texts()).toEqual(['w1: a', 'w1: b', 'w1: last words']);
  });

  it('reads no container before it runs, since its log would end at once', async () => {
    const one = putTask('t1', 'w1', { status: { state: 'ready', container: { containerId: 'c', pid: 0 } } });
    const w1 = listen('w1');
    subscribe({ follow: true });
    await pass(100);
    expect(w1.received).toEqual([]);
    putTask('t1', 'w1');
    await pass(100);
    expect(w1.received).toMatchObject([{ follow: true, tasks: [{ taskId: one }] }]);
  });

  it('ends when its only selected task finishes', async () => {
    const one = putTask('t1', 'w1', { status: { state: 'preparing', container: { containerId: '', pid: 0 } } });
    const w1 = listen('w1');
    const { outcome } = subscribe({ follow: true, services: [], tasks: [one] });
    await pass(100);
    expect(w1.received).toEqual([]);
    putTask('t1', 'w1');
    await pass(100);
    new Publication('w1', idOf(w1.received)).send(one, ['a'], { finishedTaskIds: [one] });
    await pass(100);
    expect((await outcome).code).toBe('ok');
  });

  it('is closed on the nodes when the client disconnects', async () => {
    putTask('t1', 'w1');
    const w1 = listen('w1');
    const { leave } = subscribe({ follow: true });
    await pass(100);
    const publication = new Publication('w1', idOf(w1.received));
    await pass(100);
    leave.abort(new Error('gone'));
    await pass(100);
    expect((await publication.outcome).code).toBe('ok');
    expect(w1.received.at(-1)).toEqual({ kind: 'closed', subscriptionId: idOf(w1.received) });
    expect((await new Publication('w1', idOf(w1.received)).outcome).code).toBe('not-found');
  });

  it('fails with a retryable error when leadership is lost', async () => {
    putTask('t1', 'w1');
    const w1 = listen('w1');
    const { outcome } = subscribe({ follow: true });
    await pass(100);
    leading.abort();
    const lost = {
      code: 'unavailable',
      message: 'The manager that collected the logs is no longer the leader. Try again.',
    };
    expect([await outcome, await w1.outcome]).toEqual([lost, lost]);
  });
});

describe('backpressure', () => {
  it('stops reading from the node while the client does not read', async () => {
    const one = putTask('t1', 'w1');
    const w1 = listen('w1');
    const { out, leave } = subscribe({ follow: true });
    await pass(100);
    const room = Promise.withResolvers<void>();
    out.gate = room.promise;
    const publication = new Publication('w1', idOf(w1.received));
    for (let count = 0; count < 1_000; count += 1) publication.send(one, ['x']);
    await pass(1_000);
    // The "begin" message, and the batch that is blocked on the client's stream.
    expect(publication.taken).toBe(2);
    out.gate = undefined;
    room.resolve();
    await pass(1_000);
    expect(publication.taken).toBe(1_001);
    leave.abort();
  });
});

describe('a publisher', () => {
  it.each([
    { name: 'of a node that was not asked', node: 'w2', task: 't1', code: 'permission-denied' },
    { name: 'of a task that it was not asked for', node: 'w1', task: 't2', code: 'permission-denied' },
    { name: 'that was removed from the cluster', node: 'gone', task: 't1', code: 'permission-denied' },
  ])('$name is refused', async ({ node, task, code }) => {
    putTask('t1', 'w1');
    putTask('t2', 'w2');
    const w1 = listen('w1');
    const { leave, texts } = subscribe({ follow: true });
    await pass(100);
    const publication = new Publication(node, idOf(w1.received));
    publication.send(anId(task), ['forged']);
    expect((await publication.outcome).code).toBe(code);
    expect(texts()).toEqual([]);
    leave.abort();
  });

  it('is refused if its subscription is unknown or it sends no "begin" message', async () => {
    expect((await new Publication('w1', 'nothing').outcome).code).toBe('not-found');
    async function* nothing(): AsyncGenerator<PublishLogsRequest> {}
    expect((await failureOf(broker.publish(nothing(), nodeCall('w1')))).code).toBe('invalid-argument');
  });

  it('that ends before its tasks are finished counts as not answering', async () => {
    putTask('t1', 'w1');
    const w1 = listen('w1');
    const { outcome, texts } = subscribe();
    await pass(100);
    new Publication('w1', idOf(w1.received)).end();
    await pass(NODE_ANSWER_MS_MAX + 200);
    await outcome;
    expect(texts()).toEqual(['! node w1 does not answer']);
  });
});

describe('a request', () => {
  it.each([
    { name: 'for nothing', request: { services: [] }, code: 'invalid-argument' },
    { name: 'for a service that is not there', request: { services: ['db'] }, code: 'not-found' },
    { name: 'for a task that is not there', request: { tasks: ['zzz'] }, code: 'not-found' },
  ])('$name is refused', async ({ request, code }) => {
    expect((await subscribe(request).outcome).code).toBe(code);
  });

  it('is refused when the limit of open subscriptions is reached', async () => {
    const open = Array.from({ length: SUBSCRIPTIONS_MAX }, () => subscribe({ follow: true }));
    await pass(100);
    expect((await subscribe().outcome).code).toBe('resource-exhausted');
    open[0]?.leave.abort();
    await pass(100);
    expect((await subscribe().outcome).code).toBe('ok');
    for (const { leave } of open) leave.abort();
  });
});
