import { mkdir, writeFile } from 'node:fs/promises';
import { type ClusterNode, enterContainer, eventually, nodeBinary, restartAccelerating } from '@skep/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, containerOf, DEADLINE_MS, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { serviceSpec } from '../service-spec.ts';

// Whether a machine can accelerate is its own affair. Connections must go alike in both cases, and a worker that can't
// must say why: the tests ask the worker which case it is, and hold it to its word.

const fixture = clusterForFile('it-accelerator', { managers: 1, workers: 2 });
const REPLICAS = 3;

let accelerating: ClusterNode;
let refusing: ClusterNode;
/** Why the two do not accelerate; undefined for one that does. */
let problem: string | undefined;
let refusal: string | undefined;
let vip: string;

beforeAll(async () => {
  [accelerating, refusing] = fixture.cluster.workers as [ClusterNode, ClusterNode];
  // A kernel that says no, in the words of bpftool.
  const programs = `${refusing.host.directory}/programs`;
  await mkdir(programs, { recursive: true });
  await writeFile(`${programs}/bpftool`, `#!/bin/sh\necho '{"error":"not in this kernel"}'\nexit 255\n`, {
    mode: 0o755,
  });
  [problem, refusal] = await Promise.all([
    restartAccelerating(accelerating),
    restartAccelerating(refusing, { PATH: `${programs}:${process.env['PATH']}` }),
  ]);
  console.log(`the accelerator on this machine: ${problem ?? 'works'}`);
  const control = fixture.control(await fixture.leader());
  const specs = [
    serviceSpec({ name: 'web', replicas: REPLICAS }),
    serviceSpec({ name: 'client', constraints: ['node.hostname==w1'] }),
    serviceSpec({ name: 'other-client', constraints: ['node.hostname==w2'] }),
  ];
  for (const spec of specs) await control.createService({ spec }, { deadlineMs: DEADLINE_MS });
  await fixture.running('web', REPLICAS);
  for (const name of ['client', 'other-client']) await fixture.running(name, 1);
  const { service } = await control.getService({ reference: 'web' }, { deadlineMs: DEADLINE_MS });
  vip = service.endpoint.virtualIps[0]?.address ?? '';
}, 3 * SETTLE_TIMEOUT_MS);

/** What came of connections from inside the client's container: replica -> count, and whom each seemed to talk to. */
interface Outcome {
  readonly replicas: Readonly<Record<string, number>>;
  readonly clients: readonly string[];
  readonly peers: readonly string[];
  readonly errors: readonly string[];
}

async function connect(count: number, from = 'client'): Promise<Outcome> {
  return JSON.parse(await inside(from, [nodeBinary(), '-e', CONNECT, vip, String(count)])) as Outcome;
}

/** Runs a program of this machine in the container of a service's only task. */
async function inside(service: string, argv: readonly string[]): Promise<string> {
  const [task] = await fixture.running(service, 1);
  if (task === undefined) throw new Error(`no ${service}`);
  const { host } = await fixture.workerOf(task);
  const { State } = await host.engine.inspect(containerOf(task));
  const result = await host.exec([...enterContainer(State.Pid), ...argv], { timeoutMs: SETTLE_TIMEOUT_MS });
  if (result.code !== 0) throw new Error(`${argv[0]} ended with ${result.code}: ${result.stderr}`);
  return result.stdout;
}

/** How many of so many new connections had their packets sent to the virtual address, and translated. */
async function translatedOf(count: number, from = 'client'): Promise<number> {
  await inside(from, ['conntrack', '-F']);
  expect((await connect(count, from)).errors).toEqual([]);
  const list = await inside(from, ['conntrack', '-L', '-p', 'tcp', '--orig-dst', vip]);
  return list.split('\n').filter((line) => line !== '').length;
}

/** Nodes hear of a change within moments, not at once. */
async function untilTranslated(): Promise<void> {
  await eventually(async () => expect(await translatedOf(10)).toBe(10), {
    timeoutMs: SETTLE_TIMEOUT_MS,
    what: 'connections go by nftables',
  });
}

describe('a worker that is to accelerate', () => {
  it('connects its containers to replicas without translation, where it can', async () => {
    expect(await translatedOf(20)).toBe(problem === undefined ? 0 : 20);
    const { replicas, clients, peers, errors } = await connect(300);
    expect(errors).toEqual([]);
    expect(Object.values(replicas)).toHaveLength(REPLICAS);
    // In turn: 100 each, give or take what others ask meanwhile.
    for (const count of Object.values(replicas)) expect(Math.abs(count - 100)).toBeLessThanOrEqual(10);
    const [client] = await fixture.running('client', 1);
    expect(clients).toEqual([client?.networks[0]?.address]);
    // Whoever asks its socket hears the address that it called.
    expect(peers).toEqual([vip]);
  });

  it('leads datagrams of a socket to one replica, whose replies come from the address that was called', async () => {
    for (const task of await fixture.running('web', REPLICAS)) {
      const { host } = await fixture.workerOf(task);
      const { State } = await host.engine.inspect(containerOf(task));
      const argv = ['nsenter', '-t', String(State.Pid), '-n', nodeBinary(), '-e', ANSWER_DATAGRAMS, task.id];
      const server = await host.spawn(argv, { what: `datagrams-${task.slot}` });
      await eventually(() => expect(server.logTail()).toContain('ready'), { timeoutMs: DEADLINE_MS, what: 'a server' });
    }
    const sent = await inside('client', [nodeBinary(), '-e', SEND_DATAGRAMS, vip]);
    const answers = JSON.parse(sent) as readonly string[][];
    for (const ofSocket of answers) expect(new Set(ofSocket).size).toBe(1);
    const all = answers.flat().map((answer) => answer.split(' '));
    expect(new Set(all.map(([from]) => from))).toEqual(new Set([vip]));
    expect(new Set(all.map(([, replica]) => replica)).size).toBe(REPLICAS);
  });

  it('says in its log why it does not, and connects all the same', async () => {
    expect(refusal).toBe('bpftool exited with code 255: not in this kernel');
    expect(await translatedOf(10, 'other-client')).toBe(10);
  });

  it('leaves services with affinity to nftables', async () => {
    await fixture.cluster.mustSwarmctl(['service', 'update', '--session-affinity', 'client-address', 'web']);
    await untilTranslated();
    await fixture.cluster.mustSwarmctl(['service', 'update', '--session-affinity', 'none', 'web']);
  });

  it('follows replicas that go, without a failed connection', async () => {
    let isOver = false;
    const scale = async (): Promise<void> => {
      await fixture.cluster.mustSwarmctl(['service', 'scale', '--detach', 'web=1']);
      await fixture.running('web', 1);
      isOver = true;
    };
    const ask = async (): Promise<void> => {
      while (!isOver) expect((await connect(50)).errors).toEqual([]);
    };
    await Promise.all([scale(), ask()]);
    await eventually(async () => expect(Object.keys((await connect(20)).replicas)).toHaveLength(1), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'the last replica alone answers',
    });
  });

  it('takes everything back when it is no longer to', async () => {
    await accelerating.stop();
    await accelerating.start();
    await untilTranslated();
  });
});

/** One connection after the other, each for one request. */
const CONNECT = `
  const [address, count] = process.argv.slice(1);
  const replicas = {}, clients = new Set(), peers = new Set(), errors = [];
  const ask = () => new Promise((resolve) => {
    let heard = '';
    const s = require('net').connect({ host: address, port: 80 }, () => {
      peers.add(s.remoteAddress);
      s.write('GET / HTTP/1.0\\r\\n\\r\\n');
    });
    s.setTimeout(5000, () => s.destroy(new Error('silence')));
    s.on('data', (data) => { heard += data; });
    s.on('error', (error) => errors.push(error.message));
    s.on('close', () => {
      const answer = /\\{.*\\}/.exec(heard);
      if (answer === null) return resolve(errors.push('no answer'));
      const { hostname, client } = JSON.parse(answer[0]);
      replicas[hostname] = (replicas[hostname] ?? 0) + 1;
      clients.add(client);
      resolve();
    });
  });
  (async () => {
    for (let i = 0; i < Number(count); i += 1) await ask();
    console.log(JSON.stringify({ replicas, clients: [...clients], peers: [...peers], errors: errors.slice(0, 5) }));
  })();
`;

const ANSWER_DATAGRAMS = `
  const [name] = process.argv.slice(1);
  const s = require('dgram').createSocket('udp4');
  s.on('message', (_, from) => s.send(name, from.port, from.address));
  s.bind(7000, () => console.log('ready'));
`;

/** Some sockets, and three datagrams from each: who answered, and by what address. */
const SEND_DATAGRAMS = `
  const [address] = process.argv.slice(1);
  const ask = () => new Promise((resolve, reject) => {
    const s = require('dgram').createSocket('udp4');
    const heard = [];
    const late = setTimeout(() => reject(new Error('silence')), 5000);
    s.on('message', (name, from) => {
      heard.push(from.address + ' ' + name);
      if (heard.length < 3) return s.send('x', 7000, address);
      clearTimeout(late);
      s.close();
      resolve(heard);
    });
    s.send('x', 7000, address);
  });
  (async () => {
    const all = [];
    for (let i = 0; i < 30; i += 1) all.push(await ask());
    console.log(JSON.stringify(all));
  })();
`;
