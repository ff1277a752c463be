import { buildTestImage, eventually, Lab, nodeBinary } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ANSWER_PRINTER } from './answer-printer.ts';
import { CALL_FROM_PORTS } from './call-from-ports.ts';
import {
  AgentNode,
  answersOf,
  containerOf,
  countBy,
  MadeUpCluster,
  type Placement,
  probeOf,
  replicasIn,
} from './data-plane-lab.ts';
import { expectNoneLost } from '../losses.ts';

// What a service may ask for beyond "spread evenly and open everywhere".

const VIP = '10.0.9.2';
const GATEWAY = '10.199.0.1';
const NETWORK = 'defaultnetwork';
const STACK = { naming: { stack: 'blue', ports: [{ name: 'http', protocol: 'tcp', targetPort: 80 }] } } as const;
const WEB = { name: 'blue_web', networkId: NETWORK, virtualIp: VIP, ...STACK };
const OTHERS = [
  { name: 'blue_client', networkId: NETWORK, virtualIp: '10.0.9.3', naming: { stack: 'blue', ports: [] } },
  { name: 'robin', networkId: NETWORK, virtualIp: '' },
] as const;
const PORT = { protocol: 'tcp', publishedPort: 8080, targetPort: 80, serviceId: 'blue_web' } as const;

let lab: Lab;
let nodes: [AgentNode, AgentNode];
let cluster: MadeUpCluster;
let web: [Placement, Placement, Placement];
let client: Placement;

beforeAll(async () => {
  const image = await buildTestImage();
  lab = await Lab.create({
    name: 'data-plane-options',
    hosts: ['o1', 'o2'].map((name) => ({ name, engine: true })),
    clients: ['oc'],
    images: [image],
  });
  nodes = (await Promise.all(lab.hosts.map((host, index) => AgentNode.start(host, index + 1)))) as typeof nodes;
  const [o1, o2] = nodes;
  const network = {
    ...{ networkId: NETWORK, name: 'default', vni: 4097, subnet: '10.0.9.0/24', gateway: '10.0.9.1' },
    ...{ internal: false, attachable: false, addressBlocks: [], containers: [], mtuBytes: 0 },
  };
  cluster = new MadeUpCluster(nodes, image.reference, [network], [WEB, ...OTHERS]);
  cluster.ports = [PORT];
  web = [
    cluster.place('blue_web', 1, o1, '10.0.9.11'),
    cluster.place('blue_web', 2, o2, '10.0.9.12'),
    cluster.place('blue_web', 3, o2, '10.0.9.13'),
  ];
  const dns = { nameservers: [lab.host('oc').address], search: ['corp.example'], options: [] };
  client = cluster.place('blue_client', 1, o1, '10.0.9.20', { dns });
  await cluster.start(...web, client, cluster.place('robin', 1, o2, '10.0.9.31'));
});

afterAll(async () => {
  await lab?.destroy();
});

describe('connections', () => {
  it('stay with one replica for each client, on every way in, and only the clients of one that goes move', async () => {
    const balancing = { sessionAffinity: 'client-address', weights: [] } as const;
    cluster.services = [{ ...WEB, balancing }, ...OTHERS];
    cluster.ports = [{ ...PORT, balancing }];
    await cluster.publish();
    const outside = lab.host('oc').probe();
    const seen = new Set<string>();
    for (const { host } of nodes) {
      for (const name of replicasIn(answersOf(await outside.getMany(`http://${host.address}:8080/`, 12))))
        seen.add(name);
    }
    expect([...seen]).toHaveLength(1);
    expect(replicasIn(answersOf(await (await probeOf(client)).getMany(`http://${VIP}/`, 12)))).toHaveLength(1);
    const other = web.find(({ task }) => !seen.has(task.spec.container.hostname));
    cluster.active.delete(other?.task.id ?? '');
    await cluster.publish();
    const after = answersOf(await outside.getMany(`http://${nodes[0].host.address}:8080/`, 12));
    expect(replicasIn(after)).toEqual([...seen]);
    cluster.active.add(other?.task.id ?? '');
  });

  it('follow weights, by virtual address and by published port', async () => {
    const balancing = { sessionAffinity: 'none', weights: [8, 1, 1] } as const;
    cluster.services = [{ ...WEB, balancing }, ...OTHERS];
    cluster.ports = [{ ...PORT, balancing }];
    await cluster.publish();
    const inside = answersOf(await (await probeOf(client)).getMany(`http://${VIP}/`, 200));
    const outside = answersOf(await lab.host('oc').probe().getMany(`http://${nodes[1].host.address}:8080/`, 200));
    for (const answers of [inside, outside]) {
      const share = (countBy(answers, 'hostname')['blue_web-1'] ?? 0) / answers.length;
      // 0.8 give or take five standard deviations of 200 throws.
      expect(Math.abs(share - 0.8)).toBeLessThan(0.15);
    }
    cluster.services = [WEB, ...OTHERS];
    cluster.ports = [PORT];
    await cluster.publish();
  });

  it.each([
    { when: 'before its node has heard that it leaves', slot: 4, isRestarted: false },
    { when: 'by an agent that has just been restarted', slot: 5, isRestarted: true },
  ])('go to others when a replica is stopped $when', async ({ slot, isRestarted }) => {
    const [o1] = nodes;
    const late = cluster.place('blue_web', slot, o1, `10.0.9.1${slot}`);
    await cluster.start(late);
    const outside = await lab.host('oc').probe().startLoad(`http://${o1.host.address}:8080/`);
    const inside = await (await probeOf(client)).startLoad(`http://${VIP}/`);
    if (isRestarted) {
      await o1.process.kill();
      await o1.restart();
    }
    await o1.ask({ do: 'signal', taskId: late.task.id });
    const failures = [...(await outside.stop()).failures, ...(await inside.stop()).failures];
    await cluster.stop(late);
    expectNoneLost('requests', failures);
  });

  it('are refused at once without a replica, by TCP and UDP, while those that one has begun go on', async () => {
    cluster.ports = [PORT, { ...PORT, protocol: 'udp' }];
    await cluster.publish();
    const inside = await probeOf(client);
    const outside = lab.host('oc').probe();
    const port = `http://${nodes[1].host.address}:8080`;
    // They last until the test ends their sleep.
    const [slow, patient] = ['cgi-bin/slow?300000', { timeoutMs: 300_000 }];
    const begun = [inside.get(`http://${VIP}/${slow}`, patient), outside.get(`${port}/${slow}`, patient)];
    // Both have been taken up when the replicas say that they serve somebody.
    await eventually(async () => expect(await runningSlowly()).toBe(2), {
      timeoutMs: 60_000,
      what: 'two slow requests',
    });
    for (const { task } of web) cluster.active.delete(task.id);
    await cluster.publish();
    const refused = [...(await inside.getMany(`http://${VIP}/`, 1)), ...(await outside.getMany(`${port}/`, 1))];
    for (const outcome of refused) expect(outcome).toMatchObject({ error: 'ECONNREFUSED' });
    const datagram = [nodeBinary(), '-e', ASK_BY_UDP, nodes[1].host.address, '8080'];
    expect((await lab.host('oc').exec(datagram)).stdout.trim()).toBe('ECONNREFUSED');
    for (const placement of web) await placement.node.host.engine.exec(containerOf(placement), ['killall', 'usleep']);
    for (const answer of await Promise.all(begun)) expect(answer.status).toBe(200);
    for (const { task } of web) cluster.active.add(task.id);
    cluster.ports = [PORT];
    await cluster.publish();
  });
});

async function runningSlowly(): Promise<number> {
  let count = 0;
  for (const placement of web) {
    const { output } = await placement.node.host.engine.exec(containerOf(placement), ['pidof', 'usleep']);
    count += output.trim() === '' ? 0 : output.trim().split(' ').length;
  }
  return count;
}

describe('a published port', () => {
  it("keeps a container's address towards a local replica, and lets a replica be its own client", async () => {
    const [here] = web;
    for (const { task } of web) if (task !== here.task) cluster.active.delete(task.id);
    await cluster.publish();
    const port = `http://${nodes[0].host.address}:8080/`;
    const { NetworkSettings } = await nodes[0].host.engine.json<{
      NetworkSettings: { Networks: Record<string, { IPAddress: string }> };
    }>('GET', `/containers/${containerOf(client)}/json`);
    const seen = answersOf(await (await probeOf(client)).getMany(port, 3));
    expect(countBy(seen, 'client')).toEqual({ [NetworkSettings.Networks['skep_gw']?.IPAddress ?? '']: 3 });
    answersOf(await (await probeOf(here)).getMany(port, 3));
    for (const { task } of web) cluster.active.add(task.id);
    await cluster.publish();
  });

  it('has a client repeat itself once at most whose port all replicas remember from another node', async () => {
    const repeatsAt = async ({ host }: AgentNode, ports: readonly string[]): Promise<number[]> => {
      const { stdout } = await lab
        .host('oc')
        .exec([nodeBinary(), '-e', CALL_FROM_PORTS, host.address, '8080', ...ports]);
      return JSON.parse(stdout) as number[];
    };
    // A replica objects to more than every second one, by sequence numbers and time stamps that are random.
    const ports = Array.from({ length: 40 }, (_, index) => String(20_000 + index));
    const toEveryReplica = ports.flatMap((port) => web.map(() => port));
    await repeatsAt(nodes[1], toEveryReplica);
    // As it is some seconds later.
    for (const { host } of nodes) await host.exec(['conntrack', '-F']);
    expect(Math.max(...(await repeatsAt(nodes[0], ports)))).toBe(1);
  });

  it('on one address is open there only, and where no node has the address nowhere', async () => {
    const [o1, o2] = nodes;
    const outside = lab.host('oc').probe();
    cluster.ports = [{ ...PORT, hostAddress: o1.host.address }];
    await cluster.publish();
    answersOf(await outside.getMany(`http://${o1.host.address}:8080/`, 3));
    const [elsewhere] = await outside.getMany(`http://${o2.host.address}:8080/`, 1);
    expect(elsewhere).toMatchObject({ error: 'ECONNREFUSED' });
    const [loopback] = await o1.host.probe().getMany('http://127.0.0.1:8080/', 1);
    expect(loopback).toMatchObject({ error: 'ECONNREFUSED' });
    expect(await o2.ask({ do: 'findings' })).toMatchObject([{ code: 'address-absent', publishedPort: 8080 }]);
    expect(await o1.ask({ do: 'findings' })).toEqual([]);
  });

  it('on the loopback address serves the node itself and nobody else', async () => {
    cluster.ports = [{ ...PORT, hostAddress: '127.0.0.1' }];
    await cluster.publish();
    answersOf(await nodes[1].host.probe().getMany('http://127.0.0.1:8080/', 3));
    const [outcome] = await lab.host('oc').probe().getMany(`http://${nodes[1].host.address}:8080/`, 1);
    expect(outcome).toMatchObject({ error: 'ECONNREFUSED' });
  });

  it('on one device is open on its addresses, for containers of the node too', async () => {
    const [o1, o2] = nodes;
    const links = JSON.parse((await o1.host.exec(['ip', '-j', '-4', 'address'])).stdout) as {
      ifname: string;
      addr_info: { local: string }[];
    }[];
    const device = links.find((link) => link.addr_info.some(({ local }) => local === o1.host.address))?.ifname ?? '';
    cluster.ports = [{ ...PORT, hostInterface: device }];
    await cluster.publish();
    for (const { host } of nodes) answersOf(await lab.host('oc').probe().getMany(`http://${host.address}:8080/`, 3));
    answersOf(await (await probeOf(client)).getMany(`http://${o1.host.address}:8080/`, 3));
    const [loopback] = await o1.host.probe().getMany('http://127.0.0.1:8080/', 1);
    expect(loopback).toMatchObject({ error: 'ECONNREFUSED' });
    cluster.ports = [{ ...PORT, hostInterface: 'none0' }];
    await cluster.publish();
    const [outcome] = await lab.host('oc').probe().getMany(`http://${o2.host.address}:8080/`, 1);
    expect(outcome).toMatchObject({ error: 'ECONNREFUSED' });
    expect(await o2.ask({ do: 'findings' })).toMatchObject([{ code: 'interface-absent' }]);
  });

  it('held by a process of the node is left to it, and the process is named', async () => {
    const [, o2] = nodes;
    const listener = await o2.host.spawn([nodeBinary(), '-e', 'require("net").createServer().listen(8081)']);
    await eventually(async () => (await o2.host.exec(['ss', '-Hltn', 'sport = :8081'])).stdout.includes('8081'), {
      timeoutMs: 5_000,
      what: 'the process listening',
    });
    cluster.ports = [{ ...PORT, publishedPort: 8081 }];
    await cluster.publish();
    const [finding] = (await o2.ask({ do: 'findings' })) as { code: string; message: string }[];
    expect(finding?.code).toBe('port-held');
    expect(finding?.message).toMatch(
      /^Port 8081\/tcp is in use by \S+ \(process \d+\), so it is not published on this node\.$/,
    );
    await listener.kill();
  });

  it('in mode host is bound on one address of its node with the real client, or refused with the reason', async () => {
    const [o1, o2] = nodes;
    const at = (hostAddress: string) => {
      return [{ name: '', targetPort: 80, publishedPort: 8090, publishMode: 'host', hostAddress } as const];
    };
    const bound = cluster.place('robin', 7, o1, '10.0.9.70', {}, at(o1.host.address));
    await cluster.start(bound);
    const answers = answersOf(await lab.host('oc').probe().getMany(`http://${o1.host.address}:8090/`, 2));
    expect(countBy(answers, 'client')).toEqual({ [lab.host('oc').address]: 2 });
    const [loopback] = await o1.host.probe().getMany('http://127.0.0.1:8090/', 1);
    expect(loopback).toMatchObject({ error: 'ECONNREFUSED' });
    const taken = cluster.place('robin', 8, o1, '10.0.9.71', {}, at(o1.host.address));
    await expect(cluster.start(taken)).rejects.toThrow(
      /^Error: Port 8090\/tcp on .* is in use by docker-proxy \(process/,
    );
    const absent = cluster.place('robin', 9, o2, '10.0.9.72', {}, at(o1.host.address));
    await expect(cluster.start(absent)).rejects.toThrow(/Cannot bind port 8090\/tcp: no interface of this node has/);
    for (const placement of [bound, taken, absent]) await cluster.stop(placement);
  });

  it('with the PROXY protocol tells the replica who the client is, by way of either node', async () => {
    const [, second, third] = web;
    for (const { task } of [web[0], third]) cluster.active.delete(task.id);
    const { State } = await second.node.host.engine.inspect(containerOf(second));
    const argv = ['nsenter', '-t', String(State.Pid), '-n', nodeBinary(), '-e', SAY_WHAT_WAS_HEARD, '90'];
    const listener = await second.node.host.spawn(argv, { what: 'behind the relay' });
    cluster.ports = [{ ...PORT, targetPort: 90, proxyProtocol: 'v1' }];
    await cluster.publish();
    const outside = lab.host('oc');
    for (const { host } of nodes) {
      const { received, localPort } = await eventually(
        async () => {
          const answer = await outside.probe().exchangeTcp(host.address, 8080, { send: 'hello' });
          if (answer.received === '') throw new Error('nothing came back');
          return answer;
        },
        { timeoutMs: 10_000, what: `an answer by way of ${host.name}` },
      );
      expect(received).toBe(`PROXY TCP4 ${outside.address} ${second.node.host.address} ${localPort} 8080\r\nhello`);
    }
    await listener.kill();
    for (const { task } of [web[0], third]) cluster.active.add(task.id);
    cluster.ports = [PORT];
    await cluster.publish();
  });
});

describe('names', () => {
  const inContainer = async (argv: readonly string[]) => {
    return await client.node.host.engine.exec(containerOf(client), argv);
  };

  it('of tasks, stacks, hosts and replicas without a virtual address lead where they should', async () => {
    const probe = await probeOf(client);
    for (const [name, want] of [
      ['web', [VIP]],
      ['web.blue', [VIP]],
      ['blue_web.2', ['10.0.9.12']],
      ['blue_web-3', ['10.0.9.13']],
      ['robin', ['10.0.9.31']],
      ['tasks.web', ['10.0.9.11', '10.0.9.12', '10.0.9.13']],
    ] as const) {
      expect([...(await probe.lookUp(name, GATEWAY)).addresses].sort(), name).toEqual(want);
    }
    const reverse = await inContainer(['nslookup', '10.0.9.12', GATEWAY]);
    expect(reverse.output).toContain('name = blue_web.2.default');
    const located = await inContainer(['nslookup', '-type=srv', '_http._tcp.web', GATEWAY]);
    expect(located.output).toMatch(/_http\._tcp\.web\s+service = 0 0 80 blue_web\.default/);
  });

  it('are found by the C libraries as they are set up: single words here first, then in search domains', async () => {
    const upstream = await lab.host('oc').spawn([nodeBinary(), '-e', ANSWER_PRINTER], { what: 'upstream' });
    const { State } = await client.node.host.engine.inspect(containerOf(client));
    // The node's own programs with the container's network and resolv.conf: glibc, and busybox in the container.
    const file = `${client.node.host.directory}/worker/resolv/${client.task.id}.conf`;
    const resolvConf = `mount --bind ${file} /etc/resolv.conf`;
    const getent = async (name: string): Promise<string> => {
      const script = `${resolvConf} && getent ahostsv4 ${name}`;
      const argv = ['nsenter', '-t', String(State.Pid), '-n', 'unshare', '-m', 'sh', '-c', script];
      return (await client.node.host.exec(argv)).stdout.split(' ')[0] ?? '';
    };
    await eventually(async () => expect(await getent('printer')).toBe('192.0.2.80'), {
      timeoutMs: 4_000,
      what: 'an answer from the search domain',
    });
    expect(await getent('web')).toBe(VIP);
    expect(await getent('tasks.robin')).toBe('10.0.9.31');
    expect(await getent('printer.floor2')).toBe('192.0.2.80');
    for (const name of ['web', 'tasks.robin', 'printer', 'printer.floor2']) {
      const { output } = await inContainer(['nslookup', '-type=a', name]);
      expect(output, name).toMatch(/Address: (10\.0\.9\.2|10\.0\.9\.31|192\.0\.2\.80)\s/);
    }
    const fetched = await inContainer(['wget', '-q', '-O', '-', 'http://web/']);
    expect(JSON.parse(fetched.output)).toMatchObject({ client: '10.0.9.20' });
    await upstream.kill();
  });

  it('are answered again by an agent that was restarted, to lookups that began while it was away', async () => {
    const [o1] = nodes;
    await o1.process.kill();
    const looking = inContainer(['wget', '-q', '-O', '-', 'http://web/']);
    await o1.restart();
    expect(JSON.parse((await looking).output)).toMatchObject({ client: '10.0.9.20' });
  });
});

const ASK_BY_UDP = `
  const [address, port] = process.argv.slice(1);
  const s = require('dgram').createSocket('udp4');
  const t = setTimeout(() => { console.log('silence'); s.close(); }, 3000);
  s.on('error', (e) => { console.log(e.code); s.close(); clearTimeout(t); });
  s.connect(Number(port), address, () => s.send('hello'));
`;

/** Answers each connection with all that it has said so far. */
const SAY_WHAT_WAS_HEARD = `
  require('net').createServer((c) => {
    let heard = '';
    c.on('error', () => {});
    c.on('data', (chunk) => { heard += chunk; if (heard.endsWith('hello')) c.end(heard); });
  }).listen(Number(process.argv[1]));
`;
