import { existsSync, readdirSync } from 'node:fs';
import { type ClusterNode, type EngineClient, eventually, type LocalApi } from '@skep/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, containerOf, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { mustExec } from '../firewalls.ts';
import { networkOf } from '../host-network.ts';

const fixture = clusterForFile('it-leave', { managers: 1, workers: 0, spareWorkers: 1 });

const inTime = <T>(what: string, look: () => Promise<T>): Promise<T> =>
  eventually(look, { timeoutMs: SETTLE_TIMEOUT_MS, what });

const swarmctl = (on: LocalApi, ...args: string[]) => fixture.cluster.swarmctl(args, on);
const must = (on: LocalApi, ...args: string[]) => fixture.cluster.mustSwarmctl(args, on);

describe('a machine that leaves', () => {
  /** What is on an engine, by name: containers, networks, volumes, images. */
  async function contentsOf(engine: EngineClient): Promise<string[]> {
    const [containers, networks, volumes, images] = await Promise.all([
      engine.json<{ Names: string[]; State: string }[]>('GET', '/containers/json?all=true'),
      engine.json<{ Name: string; Id: string }[]>('GET', '/networks'),
      engine.json<{ Volumes: { Name: string }[] | null }>('GET', '/volumes'),
      engine.json<{ Id: string }[]>('GET', '/images/json'),
    ]);
    return [
      ...containers.map(({ Names, State }) => `container ${Names.join()} ${State}`),
      ...networks.map(({ Name, Id }) => `network ${Name} ${Id}`),
      ...(volumes.Volumes ?? []).map(({ Name }) => `volume ${Name}`),
      ...images.map(({ Id }) => `image ${Id}`),
    ].sort();
  }

  let worker: ClusterNode;
  let before: { readonly network: readonly string[]; readonly engine: readonly string[] };
  let token = '';

  const join = (): Promise<string> => {
    const { address } = fixture.cluster.node('m1').host;
    return must(worker, 'join', '--token', token, '--advertise-addr', worker.host.address, `${address}:2377`);
  };

  beforeAll(async () => {
    worker = fixture.cluster.node('w1');
    token = (await must(fixture.cluster.node('m1'), 'join-token', 'worker', '--quiet')).trim();
    // What others have on the machine: a container with a network of its own, rules, and a table.
    const { host } = worker;
    const docker = (...args: string[]): Promise<string> =>
      mustExec(host, 'docker', '-H', `unix://${host.dockerSocket}`, ...args);
    await docker('network', 'create', 'theirs');
    // Current engines make their chains for IPv6 with the first network that has it, and keep them.
    await docker('network', 'create', '--ipv6', '--subnet', 'fd00:7::/64', 'former');
    await docker('network', 'rm', 'former');
    await docker('run', '--detach', '--name', 'theirs', '--network', 'theirs', 'skep/web:1');
    await mustExec(host, 'iptables', '-A', 'INPUT', '-p', 'tcp', '--dport', '7', '-j', 'DROP');
    await mustExec(host, 'iptables', '-I', 'DOCKER-USER', '-s', '203.0.113.7', '-j', 'DROP');
    await mustExec(host, 'ip6tables', '-A', 'FORWARD', '-s', '2001:db8::7', '-j', 'DROP');
    await mustExec(host, 'nft', 'add', 'table', 'ip', 'theirs');
    await mustExec(host, 'sysctl', '-w', 'net.ipv6.conf.all.forwarding=0', 'net.ipv6.conf.eth0.accept_ra=1');
    before = { network: await networkOf(host), engine: await contentsOf(host.engine) };
  });

  it('keeps nothing of the cluster and everything of others, and shows as down', async () => {
    const { cluster } = fixture;
    const { host } = worker;
    await join();
    // With IPv6, for which the node has to forward and to go on listening to routers.
    const attachable = ['network', 'create', '--attachable', '--ipv6', 'shared'];
    const create = ['service', 'create', '--detach', '--mode', 'global', '--publish', '8080:80', '--network', 'shared'];
    await cluster.mustSwarmctl(attachable);
    await cluster.mustSwarmctl([...create, '--name', 'web', '--stop-grace-period', '1s', 'skep/web:1']);
    await fixture.running('web', 1);
    expect(await mustExec(host, 'sysctl', '-n', 'net.ipv6.conf.all.forwarding')).toBe('1\n');
    // Somebody else's container on a network of the cluster goes on with its own.
    const engineNetwork = await inTime('the network is on the node', async () => {
      const networks = await host.engine.json<{ Name: string }[]>('GET', '/networks');
      const found = networks.find(({ Name }) => Name.includes('shared'));
      if (found === undefined) throw new Error(networks.map(({ Name }) => Name).join());
      return found.Name;
    });
    await mustExec(host, 'docker', '-H', `unix://${host.dockerSocket}`, 'network', 'connect', engineNetwork, 'theirs');
    const inside = async (...argv: string[]): Promise<string> => {
      const { State } = await host.engine.inspect('theirs');
      return mustExec(host, 'nsenter', '--target', String(State.Pid), '--net', ...argv);
    };
    await inTime('their container has virtual addresses', async () =>
      expect(await inside('nft', 'list', 'tables')).toContain('table ip skep'),
    );

    expect(await must(worker, 'leave')).toMatch(/^Node \w+ left the cluster\.\n/);
    expect(await networkOf(host)).toEqual(before.network);
    expect(await contentsOf(host.engine)).toEqual(before.engine);
    expect(await inside('nft', 'list', 'tables')).not.toContain('skep');
    expect((await host.engine.exec('theirs', ['cat', '/etc/resolv.conf'])).output).toContain('nameserver 127.0.0.11');
    expect(readdirSync(`${worker.stateDirectory}/worker`)).toEqual([]);
    expect(existsSync(`${worker.stateDirectory}/node.json`)).toBe(false);
    expect(await swarmctl(worker, 'leave')).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/is not part of a cluster/) as unknown,
    });
    await inTime('it shows as down', async () => {
      const node = (await fixture.nodes()).find(({ description }) => description?.hostname === 'w1');
      expect(node?.status.state).toBe('down');
    });
    await cluster.mustSwarmctl(['node', 'rm', 'w1']);
  });

  it('joins again, and leaves in spite of a crash in the middle and an engine that is away', async () => {
    await join();
    const [task] = await fixture.running('web', 1);
    if (task === undefined) throw new Error('no task');
    await worker.host.killEngine();
    const failed = await swarmctl(worker, 'leave');
    expect(failed).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/has left its cluster, but the cleanup of .* failed: cannot reach/) as unknown,
    });
    expect(existsSync(`${worker.stateDirectory}/node.json`)).toBe(false);
    await worker.kill();
    await worker.host.startEngine();
    await worker.start();
    await inTime('the rest is removed', async () => {
      expect((await worker.host.engine.request('GET', `/containers/${containerOf(task)}/json`)).status).toBe(404);
      expect(readdirSync(`${worker.stateDirectory}/worker`)).toEqual([]);
    });
    const ours = (lines: readonly string[]): string[] => lines.filter((line) => /skep|sk[bvw]\d?-/.test(line));
    expect(ours(await networkOf(worker.host))).toEqual([]);
  });

  it('is let go as the only manager by force alone, with what that means', async () => {
    const m1 = fixture.cluster.node('m1');
    const refused = await swarmctl(m1, 'leave');
    expect(refused).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/it is the only manager, so all of the cluster's services/) as unknown,
    });
    await must(m1, 'node', 'ls');
    await must(m1, 'leave', '--force');
    expect(readdirSync(`${m1.stateDirectory}/raft`)).toEqual([]);
    expect((await swarmctl(m1, 'node', 'ls')).stderr).toContain('is not part of a cluster');
    await must(m1, 'init', '--advertise-addr', m1.host.address);
    expect(await fixture.nodes(m1)).toHaveLength(1);
  });
});
