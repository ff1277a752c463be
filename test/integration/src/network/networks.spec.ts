import { writeFileSync } from 'node:fs';
import type { DiagnoseNetworkResponse, GetNetworkResponse, Network, Node, Task } from '@skep/contracts';
import { type ClusterNode, ensureDebianPackages, eventually, nodeBinary } from '@skep/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { ANSWER_PRINTER } from './answer-printer.ts';
import { clusterForFile, containerOf } from '../cluster-fixture.ts';

const fixture = clusterForFile('it-networks', { managers: 1, workers: 2 });
const swarmctl = (...args: string[]): ReturnType<typeof fixture.cluster.swarmctl> => fixture.cluster.swarmctl(args);

const TIMEOUT_MS = 30_000;

beforeAll(() => ensureDebianPackages(['iputils-ping']));

async function inspect(name: string): Promise<Network & { readonly use: GetNetworkResponse['use'] }> {
  const [found] = await fixture.cluster.swarmctlJson<
    readonly (Network & { readonly use: GetNetworkResponse['use'] })[]
  >(['network', 'inspect', name]);
  if (found === undefined) throw new Error(`no network ${name}`);
  return found;
}

function docker(worker: ClusterNode, ...args: string[]): ReturnType<typeof worker.host.exec> {
  return worker.host.exec(['docker', '-H', `unix://${worker.host.dockerSocket}`, ...args], { timeoutMs: TIMEOUT_MS });
}

async function mustDocker(worker: ClusterNode, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await docker(worker, ...args);
  if (code !== 0) throw new Error(`docker ${args.join(' ')}: ${stderr}`);
  return stdout.trim();
}

/** Runs a command in a container until its output has this in it. */
function untilSaid(worker: ClusterNode, container: string, command: string, wanted: string): Promise<string> {
  return eventually(
    async () => {
      const { stdout, stderr } = await docker(worker, 'exec', container, 'sh', '-c', command);
      if (!stdout.includes(wanted)) throw new Error(`"${command}" said: ${stdout}${stderr}`);
      return stdout;
    },
    { timeoutMs: TIMEOUT_MS, what: `${wanted} in ${container}` },
  );
}

describe('networks', () => {
  it('are made, listed and removed, and keep off what nodes have', async () => {
    const [w1] = fixture.cluster.workers as [ClusterNode];
    const [route] = await eventually(
      async () => {
        const nodes = await fixture.cluster.swarmctlJson<readonly Node[]>(['node', 'ls']);
        const routes = nodes.find(({ description }) => description?.hostname === w1.name)?.description?.routes ?? [];
        if (routes.length === 0) throw new Error('no routes yet');
        return routes;
      },
      { timeoutMs: TIMEOUT_MS, what: 'routes of w1' },
    );
    const refused = await swarmctl('network', 'create', '--subnet', route?.destination ?? '', 'clash');
    expect(refused.code).toBe(1);
    expect(refused.stderr).toContain(`overlaps the route ${route?.destination ?? ''} of node`);
    expect(await swarmctl('network', 'create', 'front')).toMatchObject({ code: 0 });
    expect((await swarmctl('network', 'ls')).stdout).toMatch(/front +\d+\.\d+/);
    expect(await swarmctl('network', 'rm', 'front')).toMatchObject({ code: 0, stdout: 'front\n' });
  });

  it('of a YAML file are made once', async () => {
    const path = `${fixture.cluster.client.directory}/networks.yaml`;
    writeFileSync(
      path,
      'kind: Network\nname: tools\nattachable: true\n---\nname: web\nimage: skep/web:1\nnetworks: [tools]\n' +
        'deploy: { update_config: { monitor: 1s } }\n',
    );
    expect((await swarmctl('apply', '-f', path)).stdout).toContain('network tools: created');
    expect((await swarmctl('apply', '-f', path)).stdout).toContain('network tools: unchanged');
    const used = await swarmctl('network', 'rm', 'tools');
    expect(used).toMatchObject({ code: 1, stderr: expect.stringContaining('service web') as unknown });
  });

  it('that are attachable take plain containers, which reach each other, services and the outside', async () => {
    const [w1, w2] = fixture.cluster.workers as [ClusterNode, ClusterNode];
    await eventually(() => mustDocker(w2, 'network', 'inspect', 'tools'), {
      timeoutMs: TIMEOUT_MS,
      what: 'tools on w2',
    });
    for (const [worker, name] of [
      [w1, 'one'],
      [w2, 'two'],
    ] as const) {
      await mustDocker(worker, 'run', '-d', '--name', name, '--network', 'tools', 'skep/web:1');
    }
    const get = (name: string): string => `timeout 3 wget -q -O - http://${name}/cgi-bin/index.cgi`;
    const network = await inspect('tools');
    const addressOf = (worker: ClusterNode, name: string): Promise<string> =>
      mustDocker(worker, 'inspect', '-f', '{{(index .NetworkSettings.Networks "tools").IPAddress}}', name);
    const [one, two] = [await addressOf(w1, 'one'), await addressOf(w2, 'two')];
    expect(one).not.toBe(two);
    expect(network.addressBlocks.length).toBeGreaterThanOrEqual(2);
    await untilSaid(w1, 'one', get(two), `"client":"${one}"`);
    await untilSaid(w1, 'one', get('two'), `"client":"${one}"`);
    await untilSaid(w2, 'two', get('one'), `"client":"${two}"`);
    await untilSaid(w2, 'two', get('web'), `"client":"${two}"`);
    await untilSaid(w2, 'two', 'ip route', 'default');
    const listed = (await inspect('tools')).use.containers.map(({ attachment }) => [
      attachment.name,
      attachment.address,
    ]);
    expect(listed.sort()).toEqual([
      ['one', one],
      ['two', two],
    ]);
  });

  it('take a container that runs already, on the word of the manager, and let it go', async () => {
    const [w1] = fixture.cluster.workers as [ClusterNode];
    await mustDocker(w1, 'run', '-d', '--name', 'late', 'skep/web:1');
    expect(
      await swarmctl('network', 'connect', '--node', w1.name, '--alias', 'latecomer', 'tools', 'late'),
    ).toMatchObject({ code: 0 });
    await untilSaid(w1, 'one', 'timeout 3 wget -q -O - http://latecomer/health', 'ok');
    expect(await swarmctl('network', 'disconnect', '--node', w1.name, 'tools', 'late')).toMatchObject({ code: 0 });
    await mustDocker(w1, 'rm', '-f', 'one');
    await eventually(
      async () => {
        const names = (await inspect('tools')).use.containers.map(({ attachment }) => attachment.name);
        expect(names).toEqual(['two']);
      },
      { timeoutMs: TIMEOUT_MS, what: 'containers that are gone forgotten' },
    );
  });

  it('with IPv6 lead to and from plain containers on other nodes by it, and have their names follow', async () => {
    const [w1, w2] = fixture.cluster.workers as [ClusterNode, ClusterNode];
    expect(await swarmctl('network', 'create', '--attachable', '--ipv6', 'dual')).toMatchObject({ code: 0 });
    const service = ['--name', 'twins', '--replicas', '2', '--network', 'dual', 'skep/web:1'];
    await fixture.cluster.mustSwarmctl(['service', 'create', ...service]);
    for (const worker of [w1, w2]) {
      const name = `on-${worker.name}`;
      await mustDocker(worker, 'run', '-d', '--name', name, '--network', 'dual', 'skep/web:1');
    }
    const inside = { [w1.name]: `on-${w1.name}`, [w2.name]: `on-${w2.name}` };
    const ipv6Of = (worker: ClusterNode): Promise<string> => {
      const field = '{{(index .NetworkSettings.Networks "dual").GlobalIPv6Address}}';
      return mustDocker(worker, 'inspect', '-f', field, inside[worker.name] ?? '');
    };
    const get = (address: string): string => `timeout 3 wget -q -O - http://[${address}]/cgi-bin/index.cgi`;
    for (const [from, to] of [
      [w1, w2],
      [w2, w1],
    ] as const) {
      const container = inside[from.name] ?? '';
      await untilSaid(from, container, get(await ipv6Of(to)), await ipv6Of(from));
      const answer = await untilSaid(from, container, 'nslookup -type=aaaa twins', 'Address: fd');
      const virtualIp = /^Address: (fd\S+)$/m.exec(answer)?.[1] ?? '';
      // In turn: one of them is on the other node.
      for (let replica = 0; replica < 2; replica += 1) {
        await untilSaid(from, container, get(virtualIp), await ipv6Of(from));
      }
    }
  });

  it('leave a plain container its own say on names from outside', async () => {
    const [w1] = fixture.cluster.workers as [ClusterNode];
    const { client } = fixture.cluster;
    const upstream = await client.spawn([nodeBinary(), '-e', ANSWER_PRINTER], { what: 'upstream' });
    const own = ['--dns', client.address, '--dns-search', 'corp.example'];
    await mustDocker(w1, 'run', '-d', '--name', 'choosy', '--network', 'tools', ...own, 'skep/web:1');
    await untilSaid(w1, 'choosy', 'nslookup -type=a web', 'Address: 10.');
    await untilSaid(w1, 'choosy', 'nslookup -type=a printer', 'Address: 192.0.2.80');
    await upstream.kill();
  });

  it("answer at 127.0.0.11 from a task's start, as its own server does, by UDP and TCP", async () => {
    const [w1, w2] = fixture.cluster.workers as [ClusterNode, ClusterNode];
    const create = (name, worker, ...rest) =>
      fixture.cluster.mustSwarmctl([
        ...['service', 'create', '--name', name, '--network', 'tools', '--constraint', `node.hostname==${worker.name}`],
        ...['--update-monitor', '1s', '--stop-grace-period', '0s', ...rest],
      ]);
    const lookUp = (name, server = '') => `nslookup -type=a ${name} ${server} | grep -A1 ^Name`;
    await create('far', w2, 'skep/web:1');
    // The engine knows the task's host name, and would answer with the task's own address.
    const script = `${lookUp('far', '127.0.0.11')} >/tmp/first; exec sleep 9000`;
    await create('asker', w1, '--hostname', 'web', '--entrypoint', 'sh', 'skep/web:1', '-c', script);
    const asker = containerOf((await fixture.running('asker', 1))[0]);
    const inside = (command) => mustDocker(w1, 'exec', asker, 'sh', '-c', command);
    expect(await inside('cat /tmp/first')).toBe(await inside(lookUp('far')));
    const answer = await inside(lookUp('web'));
    expect(await inside(lookUp('web', '127.0.0.11'))).toBe(answer);
    const query = String.raw`\0\25\0\1\1\0\0\1\0\0\0\0\0\0\3web\0\0\1\0\1`;
    const bytes = await inside(`{ printf '${query}'; sleep 1; } | nc 127.0.0.11 53 | tail -c 4 | od -An -tu1`);
    expect(bytes.split(/ +/).join('.')).toBe(answer.split(' ').at(-1));
    await fixture.cluster.mustSwarmctl(['service', 'rm', 'far', 'asker']);
  });

  it('carry no larger packets than the smallest device of their nodes takes', async () => {
    const [w1, w2] = fixture.cluster.workers as [ClusterNode, ClusterNode];
    const create = ['service', 'create', '--detach', '--mode', 'global', '--name', 'mixed', 'skep/web:1'];
    await fixture.cluster.mustSwarmctl(create);
    const tasks = await fixture.running('mixed', 2);
    const nodes = await fixture.nodes();
    const taskOn = ({ name }: ClusterNode): Task => {
      const node = nodes.find(({ description }) => description?.hostname === name);
      const found = tasks.find(({ nodeId }) => nodeId === node?.id);
      if (found === undefined) throw new Error(`no task on ${name}`);
      return found;
    };
    const { State } = await w1.host.engine.inspect(containerOf(taskOn(w1)));
    const inside = (...argv: string[]): ReturnType<typeof w1.host.exec> =>
      w1.host.exec(['nsenter', '-t', String(State.Pid), '-n', ...argv]);
    for (const underlay of [1_400, 1_500]) {
      await w2.host.exec(['ip', 'link', 'set', 'eth0', 'mtu', String(underlay)]);
      await eventually(
        async () => expect((await inside('ip', '-o', 'link')).stdout).toContain(`mtu ${underlay - 50} `),
        {
          timeoutMs: 2 * TIMEOUT_MS,
          what: `packets for a device of ${underlay} bytes at the other end`,
        },
      );
      // The node itself finds that out by its regular look.
      const ping = ['ping', '-c', '1', '-W', '2', '-s', '1400', taskOn(w2).networks[0]?.address ?? ''];
      await eventually(async () => expect((await inside(...ping)).stdout).toContain('1 received'), {
        timeoutMs: 2 * TIMEOUT_MS,
        what: 'an answer to a large packet',
      });
    }
    await fixture.cluster.mustSwarmctl(['service', 'rm', 'mixed']);
  });

  it('are checked from every node by the doctor, which names a fault and passes once it is fixed', async () => {
    const [w1, w2] = fixture.cluster.workers as [ClusterNode, ClusterNode];
    const diagnose = async (): Promise<DiagnoseNetworkResponse> => {
      const { stdout } = await swarmctl('doctor', 'network', '--duration', '1s', '--format', 'json');
      return JSON.parse(stdout) as DiagnoseNetworkResponse;
    };
    const well = await diagnose();
    expect(well.findings.filter(({ severity }) => severity === 'error')).toEqual([]);
    expect(well.paths.map(({ smallPackets, largePackets, tcp }) => [smallPackets, largePackets, tcp])).toEqual([
      [true, true, true],
      [true, true, true],
    ]);
    const close = (flag: string): Promise<unknown> =>
      w2.host.exec(['iptables', flag, 'INPUT', '-p', 'udp', '--dport', '7789', '-s', w1.host.address, '-j', 'DROP']);
    await close('-I');
    // The worker's own look may come first, and mend it before the doctor does.
    const ill = await eventually(
      async () => {
        await w1.host.exec(['nft', 'delete', 'table', 'ip', 'skep_guard']);
        const found = await diagnose();
        expect(found.findings.map(({ code }) => code)).toContain('rules-differ');
        return found;
      },
      { timeoutMs: TIMEOUT_MS, what: 'the missing table named' },
    );
    const name = (nodeId: string): string => ill.nodes.find((node) => node.nodeId === nodeId)?.hostname ?? '';
    const errors = ill.findings.filter(({ severity }) => severity === 'error');
    expect(errors.map(({ code, nodeId, peerNodeId }) => [code, name(nodeId), name(peerNodeId)])).toEqual([
      ['rules-differ', w1.name, ''],
      ['path-broken', w1.name, w2.name],
    ]);
    await close('-D');
  });
});
