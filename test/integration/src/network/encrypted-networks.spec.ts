import { readFile } from 'node:fs/promises';
import type { DiagnoseNetworkResponse, Network, Node, NodeKeyRotation, Task } from '@skep/contracts';
import { type ClusterNode, ensureDebianPackages, eventually, type LabProcess, type WebAnswer } from '@skep/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, containerOf, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { expectNoneLost } from '../losses.ts';

const fixture = clusterForFile('it-encrypted', { managers: 1, workers: 3 });

/** In the path of every request; nothing else on the wire has it. */
const MARKER = 'plain-words-that-nobody-may-read';

beforeAll(() => ensureDebianPackages(['iputils-ping', 'tcpdump']));

function workers(): readonly [ClusterNode, ClusterNode, ClusterNode] {
  return fixture.cluster.workers as unknown as readonly [ClusterNode, ClusterNode, ClusterNode];
}

async function run(worker: ClusterNode, ...argv: string[]): Promise<string> {
  const { code, stdout, stderr } = await worker.host.exec(argv);
  if (code !== 0) throw new Error(`${argv.join(' ')}: ${stderr}`);
  return stdout;
}

async function nodeNamed(name: string): Promise<Node> {
  const found = (await fixture.nodes()).find(({ description }) => description?.hostname === name);
  if (found === undefined) throw new Error(`no node ${name}`);
  return found;
}

/** The replica on each of the first two workers, in their order. */
async function replicas(): Promise<readonly [Task, Task]> {
  const tasks = await fixture.running('ledger', 2);
  const nodes = await Promise.all(workers().map(({ name }) => nodeNamed(name)));
  const on = (index: number): Task => {
    const found = tasks.find(({ nodeId }) => nodeId === nodes[index]?.id);
    if (found === undefined) throw new Error(`no replica on worker ${index + 1}`);
    return found;
  };
  return [on(0), on(1)];
}

/** What the replica on the second worker answers the one on the first. */
async function ask(network: 'secret' | 'default' = 'secret'): Promise<WebAnswer> {
  const [from, to] = await replicas();
  const probe = await workers()[0].host.containerProbe(containerOf(from));
  return await probe.getJson<WebAnswer>(`http://${await addressIn(network, to)}/?${MARKER}`, { timeoutMs: 2_000 });
}

async function addressIn(name: string, task: Task): Promise<string> {
  const [network] = await fixture.cluster.swarmctlJson<readonly Network[]>(['network', 'inspect', name]);
  const attachment = task.networks.find(({ networkId }) => networkId === network?.id);
  if (attachment === undefined) throw new Error(`task ${task.id} is not in ${name}`);
  return attachment.address;
}

function untilAnswered(what: string): Promise<WebAnswer> {
  return eventually(() => ask(), { timeoutMs: SETTLE_TIMEOUT_MS, what });
}

/** Process ids of userspace WireGuard for a worker's devices. */
async function wireguardProcesses(worker: ClusterNode): Promise<readonly string[]> {
  const { id } = await nodeNamed(worker.name);
  const { stdout } = await worker.host.exec(['pgrep', '-f', `wireguard-go --foreground skw[01]-${id.slice(0, 10)}`]);
  return stdout.split('\n').filter((line) => line !== '');
}

async function keysOf(worker: ClusterNode): Promise<readonly string[]> {
  return (await nodeNamed(worker.name)).description?.encryption?.keys.map(({ publicKey }) => publicKey) ?? [];
}

/** Sequence numbers that were sent and never answered, but for the last ones, which were under way at the end. */
function lostIn(ping: LabProcess): readonly number[] {
  const log = ping.logTail(100_000);
  const answered = new Set([...log.matchAll(/ icmp_seq=(\d+) .*time=/g)].map(([, sequence]) => Number(sequence)));
  const last = Math.max(...answered);
  expect(last).toBeGreaterThan(20);
  return Array.from({ length: last }, (_, index) => index + 1).filter((sequence) => !answered.has(sequence));
}

async function capture(worker: ClusterNode, file: string): Promise<LabProcess> {
  const tcpdump = await worker.host.spawn(['tcpdump', '--immediate-mode', '-i', 'eth0', '-U', '-w', file, 'udp'], {
    what: 'tcpdump',
  });
  await eventually(
    () => {
      if (!tcpdump.logTail().includes('listening on')) throw new Error(tcpdump.logTail());
    },
    { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the capture' },
  );
  return tcpdump;
}

async function tunnelsOf(worker) {
  return (await run(worker, 'ip', 'link')).match(/(?<=^\d+: )(?:skv-|skw)[\w-]+/gm) ?? [];
}

/** Every node has it, even without a task on the default network. */
async function defaultTunnel() {
  const [network] = await fixture.cluster.swarmctlJson(['network', 'inspect', 'default']);
  return `skv-${network.id}`.slice(0, 15);
}

describe('an encrypted network', () => {
  it('carries connections between nodes, by address, virtual address and name', async () => {
    const [w1, w2] = workers();
    const nodes = [`node.hostname!=${workers()[2].name}`];
    await fixture.cluster.mustSwarmctl(['network', 'create', '--opt', 'encrypted', 'secret']);
    const words = ['--name', 'ledger', '--mode', 'global', '--network', 'secret', '--network', 'default'];
    const constraints = nodes.flatMap((constraint) => ['--constraint', constraint]);
    await fixture.cluster.mustSwarmctl(['service', 'create', '--detach', ...words, ...constraints, 'skep/web:1']);
    await untilAnswered('the replica on the other node');
    const [from] = await replicas();
    const seen = await w1.host.engine.exec(containerOf(from), ['/bin/get-many', 'http://ledger/', '20']);
    const hostnames = JSON.stringify(seen).match(/hostname\\*":\\*"[^"\\]+/g) ?? [];
    expect([hostnames.length, new Set(hostnames).size]).toEqual([20, 2]);
    expect(await run(w2, 'ip', '-d', 'link')).toMatch(/skv-.*mtu 1390/);
  });

  it('shows nothing of them on the wire but packets of WireGuard', async () => {
    const [w1] = workers();
    const file = `${w1.host.directory}/underlay.pcap`;
    const tcpdump = await capture(w1, file);
    for (let round = 0; round < 5; round += 1) await ask();
    await tcpdump.stop('SIGINT');
    expect((await readFile(file)).includes(MARKER)).toBe(false);
    const [network] = await fixture.cluster.swarmctlJson<readonly Network[]>(['network', 'inspect', 'secret']);
    const vni = `udp port 7789 and udp[12:4] >> 8 = ${network?.vni}`;
    expect(await run(w1, 'tcpdump', '-nr', file, vni)).toBe('');
    // The first byte of what UDP carries is the type of a WireGuard message, 1 to 4, and three zeros follow.
    const tunnel = '(udp port 7790 or udp port 7791)';
    const messages = await run(w1, 'tcpdump', '-nr', file, tunnel);
    const others = `${tunnel} and (udp[8] < 1 or udp[8] > 4 or udp[9] != 0 or udp[10:2] != 0)`;
    expect(await run(w1, 'tcpdump', '-nr', file, others)).toBe('');
    expect(messages.split('\n').length).toBeGreaterThan(20);
  });

  it('would be seen on the wire if it were not encrypted', async () => {
    const [w1] = workers();
    const file = `${w1.host.directory}/open.pcap`;
    const tcpdump = await capture(w1, file);
    await eventually(() => ask('default'), { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the replica by the open network' });
    await tcpdump.stop('SIGINT');
    expect((await readFile(file)).includes(MARKER)).toBe(true);
  });

  it('is looked after by the doctor and by status, which name the tunnel that a firewall has closed', async () => {
    const [w1, w2] = workers();
    const silentTunnels = async (): Promise<readonly string[]> => {
      const { stdout } = await fixture.cluster.swarmctl(['doctor', 'network', '--duration', '1s', '--format', 'json']);
      const { findings, nodes } = JSON.parse(stdout) as DiagnoseNetworkResponse;
      const name = (nodeId: string): string => nodes.find((node) => node.nodeId === nodeId)?.hostname ?? '';
      const broken = findings.filter(({ code }) => code === 'tunnel-broken');
      return broken.map(({ nodeId, peerNodeId }) => `${name(nodeId)} → ${name(peerNodeId)}`).sort();
    };
    const untilProblems = (expected) =>
      eventually(
        async () => {
          const { problems } = JSON.parse((await fixture.cluster.swarmctl(['status', '--format', 'json'])).stdout);
          expect(problems.filter(({ subject }) => subject === 'cluster')).toMatchObject(expected);
        },
        { timeoutMs: SETTLE_TIMEOUT_MS, what: `${expected.length} problems of paths` },
      );
    // Like ufw, this drops whatever Skep does not accept. The VXLAN port works nonetheless, and must not be named.
    const closeMesh = (flag) =>
      Promise.all([w1, w2].map((worker) => run(worker, 'iptables', flag, 'INPUT', '-i', 'skep-ing0', '-j', 'DROP')));
    await closeMesh('-A');
    expect(await silentTunnels()).toEqual([]);
    const rule = ['INPUT', '-p', 'udp', '--dport', '7790:7791', '-j', 'DROP'];
    await run(w2, 'iptables', '-I', ...rule);
    expect(await silentTunnels()).toEqual([`${w1.name} → ${w2.name}`, `${w2.name} → ${w1.name}`].sort());
    const title = `Nodes ${w1.name} and ${w2.name} cannot reach each other`;
    await untilProblems([{ title, reason: expect.stringContaining('open 7790/udp, 7791/udp between') }]);
    await run(w2, 'iptables', '-D', ...rule);
    await untilProblems([]);
    await closeMesh('-D');
  });

  it('changes its keys under load without losing a packet', async () => {
    const [w1, w2] = workers();
    const [from, to] = await replicas();
    const before = await keysOf(w1);
    const { State } = await w1.host.engine.inspect(containerOf(from));
    const inside = ['nsenter', '-t', String(State.Pid), '-n'];
    const address = await addressIn('secret', to);
    const ping = await w1.host.spawn([...inside, 'ping', '-i', '0.02', address], { what: 'ping' });
    const answers = await fixture.cluster.swarmctlJson<readonly NodeKeyRotation[]>(['network', 'rotate-keys', w1.name]);
    expect(answers).toMatchObject([{ error: '' }]);
    const keys = await eventually(
      async () => {
        const announced = await keysOf(w1);
        if (announced.length !== 1 || announced[0] === before[0]) throw new Error(`keys: ${announced.join(', ')}`);
        return announced;
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the new key alone' },
    );
    await eventually(
      async () => {
        const { stdout } = await w2.host.exec(['sh', '-c', 'wg show all allowed-ips']);
        if (!stdout.includes(keys[0] ?? '') || stdout.includes(before[0] ?? '')) throw new Error(stdout);
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the other node with the new key alone' },
    );
    await ping.stop('SIGINT');
    expectNoneLost('pings', lostIn(ping));
  });

  it('comes back when userspace WireGuard is killed, and flows on without the worker', async () => {
    const [w1] = workers();
    const killed = await wireguardProcesses(w1);
    if (killed.length > 0) await run(w1, 'kill', '-KILL', ...killed);
    await untilAnswered('the tunnel after the crash');
    const processes = await wireguardProcesses(w1);
    expect(processes.filter((pid) => killed.includes(pid))).toEqual([]);
    await w1.stop();
    expect(await ask()).toMatchObject({ hostname: expect.any(String) as unknown });
    await w1.start();
    await untilAnswered('the tunnel after the restart');
    expect(await wireguardProcesses(w1)).toEqual(processes);
  });

  it('has no task on a node without WireGuard, which says why', async () => {
    const [, , w3] = workers();
    await w3.stop();
    const bin = `${w3.host.directory}/bin`;
    // The first program of a name wins, as on the PATH.
    const links = `IFS=:; for directory in $PATH; do ln -s "$directory"/* ${bin}/ 2> /dev/null; done`;
    const script = `mkdir ${bin}; ${links}; rm ${bin}/wireguard-go; true`;
    await run(w3, 'sh', '-c', script);
    await w3.start({ PATH: bin });
    const constraint = ['--constraint', `node.hostname==${w3.name}`];
    await fixture.cluster.mustSwarmctl([
      ...['service', 'create', '--detach', '--name', 'outsider', '--network', 'secret'],
      ...[...constraint, 'skep/web:1'],
    ]);
    await eventually(
      async () => {
        const errors = (await fixture.tasks('outsider')).map(({ status }) => status.error);
        if (!errors.some((error) => /"secret" is encrypted.*wireguard-go/.test(error))) throw new Error(errors.join());
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the reason' },
    );
    expect(await tunnelsOf(w3)).toEqual([await defaultTunnel()]);
  });

  it('leaves nothing of itself but the keys when it is removed', async () => {
    const [w1] = workers();
    await fixture.cluster.mustSwarmctl(['service', 'rm', 'ledger', 'outsider']);
    await eventually(() => fixture.cluster.mustSwarmctl(['network', 'rm', 'secret']), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'the removal of the network',
    });
    await eventually(
      async () => {
        expect(await tunnelsOf(w1)).toEqual([await defaultTunnel()]);
        expect(await run(w1, 'nft', 'list', 'tables')).not.toContain('skep_encryption');
        expect(await wireguardProcesses(w1)).toEqual([]);
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the end of the tunnels' },
    );
  });
});
