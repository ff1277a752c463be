import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { Cluster, Node } from '@skep/contracts';
import { type ClusterNode, eventually, releasedProgram, runCommand } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { clusterForFile, DEADLINE_MS, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { serviceSpec } from '../service-spec.ts';

const fixture = clusterForFile('it-operations', { managers: 4, workers: 1 });

const swarmctl = (on: ClusterNode, ...args: string[]): ReturnType<typeof fixture.cluster.swarmctl> =>
  fixture.cluster.swarmctl(args, on);

function manager(name: string): ClusterNode {
  return fixture.cluster.node(name);
}

function addressOf(node: ClusterNode): string {
  return `${node.host.address}:2377`;
}

/** What a command prints that must succeed. */
async function must(on: ClusterNode, ...args: string[]): Promise<string> {
  return fixture.cluster.mustSwarmctl(args, on);
}

async function inTime<T>(what: string, look: () => Promise<T>): Promise<T> {
  return eventually(look, { timeoutMs: SETTLE_TIMEOUT_MS, what });
}

/** Waits until `on` sees exactly these managers as voters, with a leader among them. */
async function votersAre(on: ClusterNode, names: readonly string[]): Promise<void> {
  await inTime(`${names.join(', ')} vote`, async () => {
    const { members, leaderRaftId } = await fixture.status(on);
    const voters = members.filter(({ voter }) => voter).map(({ address }) => address);
    expect(voters.sort()).toEqual(names.map((name) => addressOf(manager(name))).sort());
    expect(members.map(({ raftId }) => raftId)).toContain(leaderRaftId);
  });
}

async function serviceNames(on: ClusterNode, stale = false): Promise<string[]> {
  const request = { references: [], labels: {}, pageSize: 0, pageToken: '', ...(stale && { stale }) };
  const { services } = await fixture.control(on).listServices(request, { deadlineMs: DEADLINE_MS });
  return services.map((service) => service.spec.annotations.name).sort();
}

async function createService(on: ClusterNode, name: string): Promise<void> {
  const spec = serviceSpec({ name, replicas: 0 });
  await inTime(`${name} is created`, () => fixture.control(on).createService({ spec }, { deadlineMs: DEADLINE_MS }));
}

function identityOf(node: ClusterNode): { role: string; managerAddresses: string[] } {
  return JSON.parse(readFileSync(`${node.stateDirectory}/node.json`, 'utf8')) as never;
}

describe('node demote, promote and rm', () => {
  it('takes a follower out, which becomes a worker by itself, and can be promoted and taken in again', async () => {
    await must(manager('m1'), 'service', 'create', '--name', 'web', 'skep/web:1');
    await votersAre(manager('m1'), ['m1', 'm2', 'm3', 'm4']);
    await must(manager('m1'), 'node', 'demote', 'm4');
    await votersAre(manager('m1'), ['m1', 'm2', 'm3']);
    await inTime('m4 has the certificate of a worker', async () =>
      expect(identityOf(manager('m4')).role).toBe('worker'),
    );
    const refused = await swarmctl(manager('m4'), 'node', 'ls');
    expect(refused).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('is a worker, not a manager') as unknown,
    });
    expect(await swarmctl(manager('m4'), 'cluster', 'rejoin', '--yes', addressOf(manager('m1')))).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('promote') as unknown,
    });
    await must(manager('m1'), 'node', 'promote', 'm4');
    await must(manager('m4'), 'cluster', 'rejoin', '--yes');
    await votersAre(manager('m4'), ['m1', 'm2', 'm3', 'm4']);
  });

  it('lets a leader hand over before it is demoted', async () => {
    const leader = await fixture.leader();
    const rest = ['m1', 'm2', 'm3', 'm4'].filter((name) => name !== leader.name);
    await must(leader, 'node', 'demote', leader.name);
    await votersAre(manager(rest[0] ?? ''), rest);
    await inTime('it has the certificate of a worker', async () => expect(identityOf(leader).role).toBe('worker'));
    await must(manager(rest[0] ?? ''), 'node', 'promote', leader.name);
    await must(leader, 'cluster', 'rejoin', '--yes');
    await votersAre(leader, ['m1', 'm2', 'm3', 'm4']);
  });

  it('forgets a demoted node, whose certificate is refused from then on', async () => {
    await must(manager('m1'), 'node', 'demote', 'm4');
    await votersAre(manager('m1'), ['m1', 'm2', 'm3']);
    await inTime('m4 has left', async () => expect(identityOf(manager('m4')).role).toBe('worker'));
    await must(manager('m1'), 'node', 'rm', 'm4');
    expect((await fixture.nodes()).map((node) => node.description?.hostname)).not.toContain('m4');
    const refused = await swarmctl(manager('m4'), 'cluster', 'rejoin', '--yes');
    expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('was removed') as unknown });
    expect(await swarmctl(manager('m1'), 'node', 'rm', 'w1')).toMatchObject({ code: 1 });
  });

  it('refuses a demotion that would cost the quorum, with the missing manager named', async () => {
    await manager('m3').kill();
    const refused = await inTime('a refusal', async () => {
      const outcome = await swarmctl(manager('m1'), 'node', 'demote', 'm2');
      expect(outcome.stderr).toContain('no quorum');
      return outcome;
    });
    expect(refused).toMatchObject({
      code: 1,
      stderr: expect.stringContaining(`m3 (${addressOf(manager('m3'))})`) as unknown,
    });
    await manager('m3').start();
    await votersAre(manager('m3'), ['m1', 'm2', 'm3']);
  });
});

describe('a manager with a damaged log', () => {
  it('is refused with file and offset, also by skep-inspect, and rejoins by one command', async () => {
    const damaged = manager('m3');
    await damaged.kill();
    const directory = `${damaged.stateDirectory}/raft/log`;
    const [segment] = readdirSync(directory)
      .filter((name) => name.endsWith('.segment'))
      .sort();
    const file = `${directory}/${segment}`;
    const bytes = readFileSync(file);
    bytes[200] = (bytes[200] ?? 0) ^ 0x10;
    writeFileSync(file, bytes);
    const where = new RegExp(`${segment} is damaged at offset \\d+`);

    const inspected = await inspect('verify', '--state-dir', damaged.stateDirectory);
    expect(inspected).toMatchObject({ code: 1, stdout: expect.stringMatching(where) as unknown });
    await damaged.start();
    const refused = await inTime('the log is refused', async () => {
      const outcome = await swarmctl(damaged, 'node', 'ls');
      expect(outcome.stderr).toMatch(where);
      return outcome;
    });
    expect(refused.stderr).toMatch(/"swarmctl cluster rejoin" on m3 .* only manager, restore a backup/);

    const rejoined = await must(damaged, 'cluster', 'rejoin', '--yes');
    expect(rejoined).toContain('set-aside');
    await votersAre(damaged, ['m1', 'm2', 'm3']);
    await inTime('it has caught up', async () => expect(await serviceNames(damaged)).toEqual(['web']));
    await damaged.kill();
    expect(await inspect('verify', '--state-dir', damaged.stateDirectory)).toMatchObject({ code: 0 });
    await damaged.start();
  });
});

describe('without a quorum', () => {
  it('serves reads that are asked for as stale, and marks them', async () => {
    await createService(manager('m1'), 'before');
    await inTime('m1 has it', async () => expect(await serviceNames(manager('m1'))).toContain('before'));
    await Promise.all([manager('m2').kill(), manager('m3').kill()]);
    expect(await serviceNames(manager('m1'), true)).toEqual(['before', 'web']);
    await inTime('the loss shows', async () => {
      const plain = await swarmctl(manager('m1'), 'service', 'ls');
      expect(plain).toMatchObject({ code: 1 });
      for (const name of ['m2', 'm3']) expect(plain.stderr).toContain(addressOf(manager(name)));
    });
    const stale = await swarmctl(manager('m1'), '--stale', 'service', 'ls');
    expect(stale).toMatchObject({ code: 0, stderr: expect.stringContaining('STALE') as unknown });
    expect(stale.stdout).toContain('before');
  });

  it('one survivor goes on as the only manager, after saying what it will do', async () => {
    const asked = await swarmctl(manager('m1'), 'cluster', 'recover', '--force-new-cluster');
    expect(asked).toMatchObject({ code: 2 });
    expect(asked.stdout).toContain(`Dropped: `);
    for (const name of ['m2', 'm3']) expect(asked.stdout).toContain(`${name} (${addressOf(manager(name))})`);
    await must(manager('m1'), 'cluster', 'recover', '--force-new-cluster', '--yes');
    await votersAre(manager('m1'), ['m1']);
    expect(await serviceNames(manager('m1'))).toEqual(['before', 'web']);
    await createService(manager('m1'), 'after');
    await fixture.running('web', 1);
  });

  it('the dropped managers do not disturb it when they come back, and rejoin', async () => {
    await Promise.all([manager('m2').start(), manager('m3').start()]);
    await createService(manager('m1'), 'alone');
    await votersAre(manager('m1'), ['m1']);
    for (const name of ['m2', 'm3']) await inTime(`${name} answers`, () => fixture.status(manager(name)));
    await must(manager('m2'), 'cluster', 'rejoin', '--yes', addressOf(manager('m1')));
    await must(manager('m3'), 'cluster', 'rejoin', '--yes', addressOf(manager('m1')));
    await votersAre(manager('m1'), ['m1', 'm2', 'm3']);
    await inTime('m3 has everything', async () =>
      expect(await serviceNames(manager('m3'))).toEqual(['after', 'alone', 'before', 'web']),
    );
  });
});

describe('a backup', () => {
  it('brings the cluster back at another address when every manager is gone', async () => {
    const file = `${fixture.cluster.client.directory}/cluster.backup`;
    const passphraseFile = `${fixture.cluster.client.directory}/passphrase`;
    writeFileSync(passphraseFile, 'a long and secret sentence\n');
    const [follower] = await fixture.followers();
    if (follower === undefined) throw new Error('no follower');
    await must(follower, 'cluster', 'backup', '--passphrase-file', passphraseFile, file);
    expect(readFileSync(file).includes('PRIVATE KEY')).toBe(false);
    const verified = await must(follower, 'cluster', 'backup', 'verify', '--passphrase-file', passphraseFile, file);
    expect(verified).toMatch(/4 service/);
    const tokens = await must(follower, 'join-token', 'worker', '--quiet');
    const [before] = await fixture.runningTasks('web');
    const clusterId = (await inspectCluster(follower)).id;

    for (const node of fixture.cluster.managers) if (node.isRunning) await node.kill();
    for (const node of fixture.cluster.managers) rmSync(node.stateDirectory, { recursive: true, force: true });
    const fresh = manager('m4');
    await fresh.start();
    await inTime('m4 answers', async () =>
      expect((await swarmctl(fresh, 'version')).stdout).toContain('not in a cluster'),
    );
    const worker = manager('w1');
    expect(identityOf(worker).managerAddresses).not.toContain(addressOf(fresh));
    // Begins before the cluster is back: the node must be found again before it is taken for dead.
    const rejoining = must(worker, 'rejoin', addressOf(fresh));
    const address = fresh.host.address;
    const flags = ['--yes', '--passphrase-file', passphraseFile, '--advertise-addr', address];
    await must(fresh, 'cluster', 'restore', ...flags, file);
    await votersAre(fresh, ['m4']);
    expect(await serviceNames(fresh)).toEqual(['after', 'alone', 'before', 'web']);
    expect((await inspectCluster(fresh)).id).toBe(clusterId);
    expect(await must(fresh, 'join-token', 'worker', '--quiet')).toBe(tokens);

    expect(await rejoining).toContain(`at ${addressOf(fresh)}`);
    await inTime('the worker is back', async () => {
      const nodes = await fixture.cluster.swarmctlJson<readonly Node[]>(['node', 'ls'], fresh);
      expect(nodes.find((node) => node.description?.hostname === 'w1')?.status.state).toBe('ready');
      expect(nodes.filter((node) => node.spec.role === 'manager')).toHaveLength(1);
    });
    const [after] = await fixture.running('web', 1);
    expect(after?.id).toBe(before?.id);
    await createService(fresh, 'restored');
  });
});

async function inspectCluster(on: ClusterNode): Promise<Cluster> {
  const [cluster] = JSON.parse(await must(on, 'cluster', 'inspect')) as readonly [Cluster];
  return cluster;
}

function inspect(...args: string[]): ReturnType<typeof runCommand> {
  return runCommand([releasedProgram('skep-inspect'), ...args], { timeoutMs: DEADLINE_MS });
}
