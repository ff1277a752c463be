import { buildTestImage, eventually, Lab, type LabHost, type LabProcess, nodeBinary } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { AgentNode, answersOf, MadeUpCluster, type Placement, probeOf, replicasIn } from './data-plane-lab.ts';
import {
  CALLER,
  gatewayPair,
  overlayPair,
  type Pair,
  pairOf,
  pidOf,
  renderMatrix,
  SERVER,
  startServer,
} from './reachability-lab.ts';

// Who reaches what, by which protocol and kind of address, and whom the replica sees: every combination, on three nodes
// with a network that has IPv6.

const SUBNET = '10.0.9.0/24';
const IPV6_SUBNET = 'fd00:9::/64';
const GATEWAY = '10.199.16.1';
const GATEWAY_IPV6 = 'fd7c:51a4:c09e:c7::1';
const ROUTED = { address: '10.202.9.2', ipv6Address: 'fd00:202::2' };
const NEAR = { name: 'near', port: 8081, virtualIp: '10.0.9.2', ipv6VirtualIp: 'fd00:9::2' };
const FAR = { name: 'far', port: 8082, virtualIp: '10.0.9.3', ipv6VirtualIp: 'fd00:9::3' };

let lab: Lab;
let nodes: [AgentNode, AgentNode, AgentNode];
let cluster: MadeUpCluster;
let near: Placement;
let far: Placement;
let besideNear: Placement;
let besideFar: Placement;
let plain: Placement;
let router: { readonly home: LabProcess; readonly pid: number };

beforeAll(async () => {
  const image = await buildTestImage();
  lab = await Lab.create({
    name: 'data-plane-reach',
    hosts: ['e1', 'e2', 'e3'].map((name) => ({ name, engine: true })),
    clients: ['ec', 'er'],
    images: [image],
  });
  nodes = (await Promise.all(lab.hosts.map((host, index) => AgentNode.start(host, index + 1)))) as typeof nodes;
  const common = { internal: false, attachable: false, addressBlocks: [], containers: [], mtuBytes: 0 };
  const dual = { ...common, networkId: 'dualnetwork', name: 'dual', vni: 4097, subnet: SUBNET, gateway: '10.0.9.1' };
  const old = { ...common, networkId: 'plainnetwork', name: 'plain', vni: 4098, subnet: '10.0.8.0/24' };
  cluster = new MadeUpCluster(
    nodes,
    image.reference,
    [
      { ...dual, ipv6: { subnet: IPV6_SUBNET, gateway: 'fd00:9::1' } },
      { ...old, gateway: '10.0.8.1' },
    ],
    [
      ...[NEAR, FAR].map(({ name, virtualIp }) => ({ name, networkId: 'dualnetwork', virtualIp })),
      { name: 'client', networkId: 'dualnetwork', virtualIp: '10.0.9.4' },
      { name: 'plain', networkId: 'plainnetwork', virtualIp: '10.0.8.2' },
    ],
  );
  cluster.ports = [NEAR, FAR].flatMap(({ name, port }) =>
    (['tcp', 'udp'] as const).map((protocol) => {
      return { protocol, publishedPort: port, targetPort: 7000, serviceId: name };
    }),
  );
  const [e1, e2] = nodes;
  near = cluster.place('near', 1, e1, '10.0.9.11');
  far = cluster.place('far', 1, e2, '10.0.9.12');
  besideNear = cluster.place('client', 1, e1, '10.0.9.21');
  besideFar = cluster.place('client', 2, e2, '10.0.9.22');
  plain = cluster.place('plain', 1, e1, '10.0.8.11');
  router = await startRoutedClient();
  await cluster.start(near, far, besideNear, besideFar, plain);
  await Promise.all([startServer(near), startServer(far)]);
}, 60_000);

afterAll(async () => {
  await lab?.destroy();
});

/** One attempt: what to talk to, over which protocol. */
interface Call {
  readonly protocol: 'tcp' | 'udp';
  readonly address: string;
  readonly port: number;
}

/** A row of the matrix. For each replica: where it calls it, and whom the replica is to see; undefined: not asked. */
interface Row {
  readonly title: string;
  readonly from: () => Promise<readonly string[]>;
  readonly near?: { readonly to: Pair; readonly port: number; readonly seen: Pair };
  readonly far?: { readonly to: Pair; readonly port: number; readonly seen: Pair };
}

async function rowsOfMatrix(): Promise<Row[]> {
  const [e1, e2, e3] = nodes.map((node) => pairOf(node.host)) as [Pair, Pair, Pair];
  const loopback: Pair = ['127.0.0.1', '::1'];
  const vipOf = ({ virtualIp, ipv6VirtualIp }: typeof NEAR): Pair => [virtualIp, ipv6VirtualIp];
  const published = (to: Pair, seenNear: Pair, seenFar = seenNear): Pick<Row, 'near' | 'far'> => ({
    near: { to, port: NEAR.port, seen: seenNear },
    far: { to, port: FAR.port, seen: seenFar },
  });
  const virtual = (seenNear: Pair, seenFar: Pair): Pick<Row, 'near' | 'far'> => ({
    near: { to: vipOf(NEAR), port: 7000, seen: seenNear },
    far: { to: vipOf(FAR), port: 7000, seen: seenFar },
  });
  const [client, routed] = [pairOf(lab.host('ec')), pairOf(ROUTED)];
  const on = (host: LabHost) => async () => host.enterCommand;
  const inside = (placement: Placement) => async () => ['nsenter', '-t', String(await pidOf(placement)), '-n'];
  const [nearAt, farAt, besideNearAt, besideFarAt] = [near, far, besideNear, besideFar].map(overlayPair) as [
    Pair,
    Pair,
    Pair,
    Pair,
  ];
  return [
    { title: 'outside, on link', from: on(lab.host('ec')), ...published(e1, client) },
    {
      title: 'outside, routed',
      from: async () => ['nsenter', '-t', String(router.pid), '-n'],
      ...published(e1, routed),
    },
    { title: 'node, own address', from: on(nodes[0].host), ...published(e1, e1) },
    { title: 'node, loopback', from: on(nodes[0].host), ...published(loopback, e1) },
    { title: "node of far, e1's address", from: on(nodes[1].host), ...published(e1, e2) },
    { title: "third node, e1's address", from: on(nodes[2].host), ...published(e1, e3) },
    { title: 'container on e1, virtual address', from: inside(besideNear), ...virtual(besideNearAt, besideNearAt) },
    { title: 'container on e2, virtual address', from: inside(besideFar), ...virtual(besideFarAt, besideFarAt) },
    {
      title: "container on e1, e1's address",
      from: inside(besideNear),
      ...published(e1, await gatewayPair(besideNear), e1),
    },
    { title: "container on e2, e1's address", from: inside(besideFar), ...published(e1, e2) },
    {
      title: 'the replica itself, virtual address',
      from: inside(near),
      near: { to: vipOf(NEAR), port: 7000, seen: nearAt },
    },
    { title: 'the far replica itself, virtual address', from: inside(far), far: virtual(nearAt, farAt).far as never },
    {
      title: "the replica itself, its node's address",
      from: inside(near),
      near: { to: e1, port: NEAR.port, seen: e1 },
    },
    {
      title: "the far replica itself, its node's address",
      from: inside(far),
      far: { to: e2, port: FAR.port, seen: e2 },
    },
  ];
}

describe('every client', () => {
  it('reaches every replica by TCP and UDP, IPv4 and IPv6, and is seen as itself or as its node', async () => {
    const table: string[][] = [];
    const wanted: string[][] = [];
    await Promise.all(
      (await rowsOfMatrix()).map(async (row, index) => {
        const cells = [row.near, row.far].flatMap((place) =>
          ([0, 1] as const).flatMap((family) =>
            (['tcp', 'udp'] as const).map((protocol) => ({ place, family, protocol })),
          ),
        );
        const calls = cells.flatMap(({ place, family, protocol }): Call[] =>
          place === undefined ? [] : [{ protocol, address: place.to[family], port: place.port }],
        );
        const answers = await callAll(await row.from(), calls);
        let next = 0;
        table[index] = [row.title, ...cells.map(({ place }) => (place === undefined ? '' : (answers[next++] ?? '')))];
        wanted[index] = [row.title, ...cells.map(({ place, family }) => place?.seen[family] ?? '')];
      }),
    );
    process.stdout.write(`${renderMatrix(table)}\n`);
    expect(table).toEqual(wanted);
  }, 45_000);

  it('is refused at once by a virtual address and by a port without a replica', async () => {
    cluster.active.delete(near.task.id);
    await cluster.publish();
    const inside = ['nsenter', '-t', String(await pidOf(besideNear)), '-n'];
    const dead: Call[] = [
      { protocol: 'tcp', address: NEAR.virtualIp, port: 7000 },
      { protocol: 'tcp', address: NEAR.ipv6VirtualIp, port: 7000 },
    ];
    expect(await callAll(inside, dead)).toEqual(['ECONNREFUSED', 'ECONNREFUSED']);
    const e1 = nodes[0].host;
    const ports: Call[] = [e1.address, e1.ipv6Address].map((address) => ({
      protocol: 'tcp',
      address,
      port: NEAR.port,
    }));
    expect(await callAll(lab.host('ec').enterCommand, ports)).toEqual(['ECONNREFUSED', 'ECONNREFUSED']);
    expect(await callAll(e1.enterCommand, [{ protocol: 'tcp', address: '::1', port: NEAR.port }])).toEqual([
      'ECONNREFUSED',
    ]);
    cluster.active.add(near.task.id);
    await cluster.publish();
  });
});

describe('a network with IPv6', () => {
  it('has a port on one IPv6 address open there alone, also for a replica elsewhere', async () => {
    const { ports } = cluster;
    const [e1, e2] = nodes;
    const hostAddress = e1.host.ipv6Address;
    cluster.ports = ports.map((port) => (port.publishedPort === FAR.port ? { ...port, hostAddress } : port));
    await cluster.publish();
    const calls = [hostAddress, e2.host.ipv6Address, e1.host.address].map(
      (address): Call => ({ protocol: 'tcp', address, port: FAR.port }),
    );
    const { enterCommand, ipv6Address } = lab.host('ec');
    expect(await callAll(enterCommand, calls)).toEqual([ipv6Address, 'ECONNREFUSED', 'ECONNREFUSED']);
    const loopback: Call = { protocol: 'tcp', address: '::1', port: FAR.port };
    expect(await callAll(e1.host.enterCommand, [loopback])).toEqual(['ECONNREFUSED']);
    expect(await e2.ask({ do: 'findings' })).toMatchObject([{ code: 'address-absent', publishedPort: FAR.port }, {}]);
    cluster.ports = ports;
    await cluster.publish();
  });

  it('is not needed for a port to be reached on its own node at [::1]', async () => {
    await startServer(plain);
    const { ports } = cluster;
    const port = { publishedPort: 8083, targetPort: 7000, serviceId: 'plain' } as const;
    cluster.ports = [...ports, { protocol: 'tcp', ...port }, { protocol: 'udp', ...port }];
    await cluster.publish();
    const calls = (['tcp', 'udp'] as const).map((protocol): Call => ({ protocol, address: '::1', port: 8083 }));
    const [e1, e2] = nodes;
    expect(await callAll(e1.host.enterCommand, calls)).toEqual([e1.host.address, e1.host.address]);
    expect(await callAll(e2.host.enterCommand, calls)).toEqual([e2.host.address, e2.host.address]);
    cluster.ports = ports;
    await cluster.publish();
    expect(await callAll(e1.host.enterCommand, calls.slice(0, 1))).toEqual(['ECONNREFUSED']);
  });

  it('leaves a port on [::1] to the process of the node that has it there', async () => {
    const [{ host }] = nodes;
    const program = `require('net').createServer((s) => s.end('own')).listen(${NEAR.port}, '::1')`;
    const own = await host.spawn([nodeBinary(), '-e', program]);
    const calls = ['::1', host.ipv6Address].map((address): Call => ({ protocol: 'tcp', address, port: NEAR.port }));
    await eventually(
      async () => {
        await nodes[0].ask({ do: 'resynchronise' });
        expect(await callAll(host.enterCommand, calls)).toEqual(['own', host.ipv6Address]);
      },
      { timeoutMs: 10_000, what: 'the process on [::1]' },
    );
    await own.kill();
    await nodes[0].ask({ do: 'resynchronise' });
  });

  it('tells replicas behind the PROXY protocol who their clients are, by way of any node', async () => {
    const { ports } = cluster;
    const relayed = { publishedPort: FAR.port, targetPort: 7001, serviceId: 'far', proxyProtocol: 'v1' } as const;
    cluster.ports = [{ protocol: 'tcp', ...relayed }];
    await cluster.publish();
    for (const client of [lab.host('ec'), ...lab.hosts]) {
      const calls = lab.hosts.flatMap(pairOf).map((address): Call => ({ protocol: 'tcp', address, port: FAR.port }));
      const headers = await callAll(client.enterCommand, calls);
      const byIpv4 = `PROXY TCP4 ${client.address} ${far.node.host.address}`;
      const wanted = nodes.flatMap(() => [byIpv4, `PROXY TCP6 ${client.ipv6Address} ${GATEWAY_IPV6}`]);
      expect(headers.map((header) => header.replace(/ \d+ \d+\r\n$/, ''))).toEqual(wanted);
    }
    cluster.ports = ports;
    await cluster.publish();
  });

  it('has a port in mode host on one IPv6 address of its node', async () => {
    const [e1] = nodes;
    const hostAddress = e1.host.ipv6Address;
    const ports = [{ name: '', targetPort: 80, publishedPort: 8090, publishMode: 'host', hostAddress } as const];
    const bound = cluster.place('client', 3, e1, '10.0.9.23', {}, ports);
    await cluster.start(bound);
    const answers = answersOf(await lab.host('ec').probe().getMany(`http://[${hostAddress}]:8090/`, 2));
    expect(replicasIn(answers)).toEqual([bound.task.spec.container.hostname]);
    await cluster.stop(bound);
  });

  it.each([
    ['IPv4', NEAR.virtualIp],
    ['IPv6', NEAR.ipv6VirtualIp],
  ])('has echo requests to a virtual address answered by %s', async (_, address) => {
    const inside = ['nsenter', '-t', String(await pidOf(besideFar)), '-n'];
    const ping = await besideFar.node.host.exec([...inside, 'ping', '-c', '1', '-W', '5', address]);
    expect(ping.code, ping.stdout).toBe(0);
  });

  it('has both kinds of addresses for names, and a network without has one', async () => {
    const inDual = await probeOf(besideNear);
    expect((await inDual.lookUp('near', GATEWAY)).addresses).toEqual([NEAR.virtualIp]);
    expect((await inDual.lookUp('near', GATEWAY, { type: 'AAAA' })).addresses).toEqual([NEAR.ipv6VirtualIp]);
    expect((await inDual.lookUp('tasks.far', GATEWAY, { type: 'AAAA' })).addresses).toEqual(['fd00:9::12']);
    const inPlain = await probeOf(plain);
    await expect(inPlain.lookUp('plain', '10.199.0.1', { type: 'AAAA' })).rejects.toThrow(/ENODATA/);
  });

  it('leaves containers of others without IPv6, and gives its own a way out behind their node', async () => {
    const addresses = async (placement: Placement): Promise<string> => {
      const argv = ['nsenter', '-t', String(await pidOf(placement)), '-n', 'ip', '-6', 'address', 'show'];
      return (await placement.node.host.exec(argv)).stdout;
    };
    expect(await addresses(plain)).not.toContain('inet6 fd');
    expect(await addresses(besideNear)).toContain('inet6 fd00:9::21/64');
    const server = await lab.host('ec').spawn([nodeBinary(), '-e', SERVER]);
    const outside: Call[] = [{ protocol: 'tcp', address: lab.host('ec').ipv6Address, port: 7000 }];
    await eventually(
      async () => {
        const seen = await callAll(['nsenter', '-t', String(await pidOf(besideNear)), '-n'], outside);
        expect(seen).toEqual([nodes[0].host.ipv6Address]);
      },
      { timeoutMs: 10_000, what: 'the outside sees the node' },
    );
    await server.kill();
  });

  it('lets nobody in but by published ports, nor at a neighbour behind its service', async () => {
    const [, address] = await gatewayPair(near);
    const client = lab.host('ec');
    await client.exec(['ip', '-6', 'route', 'replace', 'fd7c:51a4:c09e:c7::/64', 'via', nodes[0].host.ipv6Address]);
    const calls: Call[] = [{ protocol: 'tcp', address, port: 7000 }];
    expect(await callAll(client.enterCommand, calls, 700)).toEqual(['nothing']);
    expect(await callAll(['nsenter', '-t', String(await pidOf(besideNear)), '-n'], calls, 700)).toEqual(['nothing']);
  });

  it('is repaired like any other, and leaves nothing behind on a node that leaves', async () => {
    const [e1, , e3] = nodes;
    const ports: Call[] = [{ protocol: 'tcp', address: e1.host.ipv6Address, port: FAR.port }];
    const loopback: Call[] = [{ protocol: 'tcp', address: '::1', port: FAR.port }];
    for (const table of ['skep_mesh', 'skep_gateway']) await e1.host.exec(['nft', 'delete', 'table', 'ip6', table]);
    await e1.host.exec(['ip', 'link', 'del', 'skep-lo0']);
    await e1.ask({ do: 'resynchronise' });
    await eventually(
      async () => {
        expect(await callAll(lab.host('ec').enterCommand, ports)).toEqual([lab.host('ec').ipv6Address]);
        expect(await callAll(e1.host.enterCommand, loopback)).toEqual([e1.host.ipv6Address]);
        expect((await e1.host.exec(['nft', 'list', 'tables'])).stdout).toContain('table ip6 skep_gateway');
      },
      { timeoutMs: 10_000, what: 'all working again' },
    );
    await e3.ask({ do: 'remove-all' });
    expect((await e3.host.exec(['nft', 'list', 'tables'])).stdout).not.toContain('skep');
    expect((await e3.host.exec(['ip', 'link'])).stdout).not.toContain('skep-');
    expect((await e3.host.exec(['ip', '-6', 'rule'])).stdout).not.toMatch(/^9[678]:/m);
    expect((await e3.host.exec(['ip', '-6', 'route', 'show', 'table', 'all'])).stdout).not.toContain('skep');
  });
});

/** A host behind another one, which routes: the nodes know the way back to it only by a route. */
async function startRoutedClient(): Promise<{ readonly home: LabProcess; readonly pid: number }> {
  const er = lab.host('er');
  const home = await er.spawn(['unshare', '--net', 'sleep', 'infinity'], { what: 'routed' });
  const { pid } = home;
  const mustExec = async (...argv: string[]): Promise<void> => {
    const result = await er.exec(argv);
    if (result.code !== 0) throw new Error(`"${argv.join(' ')}" failed: ${result.stderr}`);
  };
  const inside = ['nsenter', '-t', String(pid), '-n', 'sh', '-c'];
  // Its namespace is its own once it is what it was started to become.
  await eventually(async () => mustExec('grep', '-qx', 'sleep', `/proc/${pid}/comm`), {
    timeoutMs: 10_000,
    what: 'a namespace of its own',
  });
  await mustExec('ip', 'link', 'add', 'behind', 'type', 'veth', 'peer', 'name', 'eth0', 'netns', String(pid));
  await mustExec(
    'sh',
    '-c',
    'ip address add 10.202.9.1/24 dev behind && ip address add fd00:202::1/64 dev behind nodad && ' +
      'ip link set behind up && echo 1 > /proc/sys/net/ipv6/conf/all/forwarding',
  );
  await mustExec(
    ...inside,
    `ip address add ${ROUTED.address}/24 dev eth0 && ip address add ${ROUTED.ipv6Address}/64 dev eth0 nodad && ` +
      'ip link set eth0 up && ip route add default via 10.202.9.1 && ip -6 route add default via fd00:202::1',
  );
  for (const { host } of nodes) {
    await host.exec(['ip', 'route', 'add', '10.202.9.0/24', 'via', er.address]);
    await host.exec(['ip', '-6', 'route', 'add', 'fd00:202::/64', 'via', er.ipv6Address]);
  }
  return { home, pid };
}

/** What each call was answered, or how it failed; "nothing" after the time. A datagram may be lost: it is repeated. */
async function callAll(enter: readonly string[], calls: readonly Call[], timeoutMs = 5_000): Promise<string[]> {
  const host = lab.host('ec');
  const argv = [...enter.slice(0), nodeBinary(), '-e', CALLER, JSON.stringify(calls), String(timeoutMs)];
  // Namespaces are entered by the command itself, from wherever it is run.
  const result = await host.exec(argv, { timeoutMs: 40_000 });
  if (result.code !== 0) throw new Error(`calls failed: ${result.stderr}`);
  return JSON.parse(result.stdout) as string[];
}
