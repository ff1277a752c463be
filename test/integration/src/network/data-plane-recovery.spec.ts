import {
  aNodeNetwork,
  buildTestImage,
  ensureDebianPackages,
  eventually,
  Lab,
  type LabHost,
  nodeBinary,
  systemPath,
} from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  AgentNode,
  answersOf,
  containerOf,
  MadeUpCluster,
  type Placement,
  probeOf,
  replicasIn,
} from './data-plane-lab.ts';
import { FIREWALL_PACKAGES, Firewalld, mustExec, Ufw } from '../firewalls.ts';
import { forgetNetwork, networkOf } from '../host-network.ts';
import { expectNoneLost } from '../losses.ts';
import { SEND_IN_TWO_PARTS } from './send-in-two-parts.ts';

const VIP = '10.0.9.2';
const GATEWAY = '10.199.0.1';
const RELAYED = { protocol: 'tcp', publishedPort: 8081, targetPort: 80, proxyProtocol: 'v1' } as const;
/** Faults are left to the regular look, which a test does not wait half a minute for. */
const LOOKS_OFTEN = ['--look-period-ms', '1000'];
/** From the moment that something is found broken, or a node is back, until all works again. */
const MENDED_MS = 5_000;
/** A request that is sent during a repair may be lost, and then takes the probe's timeout. */
const LOST_REQUEST_MS = 5_000;
/** A program of the node that is none of the cluster's. */
const SAY_HELLO = "require('http').createServer((_, reply) => reply.end('hello')).listen(process.argv[1])";

let lab: Lab;
let nodes: [AgentNode, AgentNode];
let cluster: MadeUpCluster;
let web: [Placement, Placement];
let client: Placement;
/** What node e2's network was before it was one. */
let before: readonly string[];

beforeAll(async () => {
  await ensureDebianPackages(FIREWALL_PACKAGES);
  const image = await buildTestImage();
  lab = await Lab.create({
    name: 'data-plane-fault',
    hosts: [
      { name: 'e1', engine: { liveRestore: true } },
      { name: 'e2', engine: true },
    ],
    clients: ['ec'],
    images: [image],
  });
  before = await networkOf(lab.host('e2'));
  nodes = await Promise.all([
    AgentNode.start(lab.host('e1'), 1, LOOKS_OFTEN),
    // e2 will run this machine's firewalld, whose nftables library crashes on sets that a newer nft has made.
    AgentNode.start(lab.host('e2'), 2, LOOKS_OFTEN, { PATH: systemPath() }),
  ]);
  const [e1, e2] = nodes;
  const network = {
    ...aNodeNetwork(),
    networkId: 'defaultnetwork',
    name: 'default',
    vni: 4097,
    subnet: '10.0.9.0/24',
    internal: false,
  };
  cluster = new MadeUpCluster(
    nodes,
    image.reference,
    [{ ...network, gateway: '10.0.9.1' }],
    [
      { name: 'web', networkId: 'defaultnetwork', virtualIp: VIP },
      { name: 'client', networkId: 'defaultnetwork', virtualIp: '10.0.9.3' },
    ],
  );
  cluster.ports = [{ protocol: 'tcp', publishedPort: 8080, targetPort: 80, serviceId: 'web' }];
  web = [cluster.place('web', 1, e1, '10.0.9.11'), cluster.place('web', 2, e2, '10.0.9.12')];
  client = cluster.place('client', 1, e1, '10.0.9.20');
  await cluster.start(...web, client);
});

afterAll(async () => {
  await lab?.destroy();
});

/** Virtual addresses, names, the way out, and published ports on every node from outside. */
async function expectAllWorks(): Promise<void> {
  const probe = await probeOf(client);
  expect((await probe.lookUp('web', GATEWAY)).addresses).toEqual([VIP]);
  answersOf([await probe.get(`http://${nodes[1].host.address}:8080/`)]);
  const inside = answersOf(await (await probeOf(client)).getMany(`http://${VIP}/`, 30));
  expect(replicasIn(inside)).toEqual(['web-1', 'web-2']);
  for (const { host } of nodes) {
    const outside = answersOf(await lab.host('ec').probe().getMany(`http://${host.address}:8080/`, 6));
    expect(replicasIn(outside)).toEqual(['web-1', 'web-2']);
  }
}

describe('an agent that dies', () => {
  it('leaves traffic as it is, and takes up names and repairs when it comes back without a manager', async () => {
    const [e1] = nodes;
    const inside = await (await probeOf(client)).startLoad(`http://${VIP}/`);
    const outside = await lab.host('ec').probe().startLoad(`http://${e1.host.address}:8080/`);
    await e1.process.kill();
    const probe = await probeOf(client);
    answersOf(await probe.getMany(`http://${VIP}/`, 50));
    await e1.restart();
    const answer = await eventually(() => probe.lookUp('web', GATEWAY), {
      timeoutMs: 10_000,
      what: 'names after the restart',
    });
    expect(answer.addresses).toEqual([VIP]);
    await expectAllWorks();
    expectNoneLost('requests', (await inside.stop()).failures);
    expectNoneLost('requests', (await outside.stop()).failures);
  });

  it('answers names from what it has saved, while the container engine is away too', async () => {
    const [e1] = nodes;
    const probe = await probeOf(client);
    await e1.host.killEngine();
    await e1.process.kill();
    await e1.restart();
    const answer = await eventually(() => probe.lookUp('web', GATEWAY), { timeoutMs: 10_000, what: 'names' });
    expect(answer.addresses).toEqual([VIP]);
    await e1.host.startEngine();
    await eventually(expectAllWorks, { timeoutMs: 15_000, what: 'all working' });
  });

  it('still follows the next state, whatever its number', async () => {
    cluster.active.delete(web[1].task.id);
    await cluster.publish();
    const probe = await probeOf(client);
    expect(replicasIn(answersOf(await probe.getMany(`http://${VIP}/`, 20)))).toEqual(['web-1']);
    cluster.active.add(web[1].task.id);
    await cluster.publish();
    await expectAllWorks();
  });
});

describe('a firewall that lets nobody in', () => {
  const own = 9_000;

  it.each([
    {
      name: 'ufw',
      index: 0,
      start: async (host: LabHost) => {
        const ufw = await Ufw.start(host);
        return { allow: () => ufw.run('allow', `${own}/tcp`), end: () => ufw.run('disable') };
      },
    },
    {
      name: 'firewalld',
      index: 1,
      start: async (host: LabHost) => {
        const firewalld = await Firewalld.start(host);
        return { allow: () => firewalld.run(`--add-port=${own}/tcp`), end: () => firewalld.stop() };
      },
    },
  ])('keeps its say on what is not the cluster’s, and the cluster works: $name', async ({ index, start }) => {
    const node = nodes[index as 0 | 1];
    const { host } = node;
    const server = await host.spawn([nodeBinary(), '-e', SAY_HELLO, String(own)], { what: 'somebody else' });
    const firewall = await start(host);
    await node.ask({ do: 'resynchronise' });
    cluster.ports.push({ ...RELAYED, serviceId: 'web' });
    await cluster.publish();
    await eventually(expectAllWorks, { timeoutMs: 20_000, what: 'all working behind the firewall' });
    const inside = await probeOf(web[index as 0 | 1]);
    expect((await inside.lookUp('client', GATEWAY)).addresses).toEqual(['10.0.9.3']);
    const outside = lab.host('ec').probe();
    const relayed = await outside.exchangeTcp(host.address, RELAYED.publishedPort, { send: 'GET / HTTP/1.0\r\n\r\n' });
    expect(relayed.received).toContain('HTTP/1');
    const url = `http://${host.address}:${own}/`;
    expect(await outside.get(url, { timeoutMs: 500 }).catch((error: unknown) => error)).not.toHaveProperty('body');
    await firewall.allow();
    expect(await outside.get(url)).toMatchObject({ body: 'hello' });
    await firewall.end();
    await server.kill();
    cluster.ports.pop();
    await cluster.publish();
  });
});

describe('what somebody else has broken', () => {
  const onHost = (...argv: string[]): Promise<string> => mustExec(nodes[0].host, ...argv);
  const inClient = (...argv: string[]): Promise<string> => inNamespace(client, ...argv);

  it.each([
    {
      what: 'the table of a container',
      kind: 'container-table',
      breakIt: () => inClient('nft', 'delete', 'table', 'ip', 'skep'),
    },
    { what: 'the mesh table', kind: 'host-table', breakIt: () => onHost('nft', 'delete', 'table', 'ip', 'skep_mesh') },
    {
      what: 'a chain of the mesh table',
      kind: 'host-table',
      breakIt: () => onHost('nft', 'flush', 'chain', 'ip', 'skep_mesh', 'nat_pre'),
    },
    {
      what: 'the time that attempts have',
      kind: 'host-table',
      breakIt: () => onHost('nft', 'delete', 'table', 'inet', 'skep_attempts'),
    },
    { what: "the overlay's tunnel", kind: 'device', breakIt: () => onHost('ip', 'link', 'del', 'skv-defaultnetw') },
    { what: 'the mesh device', kind: 'device', breakIt: () => onHost('ip', 'link', 'del', 'skep-ing0') },
    {
      what: 'forwarding entries',
      kind: 'forwarding',
      breakIt: () => onHost('bridge', 'fdb', 'flush', 'dev', 'skv-defaultnetw'),
    },
    {
      what: 'a chain in a container',
      kind: 'container-table',
      breakIt: () => inClient('nft', 'flush', 'chain', 'ip', 'skep', 'out'),
    },
    { what: "the engine's user chain", kind: 'firewall-rule', breakIt: () => onHost('iptables', '-F', 'DOCKER-USER') },
    {
      what: "all of iptables' rules, with the engine's",
      kind: 'firewall-rule',
      breakIt: () => onHost('iptables', '-F'),
    },
    {
      what: 'the bridge of the overlay',
      kind: 'device',
      breakIt: () => onHost('ip', 'link', 'del', 'skb-defaultnetw'),
    },
    { what: 'the bridge of the way out', kind: 'port', breakIt: () => onHost('ip', 'link', 'del', 'skep-gw0') },
    { what: 'the whole packet filter', kind: 'host-table', breakIt: () => onHost('nft', 'flush', 'ruleset') },
  ])('is found by the regular look, counted and repaired: $what', async ({ kind, breakIt }) => {
    const count = async (): Promise<number> =>
      ((await nodes[0].ask({ do: 'drift' })) as Record<string, number>)[kind] ?? 0;
    const before = await count();
    await breakIt();
    await eventually(async () => (await count()) > before, { timeoutMs: 15_000, what: `drift of a ${kind} counted` });
    await eventually(expectAllWorks, { timeoutMs: MENDED_MS + LOST_REQUEST_MS, what: 'all working again' });
  });
});

describe("a node's own device that takes smaller packets than before", () => {
  it('has running containers send smaller ones too, and larger ones again later', async () => {
    const [{ host }] = nodes;
    for (const underlay of [1_400, 1_500]) {
      await mustExec(host, 'ip', 'link', 'set', 'eth0', 'mtu', String(underlay));
      await nodes[0].ask({ do: 'resynchronise' });
      const sizes = async (): Promise<boolean> => {
        const inside = await inNamespace(client, 'ip', '-o', 'link');
        return inside.includes(`mtu ${underlay} `) && inside.includes(`mtu ${underlay - 50} `);
      };
      await eventually(sizes, { timeoutMs: 10_000, what: `packets of ${underlay} bytes` });
      await eventually(expectAllWorks, { timeoutMs: 10_000, what: 'all working' });
    }
  });
});

describe('a container engine that restarts', () => {
  it('is not noticed by anybody when its containers live on', async () => {
    const [{ host }] = nodes;
    const inside = await (await probeOf(client)).startLoad(`http://${VIP}/`);
    const outside = await lab.host('ec').probe().startLoad(`http://${host.address}:8080/`);
    await host.killEngine();
    await host.startEngine();
    await nodes[0].ask({ do: 'resynchronise' });
    await expectAllWorks();
    expectNoneLost('requests', (await inside.stop()).failures);
    expectNoneLost('requests', (await outside.stop()).failures);
  });

  it('finds its networks again, and tasks started anew take their places', async () => {
    const [, e2] = nodes;
    await e2.host.stopEngine();
    await e2.host.startEngine();
    await e2.ask({ do: 'resynchronise' });
    await e2.stopTask(web[1].task.id);
    // Like a task's runner, which retries while the agent still reports the engine as unreachable.
    await eventually(() => e2.startTask(web[1].task), { timeoutMs: 30_000, what: 'the task starts' });
    await eventually(expectAllWorks, { timeoutMs: 10_000, what: 'all working again' });
  });
});

describe('a machine that starts again', () => {
  it('has its network made anew from what its agent has saved, and takes up its tasks', async () => {
    const [e1] = nodes;
    await lab.crash(e1.host);
    await forgetNetwork(e1.host);
    await lab.restart(e1.host);
    await e1.restart();
    for (const { task } of [web[0], client]) {
      await e1.stopTask(task.id);
      await e1.startTask(task);
    }
    await eventually(expectAllWorks, { timeoutMs: MENDED_MS, what: 'all working again' });
  });
});

describe('a replica that is no more', () => {
  it('is forgotten by whoever was talking to it', async () => {
    const probe = await probeOf(client);
    cluster.active.delete(web[0].task.id);
    await cluster.publish();
    const asked = probe.get(`http://${VIP}/cgi-bin/slow?3000`, { timeoutMs: 3_500 }).catch(() => undefined);
    const tracked = (): Promise<string> =>
      inNamespace(client, 'conntrack', '-L', '--orig-dst', VIP, '--reply-src', '10.0.9.12');
    await eventually(async () => (await tracked()).includes('ESTABLISHED'), {
      timeoutMs: 5_000,
      what: 'the connection',
    });
    const gone = web[1];
    cluster.active.delete(gone.task.id);
    await cluster.publish();
    expect((await tracked()).includes('ESTABLISHED')).toBe(true);
    cluster.placements = cluster.placements.filter((placement) => placement !== gone);
    await cluster.publish();
    expect((await tracked()).includes('ESTABLISHED')).toBe(false);
    await asked;
    cluster.placements.push(gone);
    for (const { task } of web) cluster.active.add(task.id);
    await cluster.publish();
    await expectAllWorks();
  });
});

describe('a replica that dies in silence', () => {
  it('costs who asks for it a second, and is not asked again, before anybody is told of it', async () => {
    const [e1, e2] = nodes;
    const inside = await probeOf(client);
    await lab.partition(e2.host);
    // One after the other, so that a repeated first packet has its turn at the other replica.
    const options = { timeoutMs: 4_000, concurrency: 1 };
    const ways = [
      await inside.getMany(`http://${VIP}/`, 4, options),
      await lab.host('ec').probe().getMany(`http://${e1.host.address}:8080/`, 4, options),
    ];
    await lab.heal(e2.host);
    await eventually(expectAllWorks, { timeoutMs: MENDED_MS, what: 'all working again' });
    for (const outcomes of ways) expect(replicasIn(answersOf(outcomes))).toEqual(['web-1']);
  });

  it('has its connections over another node reset, also when others could take them', async () => {
    const [e1, e2] = nodes;
    const victim = cluster.place('web', 3, e1, '10.0.9.13');
    for (const { task } of web) cluster.active.delete(task.id);
    await cluster.start(victim);
    const args = [e2.host.address, '8080', '1500'];
    const asked = lab.host('ec').exec([nodeBinary(), '-e', SEND_IN_TWO_PARTS, ...args]);
    await eventually(async () => (await mustExec(e1.host, 'conntrack', '-L', '-p', 'tcp')).includes('ESTABLISHED'), {
      timeoutMs: 5_000,
      what: 'the connection',
    });
    // Its farewell does not get out.
    for (const device of ['eth0', 'eth1']) await inNamespace(victim, 'ip', 'link', 'set', device, 'down');
    for (const { task } of web) cluster.active.add(task.id);
    await cluster.stop(victim);
    expect((await asked).stdout.trim()).toBe('ECONNRESET');
    await expectAllWorks();
  });
});

describe('a node', () => {
  it('loses a network with its last task there, and nothing of it stays', async () => {
    const [, e2] = nodes;
    expect(await mustExec(e2.host, 'ip', '-br', 'link')).toMatch(/skb-defaultnetw/);
    await cluster.stop(web[1]);
    await eventually(async () => !/sk[bv]-/.test(await mustExec(e2.host, 'ip', '-br', 'link')), {
      timeoutMs: 5_000,
      what: 'the devices gone',
    });
    // What the engine takes for unused, the next task would miss.
    const pruned = await e2.host.engine.json<{ NetworksDeleted: string[] }>('POST', '/networks/prune');
    expect(pruned.NetworksDeleted).toEqual(['skep_gw']);
    const networks = await eventually(
      async () => {
        const found = await e2.host.engine.json<{ Name: string }[]>('GET', '/networks');
        return found.some((network) => network.Name === 'skep_gw') && found;
      },
      { timeoutMs: 10_000, what: 'the network back' },
    );
    expect(networks.map((network) => network.Name).filter((name) => name.startsWith('skep'))).toEqual(['skep_gw']);
    const outside = answersOf(await lab.host('ec').probe().getMany(`http://${e2.host.address}:8080/`, 3));
    expect(replicasIn(outside)).toEqual(['web-1']);
  });

  it('that leaves the cluster keeps nothing of the data plane', async () => {
    const [, e2] = nodes;
    await e2.ask({ do: 'remove-all' });
    expect(await networkOf(e2.host)).toEqual(before);
    const networks = await e2.host.engine.json<{ Name: string }[]>('GET', '/networks');
    expect(networks.map((network) => network.Name).sort()).toEqual(['bridge', 'host', 'none']);
  });
});

/** Runs a program of this machine in a container's network namespace. */
async function inNamespace(placement: Placement, ...argv: string[]): Promise<string> {
  const { State } = await placement.node.host.engine.inspect(containerOf(placement));
  return mustExec(placement.node.host, 'nsenter', '-t', String(State.Pid), '-n', ...argv);
}
