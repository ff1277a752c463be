import { readFileSync } from 'node:fs';
import { aNodeNetwork, buildTestImage, eventually, Lab, type LabProcess, nodeBinary } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ANSWER_ANY_NAME } from './answer-printer.ts';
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

const VIP = '10.0.9.2';
const GATEWAY = '10.199.0.1';
const VAULT_GATEWAY = '10.0.8.1';
const EVERY_REPLICA = ['web-1', 'web-2', 'web-3'];

let lab: Lab;
let nodes: [AgentNode, AgentNode, AgentNode];
let cluster: MadeUpCluster;
let web: [Placement, Placement, Placement];
let client: Placement;
let keeper: Placement;

beforeAll(async () => {
  const image = await buildTestImage();
  lab = await Lab.create({
    name: 'data-plane',
    hosts: ['e1', 'e2', 'e3'].map((name) => ({ name, engine: true })),
    clients: ['ec'],
    images: [image],
  });
  const started = await Promise.all(lab.hosts.map((host, index) => AgentNode.start(host, index + 1)));
  nodes = started as typeof nodes;
  const [e1, e2] = nodes;
  const networks = [
    {
      ...aNodeNetwork(),
      networkId: 'defaultnetwork',
      name: 'default',
      vni: 4097,
      subnet: '10.0.9.0/24',
      gateway: '10.0.9.1',
      internal: false,
    },
    {
      ...aNodeNetwork(),
      networkId: 'vaultnetwork',
      name: 'vault',
      vni: 4098,
      subnet: '10.0.8.0/24',
      gateway: VAULT_GATEWAY,
      internal: true,
    },
  ];
  cluster = new MadeUpCluster(nodes, image.reference, networks, [
    { name: 'web', networkId: 'defaultnetwork', virtualIp: VIP },
    { name: 'client', networkId: 'defaultnetwork', virtualIp: '10.0.9.3' },
    { name: 'keeper', networkId: 'vaultnetwork', virtualIp: '10.0.8.2' },
  ]);
  cluster.ports = [
    { protocol: 'tcp', publishedPort: 8080, targetPort: 80, serviceId: 'web' },
    { protocol: 'udp', publishedPort: 8080, targetPort: 80, serviceId: 'web' },
  ];
  web = [
    cluster.place('web', 1, e1, '10.0.9.11'),
    cluster.place('web', 2, e2, '10.0.9.12'),
    cluster.place('web', 3, e2, '10.0.9.13'),
  ];
  // Without search domains, also where this machine has some: nobody answers there at first.
  const dns = { nameservers: [lab.host('ec').address], search: ['.'], options: [] };
  client = cluster.place('client', 1, e1, '10.0.9.20', { dns });
  keeper = cluster.place('keeper', 1, e1, '10.0.8.20');
  await cluster.start(...web, client, keeper);
});

afterAll(async () => {
  await lab?.destroy();
});

describe('a virtual address', () => {
  it("spreads a container's connections over replicas on two nodes, which see its own address", async () => {
    const answers = answersOf(await (await probeOf(client)).getMany(`http://${VIP}/`, 90));
    expect(countBy(answers, 'client')).toEqual({ '10.0.9.20': 90 });
    expect(replicasIn(answers)).toEqual(EVERY_REPLICA);
    for (const count of Object.values(countBy(answers, 'hostname'))) expect(count).toBeGreaterThan(10);
  });

  it('leads a replica to itself as well', async () => {
    const answers = answersOf(await (await probeOf(web[0])).getMany(`http://${VIP}/`, 30));
    expect(countBy(answers, 'client')).toEqual({ '10.0.9.11': 30 });
    expect(replicasIn(answers)).toEqual(EVERY_REPLICA);
  });

  it('follows a replica that leaves and comes back without a lost request', async () => {
    const probe = await probeOf(client);
    const load = await probe.startLoad(`http://${VIP}/`);
    cluster.active.delete(web[1].task.id);
    await cluster.publish();
    const without = answersOf(await probe.getMany(`http://${VIP}/`, 40));
    cluster.active.add(web[1].task.id);
    await cluster.publish();
    const withIt = answersOf(await probe.getMany(`http://${VIP}/`, 60));
    expect(replicasIn(without)).toEqual(['web-1', 'web-3']);
    expect(replicasIn(withIt)).toEqual(EVERY_REPLICA);
    expectNoneLost('requests', (await load.stop()).failures);
  });

  it('refuses connections at once while it has no replica', async () => {
    const probe = await probeOf(client);
    for (const { task } of web) cluster.active.delete(task.id);
    await cluster.publish();
    const [outcome] = await probe.getMany(`http://${VIP}/`, 1);
    expect(outcome).toMatchObject({ error: 'ECONNREFUSED' });
    expect(outcome?.ms).toBeLessThan(500);
    for (const { task } of web) cluster.active.add(task.id);
    await cluster.publish();
  });
});

describe('a published port', () => {
  it('answers on every node, with or without a replica, and the replicas see the real client', async () => {
    const probe = lab.host('ec').probe();
    for (const node of nodes) {
      const answers = answersOf(await probe.getMany(`http://${node.host.address}:8080/`, 30));
      expect(countBy(answers, 'client')).toEqual({ [lab.host('ec').address]: 30 });
      expect(countBy(answers, 'hostname')).toEqual({ 'web-1': 10, 'web-2': 10, 'web-3': 10 });
    }
  });

  it('follows its replicas without touching the rules that established connections pass', async () => {
    // Handles are new whenever the kernel's rules are.
    const rulesOf = async ({ host }: AgentNode) => {
      const { stdout } = await host.exec(['nft', '-a', 'list', 'table', 'ip', 'skep_mesh']);
      return [/^table .*/, /chain raw_pre [^]*?\n\t}/].map((part) => part.exec(stdout)[0]);
    };
    const before = await Promise.all(nodes.map(rulesOf));
    for (const change of ['delete', 'add']) {
      cluster.active[change](web[0].task.id);
      await cluster.publish();
      const answers = answersOf(await lab.host('ec').probe().getMany(`http://${nodes[0].host.address}:8080/`, 6));
      expect(replicasIn(answers).includes('web-1')).toBe(change === 'add');
    }
    expect(await Promise.all(nodes.map(rulesOf))).toEqual(before);
  });

  it('answers on the loopback address and the own address of every node', async () => {
    for (const { host } of nodes) {
      for (const address of ['127.0.0.1', host.address]) {
        const answers = answersOf(await host.probe().getMany(`http://${address}:8080/`, 9));
        expect(replicasIn(answers)).toEqual(EVERY_REPLICA);
      }
    }
  });

  it('answers a container through every node, a replica of the same service too', async () => {
    for (const placement of [client, ...web]) {
      const probe = await probeOf(placement);
      for (const { host } of nodes) {
        expect(replicasIn(answersOf(await probe.getMany(`http://${host.address}:8080/`, 9)))).toEqual(EVERY_REPLICA);
      }
    }
  });

  it('carries large answers over another node whole', async () => {
    const bytes = 8 * 1024 * 1024;
    for (const placement of web) {
      const command = ['dd', 'if=/dev/zero', 'of=/www/large', `bs=${bytes}`, 'count=1'];
      await placement.node.host.engine.exec(containerOf(placement), command);
    }
    for (const node of nodes) {
      const argv = [
        'curl',
        '-s',
        '-o',
        '/dev/null',
        '-w',
        '%{size_download}',
        `http://${node.host.address}:8080/large`,
      ];
      expect((await lab.host('ec').exec(argv)).stdout).toBe(String(bytes));
    }
  });

  it('is rid of a connection soon after its end, so that nobody takes the next from the same port for it', async () => {
    const [e1] = nodes;
    const tracked = async (): Promise<string[]> => {
      const { stdout } = await e1.host.exec(['cat', '/proc/net/nf_conntrack']);
      return stdout
        .split('\n')
        .filter((line) => / dst=(\S+) sport=\d+ dport=8080 /.exec(line)?.[1] === e1.host.address);
    };
    answersOf(await lab.host('ec').probe().getMany(`http://${e1.host.address}:8080/`, 9));
    expect(await tracked()).not.toEqual([]);
    // The kernel's own time is two minutes.
    await eventually(async () => expect(await tracked()).toEqual([]), {
      timeoutMs: 20_000,
      what: 'ended connections forgotten',
    });
  });

  it('carries datagrams with the real client too, and takes them off a replica that leaves', async () => {
    for (const placement of web) await startEcho(placement, 80);
    const asker = lab.host('ec');
    // A datagram may be lost, and a responder may still be starting: only answers count.
    const ask = (): Promise<string> =>
      eventually(
        async () => {
          const result = await asker.exec([nodeBinary(), '-e', ASK_FROM_ONE_PORT, nodes[2].host.address, '8080']);
          const answer = result.stdout.trim();
          if (answer === '') throw new Error('no answer');
          return answer;
        },
        { timeoutMs: 20_000, what: 'an answer to a datagram' },
      );
    const [replica, seenFrom] = (await ask()).split(' ');
    expect(seenFrom).toBe(asker.address);
    const placement = web.find(({ task }) => task.spec.container.hostname === replica);
    cluster.active.delete(placement?.task.id ?? '');
    await cluster.publish();
    expect((await ask()).split(' ')[0]).not.toBe(replica);
    cluster.active.add(placement?.task.id ?? '');
    await cluster.publish();
  });

  it('is left to a process of the node that already listens there, but for what other nodes send', async () => {
    const [other, node] = nodes;
    const listener = await startAnswering(node, 8081);
    const ports = cluster.ports;
    cluster.ports = [...ports, { protocol: 'tcp', publishedPort: 8081, targetPort: 80, serviceId: 'web' }];
    await cluster.publish();
    expect(await node.ask({ do: 'conflicts' })).toMatchObject([{ publishedPort: 8081, address: '0.0.0.0' }]);
    const outside = lab.host('ec').probe();
    expect(replicasIn(answersOf(await outside.getMany(`http://${other.host.address}:8081/`, 9)))).toEqual(
      EVERY_REPLICA,
    );
    for (const probe of [outside, node.host.probe()]) {
      expect(await probe.getMany(`http://${node.host.address}:8081/`, 1)).toMatchObject([{ body: 'mine' }]);
    }
    await listener.kill();
    cluster.ports = ports;
    await cluster.publish();
  });

  it('takes new connections from a process that listens there, leaves it the old ones, and gives it back', async () => {
    const [, node] = nodes;
    const listener = await startAnswering(node, 8082);
    const ports = cluster.ports;
    const publish = (takesOver: boolean) => {
      cluster.ports = [...ports, { protocol: 'tcp', publishedPort: 8082, targetPort: 80, serviceId: 'web', takesOver }];
      return cluster.publish();
    };
    const outside = lab.host('ec');
    const url = `http://${node.host.address}:8082/`;
    await publish(false);
    // Connects now, and sends its request on SIGUSR2.
    const script = `const socket = require("net").connect(8082, "${node.host.address}", () => console.log("connected"));
      process.on("SIGUSR2", () => socket.write("GET / HTTP/1.0\\r\\n\\r\\n"));
      socket.pipe(process.stdout);`;
    const early = await outside.spawn([nodeBinary(), '-e', script]);
    const output = () => readFileSync(early.logFile, 'utf8');
    await eventually(() => output().includes('connected'), { timeoutMs: 20_000, what: 'the early connection' });

    await publish(true);
    expect(replicasIn(answersOf(await outside.probe().getMany(url, 9)))).toEqual(EVERY_REPLICA);
    expect(await node.ask({ do: 'findings' })).toEqual([]);
    process.kill(early.pid, 'SIGUSR2');
    await early.exited;
    expect(output()).toContain('mine');

    await publish(false);
    expect(await outside.probe().getMany(url, 1)).toMatchObject([{ body: 'mine' }]);
    expect(await node.ask({ do: 'findings' })).toMatchObject([{ code: 'port-held', publishedPort: 8082 }]);
    await listener.kill();
    cluster.ports = ports;
    await cluster.publish();
  });

  it('stays open when a process of the node begins to listen there, also after a restart of the agent', async () => {
    const [, , node] = nodes;
    const listener = await startAnswering(node, 8080);
    for (const restarts of [false, true]) {
      if (restarts) {
        await node.process.kill();
        await node.restart();
      }
      await cluster.publish();
      expect(await node.ask({ do: 'findings' })).toMatchObject([{ code: 'late-listener', publishedPort: 8080 }]);
      answersOf(await lab.host('ec').probe().getMany(`http://${node.host.address}:8080/`, 3));
    }
    await listener.kill();
    await cluster.publish();
  });
});

describe('names', () => {
  it('resolve a service to its virtual address, and its tasks to their own', async () => {
    const probe = await probeOf(client);
    expect((await probe.lookUp('web', GATEWAY)).addresses).toEqual([VIP]);
    expect((await probe.lookUp('WEB.default', GATEWAY)).addresses).toEqual([VIP]);
    const tasks = (await probe.lookUp('tasks.web', GATEWAY)).addresses;
    expect([...tasks].sort()).toEqual(['10.0.9.11', '10.0.9.12', '10.0.9.13']);
  });

  it('have no IPv6 address, which is not the same as not existing', async () => {
    const probe = await probeOf(client);
    await expect(probe.lookUp('web', GATEWAY, { type: 'AAAA' })).rejects.toThrow(/ENODATA/);
  });

  it("do not exist when no service of the asker's networks has them", async () => {
    const probe = await probeOf(client);
    await expect(probe.lookUp('nobody', GATEWAY)).rejects.toThrow(/ENOTFOUND/);
    await expect(probe.lookUp('keeper', GATEWAY)).rejects.toThrow(/ENOTFOUND/);
  });

  it("of the outside come from the container's own servers", async () => {
    const upstream = await lab.host('ec').spawn([nodeBinary(), '-e', ANSWER_ANY_NAME], { what: 'upstream' });
    const probe = await probeOf(client);
    const answer = await eventually(() => probe.lookUp('www.example.com', GATEWAY), {
      timeoutMs: 5_000,
      what: 'an answer from the own server',
    });
    expect(answer.addresses).toEqual(['192.0.2.80']);
    await upstream.kill();
  });

  it('work for a program in the container without further settings', async () => {
    const { node } = client;
    const result = await node.host.engine.exec(containerOf(client), ['wget', '-q', '-O', '-', 'http://web/']);
    expect(JSON.parse(result.output)).toMatchObject({ client: '10.0.9.20' });
  });
});

describe('a container', () => {
  it('reaches a service with the first thing it does', async () => {
    const script = 'wget -q -O /tmp/first http://web/; echo $? > /tmp/code; exec sleep 60';
    for (let slot = 2; slot < 7; slot += 1) {
      const eager = cluster.place('client', slot, nodes[0], `10.0.9.${100 + slot}`, { command: ['sh', '-c', script] });
      await cluster.start(eager);
      const code = await eventually(() => readIn(eager, '/tmp/code'), { timeoutMs: 5_000, what: 'the first request' });
      expect(code.trim()).toBe('0');
      expect(JSON.parse(await readIn(eager, '/tmp/first'))).toMatchObject({ client: eager.address });
      await cluster.stop(eager);
    }
  });

  it('of internal networks only has names and services there, and no way out', async () => {
    const probe = await probeOf(keeper);
    expect((await probe.lookUp('keeper', VAULT_GATEWAY)).addresses).toEqual(['10.0.8.2']);
    await expect(probe.lookUp('www.example.com', VAULT_GATEWAY)).rejects.toThrow(/ENOTFOUND/);
    answersOf(await probe.getMany('http://10.0.8.2/', 3));
    await expect(probe.get(`http://${lab.host('ec').address}/`, { timeoutMs: 1_000 })).rejects.toThrow();
    await expect(probe.get(`http://${VAULT_GATEWAY}:8080/`, { timeoutMs: 1_000 })).rejects.toThrow();
  });

  it('of internal networks with a published port answers there, and has no way out either', async () => {
    const [e1, e2] = nodes;
    const port = { targetPort: 80, publishedPort: 8083 };
    const open = cluster.place('keeper', 2, e1, '10.0.8.21', {}, [{ name: '', ...port }]);
    const { ports } = cluster;
    cluster.active.delete(keeper.task.id);
    cluster.ports = [...ports, { protocol: 'tcp', serviceId: 'keeper', ...port }];
    await cluster.start(open);
    const outside = lab.host('ec');
    for (const { host } of [e1, e2]) {
      const answers = answersOf(await outside.probe().getMany(`http://${host.address}:8083/`, 3));
      expect(countBy(answers, 'client')).toEqual({ [outside.address]: 3 });
    }
    const probe = await probeOf(open);
    // Somebody would answer at each of them: another machine, this node, and the node on the bridge itself.
    for (const address of [e2.host.address, e1.host.address, GATEWAY]) {
      const [outcome] = await probe.getMany(`http://${address}:8080/`, 1);
      expect(outcome, address).toMatchObject({ error: 'ENETUNREACH' });
    }
    await expect(probe.lookUp('www.example.com', VAULT_GATEWAY)).rejects.toThrow(/ENOTFOUND/);
    await cluster.stop(open);
    cluster.active.add(keeper.task.id);
    cluster.ports = ports;
    await cluster.publish();
  });

  it('cannot reach its neighbours behind their services, by the bridge that all share', async () => {
    const { NetworkSettings } = await nodes[0].host.engine.json<{
      NetworkSettings: { Networks: Record<string, { IPAddress: string }> };
    }>('GET', `/containers/${containerOf(web[0])}/json`);
    const address = NetworkSettings.Networks['skep_gw']?.IPAddress;
    const probe = await probeOf(client);
    await expect(probe.get(`http://${address}/`, { timeoutMs: 1_000 })).rejects.toThrow(/TIMEOUT/);
  });

  it('takes its address along to another node', async () => {
    const probe = await probeOf(client);
    const before = cluster.place('web', 4, nodes[1], '10.0.9.44');
    await cluster.start(before);
    expect((await probe.get('http://10.0.9.44/')).status).toBe(200);
    await cluster.stop(before);
    const after = cluster.place('web', 4, nodes[0], '10.0.9.44');
    await cluster.start(after);
    expect((await probe.get('http://10.0.9.44/')).status).toBe(200);
    const far = await probeOf(web[1]);
    expect((await far.get('http://10.0.9.44/')).status).toBe(200);
    await cluster.stop(after);
  });
});

async function readIn(placement: Placement, path: string): Promise<string> {
  const { code, output } = await placement.node.host.engine.exec(containerOf(placement), ['cat', path]);
  if (code !== 0) throw new Error(`cannot read ${path}: ${output}`);
  return output;
}

/** Runs a process of the node itself that answers "mine" on a port. */
async function startAnswering(node: AgentNode, port: number): Promise<LabProcess> {
  const script = `require("http").createServer((_, answer) => answer.end("mine")).listen(${port})`;
  const listener = await node.host.spawn([nodeBinary(), '-e', script]);
  await eventually(async () => (await node.host.exec(['ss', '-Hltn', `sport = :${port}`])).stdout.includes(`${port}`), {
    timeoutMs: 5_000,
    what: 'the process listening',
  });
  return listener;
}

/** Runs an echo of datagrams in a container's network: it says the replica's name and whom it heard. */
async function startEcho(placement: Placement, port: number): Promise<void> {
  const { State } = await placement.node.host.engine.inspect(containerOf(placement));
  const name = placement.task.spec.container.hostname;
  const script =
    `const s = require("dgram").createSocket("udp4"); s.on("message", (_, c) => s.send("${name} " + c.address, ` +
    `c.port, c.address)); s.bind(${port});`;
  const argv = ['nsenter', '-t', String(State.Pid), '-n', nodeBinary(), '-e', script];
  await placement.node.host.spawn(argv, { what: `echo-${name}` });
  await eventually(
    async () =>
      (await placement.node.host.exec(['nsenter', '-t', String(State.Pid), '-n', 'ss', '-Hlun'])).stdout !== '',
    { timeoutMs: 5_000, what: 'the echo listening' },
  );
}

/** Sends a datagram from port 5555 and prints what comes back. */
const ASK_FROM_ONE_PORT = `
  const [address, port] = process.argv.slice(1);
  const s = require('dgram').createSocket('udp4');
  s.on('message', (m) => { console.log(String(m)); s.close(); clearTimeout(t); });
  const t = setTimeout(() => s.close(), 2000);
  s.bind(5555, () => s.send('hello', Number(port), address));
`;
