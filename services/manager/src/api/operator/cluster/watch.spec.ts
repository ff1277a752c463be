import { setImmediate } from 'node:timers/promises';
import type { Cluster, WatchRequest, WatchResponse } from '@skep/contracts';
import { watchOf } from '@skep/objects';
import { aCluster, aNode, anId, aService, aTask } from '@skep/objects/testing';
import { RpcError } from '@skep/ports';
import { HISTORY_EVENTS_MAX } from '@skep/store';
import { describe, expect, it } from 'vitest';
import { aCall, controlFixture, failureOf, RecordedOutput } from '../../../../testing/control-fixture.ts';

function watching(request: Partial<WatchRequest> = {}) {
  const fixture = controlFixture();
  const ending = new AbortController();
  const out = new RecordedOutput<WatchResponse>();
  const done = fixture.handlers.watch(watchOf(request), aCall({ signal: ending.signal }), out);
  return { ...fixture, ending, out, done };
}

function aTaskNamed(id: string) {
  return { action: 'create', kind: 'task', object: aTask({ id: anId(id) }) } as const;
}

function tokensOf({ rootCa }: Cluster): readonly string[] {
  return [rootCa.joinTokens.worker, rootCa.joinTokens.manager];
}

describe('watch', () => {
  it('says first from which version it is complete, then tells each commit once', async () => {
    const { store, ending, out, done } = watching();
    expect(await out.received(1)).toEqual([{ events: [], versionIndex: 1 }]);
    store.seed(aTaskNamed('a'), aTaskNamed('b'));
    store.seed({ action: 'remove', kind: 'task', id: anId('a') });
    const [, second, third] = await out.received(3);
    expect(second).toMatchObject({
      versionIndex: 2,
      events: [
        { action: 'created', object: { kind: 'task', object: { id: anId('a') } } },
        { action: 'created', object: { kind: 'task', object: { id: anId('b') } } },
      ],
    });
    expect(third).toMatchObject({ versionIndex: 3, events: [{ action: 'removed', object: { kind: 'task' } }] });
    ending.abort();
    await done;
    expect(store.subscriberCount).toBe(0);
  });

  it('starts at a point in time', async () => {
    const { store, clock, handlers } = controlFixture();
    store.seed(aTaskNamed('old'));
    clock.pass(60_000);
    const sinceAtMs = clock.wallTimeMs();
    store.seed(aTaskNamed('recent'));
    const ending = new AbortController();
    const out = new RecordedOutput<WatchResponse>();
    const done = handlers.watch({ ...watchOf({}), sinceAtMs }, aCall({ signal: ending.signal }), out);
    expect(await out.received(2)).toMatchObject([
      { events: [], versionIndex: 2, completeSinceAtMs: sinceAtMs },
      { events: [{ object: { object: { id: anId('recent') } } }] },
    ]);
    ending.abort();
    await done;
  });

  it('tells only what was asked for', async () => {
    const { store, ending, out, done } = watching({ serviceId: anId('service') });
    await out.received(1);
    store.seed({ action: 'create', kind: 'node', object: aNode() });
    store.seed(
      { action: 'create', kind: 'service', object: aService() },
      { action: 'create', kind: 'node', object: aNode({ id: anId('n') }) },
    );
    const [, second] = await out.received(2);
    expect(second?.versionIndex).toBe(3);
    expect(second?.events.map((event) => event.object.kind)).toEqual(['service']);
    ending.abort();
    await done;
  });

  it('leaves the secrets of the cluster out, and fills in who leads', async () => {
    const { store, ending, out, done } = watching();
    await out.received(1);
    store.seed(
      { action: 'update', kind: 'cluster', object: aCluster() },
      { action: 'update', kind: 'node', object: aNode({ id: anId('self') }) },
    );
    const [, second] = await out.received(2);
    const text = JSON.stringify(second);
    for (const secret of [aCluster().rootCa.privateKey, ...tokensOf(aCluster())]) {
      expect(text).not.toContain(secret);
    }
    expect(second?.events[1]?.object.object).toMatchObject({ manager: { leader: true } });
    ending.abort();
    await done;
  });

  it('ends a watcher that stops reading once its place is no longer held, and says so', async () => {
    const { store, out, done } = watching();
    await out.received(1);
    out.gate = new Promise(() => undefined);
    store.seed(aTaskNamed('first'));
    await out.received(2);
    for (let number = 0; number <= HISTORY_EVENTS_MAX / 1_000; number += 1) {
      store.seed(...Array.from({ length: 1_000 }, (_, index) => aTaskNamed(`t${number}x${index}x`)));
    }
    const failure = await failureOf(done);
    expect(failure.code).toBe('out-of-range');
    expect(failure.message).toContain('fell behind');
    expect(out.messages).toHaveLength(2);
    expect(store.subscriberCount).toBe(0);
  });

  it('goes on from a version that it was told of before, without a gap and nothing twice', async () => {
    const { store, ending, out, done, handlers } = watching({ kinds: ['task'] });
    await out.received(1);
    for (const name of ['a', 'b', 'c', 'd']) store.seed(aTaskNamed(name));
    const [, , second] = await out.received(5);
    ending.abort();
    await done;
    store.seed(aTaskNamed('e'));
    const again = new AbortController();
    const rest = new RecordedOutput<WatchResponse>();
    const request = watchOf({ kinds: ['task'], sinceVersion: second?.versionIndex ?? 0 });
    const resumed = handlers.watch(request, aCall({ signal: again.signal }), rest);
    store.seed(aTaskNamed('f'));
    const [opening, ...told] = await rest.received(5);
    expect(opening).toEqual({ events: [], versionIndex: 3 });
    expect(told.map(({ versionIndex }) => versionIndex)).toEqual([4, 5, 6, 7]);
    again.abort();
    await resumed;
  });

  it.each([
    ['no longer held', 1, 'list again'],
    ['still to come', 1_000_000, 'The newest version is'],
  ])('refuses to begin at a version that is %s', async (_what, sinceVersion, message) => {
    const { handlers, store } = controlFixture();
    for (let number = 0; number <= HISTORY_EVENTS_MAX / 1_000; number += 1) {
      store.seed(...Array.from({ length: 1_000 }, (_, index) => aTaskNamed(`t${number}x${index}x`)));
    }
    const out = new RecordedOutput<WatchResponse>();
    const failure = await failureOf(handlers.watch(watchOf({ sinceVersion }), aCall(), out));
    expect(failure.code).toBe('out-of-range');
    expect(failure.message).toContain(message);
  });

  it('tells a watcher that nothing concerns how far it is, while it can still resume from there', async () => {
    const { store, ending, out, done } = watching({ kinds: ['cluster'] });
    await out.received(1);
    for (let number = 0; out.messages.length === 1; number += 1) {
      store.seed(...Array.from({ length: 200 }, (_, index) => aTaskNamed(`t${number}x${index}x`)));
      await setImmediate();
      expect(store.view.changes.floor).toBeLessThan(1);
    }
    const [, progress] = out.messages;
    expect(progress).toEqual({ events: [], versionIndex: store.view.versionIndex });
    ending.abort();
    await done;
  });

  it('passes on why the server ends it', async () => {
    const { store, ending, out, done } = watching();
    await out.received(1);
    ending.abort(new RpcError('unavailable', 'The server is stopping.'));
    expect((await failureOf(done)).code).toBe('unavailable');
    expect(store.subscriberCount).toBe(0);
  });
});
