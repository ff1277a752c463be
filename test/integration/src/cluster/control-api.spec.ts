import type { WatchResponse } from '@skep/contracts';
import { describe, expect, it } from 'vitest';
import { watchOf } from '@skep/objects';
import { clusterForFile, DEADLINE_MS } from '../cluster-fixture.ts';
import { serviceSpec } from '../service-spec.ts';

const fixture = clusterForFile('it-control', { managers: 3, workers: 0 });
const call = { deadlineMs: DEADLINE_MS };

describe('the control API', () => {
  it('takes a write on a follower and shows it on every manager at once', async () => {
    const [follower] = await fixture.followers();
    if (follower === undefined) throw new Error('no follower');
    const created = await fixture
      .control(follower)
      .createService({ spec: serviceSpec({ name: 'everywhere', replicas: 0 }) }, call);
    for (const manager of fixture.cluster.managers) {
      const { service } = await fixture.control(manager).getService({ reference: 'everywhere' }, call);
      expect(service.id).toBe(created.service.id);
      expect(service.meta.versionIndex).toBeGreaterThanOrEqual(created.service.meta.versionIndex);
    }
  });

  it('lets one of two updates of the same version win, and names the conflict to the other', async () => {
    const leader = await fixture.leader();
    const control = fixture.control(leader);
    await control.createService({ spec: serviceSpec({ name: 'contested', replicas: 0 }) }, call);
    const { service } = await control.getService({ reference: 'contested' }, call);
    const attempts = await Promise.allSettled(
      ['a', 'b', 'c', 'd'].map((winner) =>
        control.updateService(
          {
            serviceId: service.id,
            versionIndex: service.meta.versionIndex,
            spec: serviceSpec({ name: 'contested', replicas: 0, labels: { winner } }),
          },
          call,
        ),
      ),
    );
    const lost = attempts.filter((attempt) => attempt.status === 'rejected');
    // The allocator may have taken the version in between; then nobody wins, which is as right.
    expect(lost.length).toBeGreaterThanOrEqual(3);
    for (const attempt of lost) expect(attempt.reason).toMatchObject({ code: 'aborted' });
  });

  it('refuses a second service of the same name, whatever its case', async () => {
    const control = fixture.control(await fixture.leader());
    await control.createService({ spec: serviceSpec({ name: 'unique', replicas: 0 }) }, call);
    await expect(
      control.createService({ spec: serviceSpec({ name: 'unique', replicas: 0 }) }, call),
    ).rejects.toMatchObject({
      code: 'already-exists',
    });
  });

  it('refuses a bad spec with one sentence and changes nothing', async () => {
    const control = fixture.control(await fixture.leader());
    const spec = serviceSpec({ name: 'bad', ports: [{ name: '', targetPort: 70_000, publishedPort: 80 }] });
    await expect(control.createService({ spec }, call)).rejects.toMatchObject({
      code: 'invalid-argument',
      message: expect.stringMatching(/70000/) as unknown,
    });
    await expect(control.getService({ reference: 'bad' }, call)).rejects.toMatchObject({ code: 'not-found' });
  });

  it('tells a watcher on any manager of every change, in order', async () => {
    const [follower] = await fixture.followers();
    if (follower === undefined) throw new Error('no follower');
    const stop = new AbortController();
    const events = fixture
      .control(follower)
      .watch(watchOf({ kinds: ['service'] }), { signal: stop.signal })
      [Symbol.asyncIterator]();
    const first = (await events.next()).value as WatchResponse;
    expect(first.events).toEqual([]);
    const control = fixture.control(await fixture.leader());
    const { service } = await control.createService({ spec: serviceSpec({ name: 'watched', replicas: 0 }) }, call);
    await control.removeService({ reference: 'watched' }, call);
    const actions: string[] = [];
    while (actions.at(-1) !== 'removed') {
      const next = (await events.next()).value as WatchResponse;
      for (const event of next.events) {
        if (event.object.kind === 'service' && event.object.object.id === service.id) actions.push(event.action);
      }
    }
    stop.abort();
    expect(actions[0]).toBe('created');
    expect(actions.slice(1, -1).every((action) => action === 'updated')).toBe(true);
  });
});
