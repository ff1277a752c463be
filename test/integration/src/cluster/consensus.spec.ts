import { readFileSync, writeFileSync } from 'node:fs';
import { watchOf } from '@skep/objects';
import type { ClusterNode } from '@skep/testing';
import { eventually } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { clusterForFile, DEADLINE_MS, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { expectIntact, expectNoneLost } from '../losses.ts';
import { serviceSpec } from '../service-spec.ts';

const fixture = clusterForFile('it-consensus', { managers: 3, workers: 0 });

async function namesOn(manager: ClusterNode): Promise<string[]> {
  const request = { references: [], labels: {}, pageSize: 0, pageToken: '' };
  const { services } = await fixture.control(manager).listServices(request, { deadlineMs: DEADLINE_MS });
  return services.map((service) => service.spec.annotations.name).sort();
}

/** What one manager has applied by itself, to the last field. */
async function heldBy(manager: ClusterNode): Promise<unknown> {
  const api = fixture.control(manager);
  const page = { pageSize: 0, pageToken: '', stale: true };
  const call = { deadlineMs: DEADLINE_MS };
  const { services } = await api.listServices({ ...page, references: [], labels: {} }, call);
  const { nodes } = await api.listNodes(page, call);
  return { services, nodes };
}

/** Gives a machine another address in place of the one it has. */
async function readdress({ host }: ClusterNode, from: string, to: string): Promise<void> {
  for (const change of [`del ${from}/24`, `add ${to}/24`]) {
    expect(await host.exec(['ip', 'address', ...change.split(' '), 'dev', 'eth0'])).toMatchObject({ code: 0 });
  }
}

/** Starts a stopped manager that advertises another host, and waits until `witness` reaches it there. */
async function comesBackAt(manager: ClusterNode, host: string, witness: ClusterNode): Promise<void> {
  const file = `${manager.stateDirectory}/node.json`;
  const identity = JSON.parse(readFileSync(file, 'utf8')) as Readonly<Record<string, unknown>>;
  const address = `${host}:2377`;
  writeFileSync(file, JSON.stringify({ ...identity, advertiseAddress: address }));
  await manager.start();
  await memberIsAt(witness, address);
  const spec = serviceSpec({ name: `after-${host.replaceAll('.', '-')}`, replicas: 0 });
  await fixture.control(witness).createService({ spec }, { deadlineMs: DEADLINE_MS });
  await eventually(async () => expect(await namesOn(manager)).toContain(spec.annotations.name), {
    timeoutMs: SETTLE_TIMEOUT_MS,
    what: 'the manager that has moved answers',
  });
}

async function memberIsAt(witness: ClusterNode, address: string): Promise<void> {
  await eventually(
    async () => {
      const { members } = await fixture.status(witness);
      expect(members.find((member) => member.address === address)).toMatchObject({ reachability: 'reachable' });
      await fixture.leader();
    },
    { timeoutMs: SETTLE_TIMEOUT_MS, what: `${witness.name} sees a member at ${address}` },
  );
}

/** The names of the next services that a watch at this manager tells of after a version, with their versions. */
async function watched(manager: ClusterNode, sinceVersion: number, count: number): Promise<[string, number][]> {
  const told: [string, number][] = [];
  const stop = new AbortController();
  const request = watchOf({ kinds: ['service'], sinceVersion });
  try {
    for await (const { events, versionIndex } of fixture.control(manager).watch(request, { signal: stop.signal })) {
      for (const { action, object } of events) {
        // The allocator's updates are of no concern here.
        if (action === 'created' && object.kind === 'service') {
          told.push([object.object.spec.annotations.name, versionIndex]);
        }
      }
      if (told.length >= count) return told;
    }
  } finally {
    stop.abort();
  }
  throw new Error('the watch ended');
}

async function expectWritesOn(manager: ClusterNode, acknowledged: readonly string[]): Promise<void> {
  const names = new Set(await namesOn(manager));
  const lost = acknowledged.filter((name) => !names.has(name));
  expectNoneLost('acknowledged writes', lost);
}

/** Creates services through one manager until told to stop; returns the names that were acknowledged. */
function startWriter(manager: ClusterNode, prefix: string): { stop(): Promise<string[]> } {
  const acknowledged: string[] = [];
  let stopped = false;
  const writing = (async () => {
    for (let count = 0; !stopped; count += 1) {
      const spec = serviceSpec({ name: `${prefix}-${count}`, replicas: 0 });
      try {
        await fixture.control(manager).createService({ spec }, { deadlineMs: 2_000 });
        acknowledged.push(spec.annotations.name);
      } catch {
        // Between two leaders a write may be refused or lost; only what was acknowledged counts.
      }
    }
  })();
  return {
    stop: async () => {
      stopped = true;
      await writing;
      return acknowledged;
    },
  };
}

describe('three managers', () => {
  it('agree on one leader, and each knows all three', async () => {
    const leader = await fixture.leader();
    const leaderId = (await fixture.status(leader)).raftId;
    for (const manager of fixture.cluster.managers) {
      const status = await eventually(
        async () => {
          const seen = await fixture.status(manager);
          if (seen.leaderRaftId !== leaderId || seen.members.filter((member) => member.voter).length !== 3) {
            throw new Error(JSON.stringify(seen));
          }
          return seen;
        },
        { timeoutMs: SETTLE_TIMEOUT_MS, what: `${manager.name} knows the leader and three voters` },
      );
      expect(status.members).toHaveLength(3);
    }
  });

  it('lose no acknowledged write when the leader is killed, and another one takes over', async () => {
    const leader = await fixture.leader();
    const [follower] = await fixture.followers();
    if (follower === undefined) throw new Error('no follower');
    const writer = startWriter(follower, 'kill');
    await eventually(async () => (await namesOn(follower)).length >= 20, {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'some writes',
    });
    await leader.kill();
    const next = await fixture.leader();
    expect(next.name).not.toBe(leader.name);
    const before = (await namesOn(next)).length;
    await eventually(async () => (await namesOn(next)).length >= before + 20, {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'writes go on',
    });
    const acknowledged = await writer.stop();
    await expectWritesOn(next, acknowledged);
    await leader.start();
    await eventually(async () => expect(await namesOn(leader)).toEqual(expect.arrayContaining(acknowledged)), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'the killed manager is back with everything',
    });
  });

  it('hold the same objects, each by what it has applied itself', async () => {
    const [first, ...others] = fixture.cluster.managers;
    if (first === undefined) throw new Error('no manager');
    await eventually(
      async () => {
        const held = await heldBy(first);
        for (const other of others) expect(await heldBy(other)).toEqual(held);
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'all managers have applied the same' },
    );
  });

  it('tell a watcher everything once, whichever of them it goes on at', async () => {
    const [first, second, third] = fixture.cluster.managers;
    if (first === undefined || second === undefined || third === undefined) throw new Error('no managers');
    const opening = fixture.control(first).watch(watchOf({}), {})[Symbol.asyncIterator]();
    const answer = await opening.next();
    const start = answer.done === true ? 0 : answer.value.versionIndex;
    await opening.return?.();
    const names = ['seen-1', 'seen-2', 'seen-3'];
    for (const name of names) {
      await fixture
        .control(first)
        .createService({ spec: serviceSpec({ name, replicas: 0 }) }, { deadlineMs: DEADLINE_MS });
    }
    const told = await watched(second, start, 3);
    expect(told.map(([name]) => name)).toEqual(names);
    const afterFirst = told[0]?.[1] ?? 0;
    expect(await watched(third, afterFirst, 2)).toEqual(told.slice(1));
    // Its newest changes outlive it.
    await third.kill();
    await third.start();
    await fixture.leader();
    await eventually(async () => expect(await watched(third, start, 3)).toEqual(told), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'the manager that was killed tells the same',
    });
  });

  it('find one that comes back at another address, or under a host name, and the ones it has left go on', async () => {
    const [first, second, third] = fixture.cluster.managers;
    if (first === undefined || second === undefined || third === undefined) throw new Error('no managers');
    await eventually(
      async () => expect((await fixture.status(first)).members.filter(({ voter }) => voter)).toHaveLength(3),
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'all of them vote' },
    );
    const oldAddress = third.host.address;
    const newAddress = oldAddress.replace(/\d+$/, '200');
    await third.kill();
    await readdress(third, oldAddress, newAddress);
    // Also when it is the one whose vote is missing: nobody leads who could write its address down.
    await second.kill();
    await comesBackAt(third, newAddress, first);
    await second.start();
    await memberIsAt(second, `${newAddress}:2377`);
    await third.kill();
    // The resolver reads this as a name, and knows it on every machine.
    const name = `0x${newAddress
      .split('.')
      .map((byte) => Number(byte).toString(16).padStart(2, '0'))
      .join('')}`;
    await comesBackAt(third, name, first);
    await third.kill();
    await readdress(third, newAddress, oldAddress);
    await comesBackAt(third, oldAddress, first);
  });

  it('come back from their disks when all of them were killed at once', async () => {
    const [first] = fixture.cluster.managers;
    if (first === undefined) throw new Error('no manager');
    const before = await namesOn(first);
    await Promise.all(fixture.cluster.managers.map((manager) => manager.kill()));
    await Promise.all(fixture.cluster.managers.map((manager) => manager.start()));
    await fixture.leader();
    for (const manager of fixture.cluster.managers) expectIntact('services', await namesOn(manager), before);
  });

  it('refuse writes without a quorum, and say who is missing', async () => {
    const leader = await fixture.leader();
    const others = await fixture.followers();
    await Promise.all(others.map((manager) => manager.kill()));
    const spec = serviceSpec({ name: 'lonely', replicas: 0 });
    await eventually(
      async () => {
        const refusal = await fixture
          .control(leader)
          .createService({ spec }, { deadlineMs: DEADLINE_MS })
          .then(
            () => 'accepted',
            (error: unknown) => String(error),
          );
        for (const manager of others) expect(refusal).toContain(`${manager.host.address}:2377`);
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'a refusal that names both' },
    );
    await Promise.all(others.map((manager) => manager.start()));
    await fixture.leader();
  });
});
