import { mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { ensureDebianPackages, eventually, nodeBinary } from '@skep/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, containerOf } from '../cluster-fixture.ts';
import { expectIntact, expectNoneLost, lostRequests } from '../losses.ts';

const fixture = clusterForFile('it-encrypt-all', { managers: 1, workers: 2, spareWorkers: 1 });

const WAYS = ['route', 'tcp', 'udp', 'vip'];
const TIMEOUT_MS = 60_000;

/**
 * Runs in the network of the replica. It echoes what is posted, and otherwise answers with the marker that it was sent
 * and the client's address.
 */
const SERVER = `
  require('http').createServer({ requestTimeout: 0 }, (request, response) => {
    if (request.method === 'POST') return request.pipe(response);
    response.end(request.url.slice(1) + ' ' + (request.headers['x-forwarded-for'] ?? request.socket.remoteAddress));
  }).listen(8000, '0.0.0.0');
  const socket = require('dgram').createSocket('udp4').bind(9000);
  socket.on('message', (text, from) => socket.send(text + ' ' + from.address, from.port, from.address));`;

/**
 * Sends a datagram every 10 ms until SIGINT, and prints the first answer and how many it has missed. It then repeats a
 * last datagram until that is answered. The answers to the earlier ones took the same way, so none is still to come.
 */
const DATAGRAMS = `
  const [host, text] = process.argv.slice(1);
  const socket = require('dgram').createSocket('udp4');
  let [sent, answered] = [0, 0];
  socket.on('message', (reply) => {
    if (String(reply).startsWith('last ')) {
      console.log(JSON.stringify({ sent, lost: sent - answered }));
      process.exit();
    }
    if (answered++ === 0) console.log('answer: ' + reply);
  });
  const timer = setInterval(() => { sent += 1; socket.send(text, 9000, host); }, 10);
  process.on('SIGINT', () => {
    clearInterval(timer);
    setInterval(() => socket.send('last', 9000, host), 200);
  });
  setTimeout(() => process.exit(1), 300000);`;

/** Opens a connection, and on SIGUSR2 has 10 MB echoed over it. */
const TRANSFER = `
  const [host, port] = process.argv.slice(1);
  const [first, rest] = [Buffer.alloc(20000), Buffer.alloc(10e6)];
  let received = 0;
  const request = require('http').request({ host, port, method: 'POST', headers: { host: 'web.test' } }, (response) => {
    response.on('data', (chunk) => { if ((received += chunk.length) === first.length) console.log('open'); });
    response.on('end', () => { console.log('received ' + (received - first.length)); process.exit(); });
  });
  request.write(first);
  process.on('SIGUSR2', () => request.end(rest));
  setTimeout(() => process.exit(1), 120000);`;

const node = (name) => fixture.cluster.node(name);
const swarmctl = (...words) => fixture.cluster.mustSwarmctl(words);
const until = (what, look) => eventually(look, { timeoutMs: TIMEOUT_MS, what });
const markerOf = (way) => `plain-words-by-${way}`;
const nodeNamed = async (name) => (await fixture.nodes()).find(({ description }) => description?.hostname === name);
const encryption = async () => /^Encryption:?\s+(.*)$/m.exec(await swarmctl('cluster', 'inspect', '--pretty'))?.[1];

async function run(name, ...argv) {
  const { code, stdout, stderr } = await node(name).host.exec(argv);
  if (code !== 0) throw new Error(`${argv.join(' ')}: ${stderr}`);
  return stdout;
}

/** The server is on w2. The caller of its virtual IP is on w1. */
let server;
let caller;
let virtualIp;

async function placed(service, name, ...flags) {
  const constraint = ['--constraint', `node.hostname==${name}`];
  await swarmctl('service', 'create', '--detach', '--name', service, ...constraint, ...flags, 'skep/web:1');
  const [task] = await fixture.running(service, 1);
  const { State } = await node(name).host.engine.inspect(containerOf(task));
  return {
    task,
    pid: State.Pid,
    enter: ['nsenter', '-t', String(State.Pid), '-n'],
    probe: await node(name).host.containerProbe(containerOf(task)),
  };
}

async function startDatagrams(entry = 'w1') {
  const argv = [nodeBinary(), '-e', DATAGRAMS, node(entry).host.address, markerOf('udp')];
  const sender = await fixture.cluster.client.spawn(argv, { what: 'datagrams' });
  await until('an answer over UDP', () => expect(sender.logTail()).toContain('answer: '));
  return sender;
}

/** Uses every way until it answers, and returns the client's address as the server saw it. */
async function askAll(entry = 'w1', from = caller) {
  const outside = fixture.cluster.client.probe();
  const ask = (way, probe, place) =>
    until(`an answer by ${way}`, async () => {
      const options = { timeoutMs: 1_000, newConnection: true, headers: { host: 'web.test' } };
      const { body } = await probe.get(`http://${place}/${markerOf(way)}`, options);
      expect(body).toContain(markerOf(way));
      return body.split(' ')[1];
    });
  const { address } = node(entry).host;
  const sender = await startDatagrams(entry);
  await sender.kill();
  return {
    route: await ask('route', outside, address),
    tcp: await ask('tcp', outside, `${address}:8000`),
    udp: /answer: \S+ (\S+)/.exec(sender.logTail())[1],
    vip: await ask('vip', from.probe, `${virtualIp}:8000`),
  };
}

function clientAddresses(from = caller) {
  const { address } = fixture.cluster.client;
  return { route: address, tcp: address, udp: address, vip: from.task.networks[0].address };
}

/**
 * Records all packets between the workers on the lab's switch while `work` runs. Returns the ways whose marker crossed
 * it in either direction, and whether any VXLAN did.
 */
async function captured(work) {
  const file = `${node('m1').host.directory}/switch.pcap`;
  const others = `not host ${fixture.cluster.client.address} and not host ${node('m1').host.address}`;
  const onSwitch = ['nsenter', `--net=${node('m1').host.netnsPath.replace(/m1$/, '.switch')}`];
  const argv = [...onSwitch, 'tcpdump', '--immediate-mode', '-B', '32768', '-i', 'br0', '-U', '-w', file, others];
  const tcpdump = await node('m1').host.spawn(argv, { what: 'tcpdump' });
  await until('the capture', () => expect(tcpdump.logTail()).toContain('listening on'));
  try {
    await work();
  } finally {
    await tcpdump.stop('SIGINT');
  }
  const bytes = await readFile(file);
  expect(bytes.length).toBeGreaterThan(2_000);
  return {
    ways: WAYS.filter((way) => bytes.includes(markerOf(way))),
    hasVxlan: (await run('m1', 'tcpdump', '-c', '1', '-nr', file, 'udp port 7789')) !== '',
  };
}

const ALL_SEEN = { ways: WAYS, hasVxlan: true };
const NOTHING_SEEN = { ways: [], hasVxlan: false };

/** Keeps all ways busy while `work` runs. Returns the lost datagrams, and the failed requests of the other ways. */
async function underLoad(work) {
  const outside = fixture.cluster.client.probe();
  const { address } = node('w1').host;
  const options = { concurrency: 1, intervalMs: 20, newConnection: true, headers: { host: 'web.test' } };
  const start = (way, probe, place) => probe.startLoad(`http://${place}/${markerOf(way)}`, options);
  const sender = await startDatagrams();
  const loads = [
    await start('route', outside, address),
    await start('tcp', outside, `${address}:8000`),
    await start('vip', caller.probe, `${virtualIp}:8000`),
  ];
  let summaries;
  try {
    await work();
  } finally {
    summaries = await Promise.all(loads.map((load) => load.stop({ atLeast: 10 })));
    await sender.stop('SIGINT', TIMEOUT_MS);
  }
  return {
    ...JSON.parse(/\{.*\}/.exec(sender.logTail())[0]),
    requests: summaries.reduce((sum, { requests }) => sum + requests, 0),
    failures: summaries.flatMap(lostRequests),
    longestGapMs: Math.round(Math.max(...summaries.map(({ longestGapMs }) => longestGapMs))),
  };
}

/** Opens a connection on each TCP way. The returned function has 10 MB echoed over each. */
async function openTransfers(entry = 'w1', from = caller) {
  const { client } = fixture.cluster;
  const { host } = node(entry);
  const script = [nodeBinary(), '-e', TRANSFER];
  const transfers = [
    await client.spawn([...script, host.address, '80'], { what: 'transfer-route' }),
    await client.spawn([...script, host.address, '8000'], { what: 'transfer-tcp' }),
    await host.spawn([...from.enter, ...script, virtualIp, '8000'], { what: 'transfer-vip' }),
  ];
  for (const one of transfers) await until(`${one.what} is open`, () => expect(one.logTail()).toContain('open'));
  return async () => {
    for (const one of transfers) {
      one.signal('SIGUSR2');
      await until(`the end of ${one.what}`, () => expect(one.logTail()).toContain('received 10000000'));
    }
  };
}

async function diagnose(...flags) {
  const { stdout } = await fixture.cluster.swarmctl([
    'doctor',
    'network',
    '--duration',
    '1s',
    '--format',
    'json',
    ...flags,
  ]);
  return JSON.parse(stdout).findings.filter(({ severity }) => severity === 'error');
}

/** Drops UDP from w1 to a port of another node, before any rule of Skep's, while `work` runs. */
async function withClosedPort(name, port, work) {
  const rule = `iifname eth0 ip saddr ${node('w1').host.address} udp dport ${port} drop`;
  await run(name, 'nft', `table ip closed { chain input { type filter hook input priority -200; ${rule}; }; }`);
  try {
    return await work();
  } finally {
    await run(name, 'nft', 'delete table ip closed');
  }
}

async function join(name) {
  const token = (await swarmctl('join-token', 'worker', '--quiet')).trim();
  const words = ['--token', token, '--advertise-addr', node(name).host.address, `${node('m1').host.address}:2377`];
  return await fixture.cluster.swarmctl(['join', ...words], node(name));
}

async function untilReady(name) {
  await until(`${name} is ready`, async () => expect((await nodeNamed(name))?.status.state).toBe('ready'));
}

async function restart(name, environment = {}) {
  await node(name).stop();
  await node(name).start(environment);
}

/** Kills the userspace WireGuard of a node, or deletes the kernel's devices. */
async function killWireguard(name) {
  const devices = (await run(name, 'wg', 'show', 'interfaces')).split(/\s+/);
  const { id } = await nodeNamed(name);
  for (const device of devices.filter((one) => one.endsWith(id.slice(0, 10)))) {
    const { stdout } = await node(name).host.exec(['pgrep', '-fx', `wireguard-go --foreground ${device}`]);
    await run(name, ...(stdout === '' ? ['ip', 'link', 'del', device] : ['kill', '-KILL', stdout.trim()]));
  }
}

beforeAll(async () => {
  await ensureDebianPackages(['haproxy', 'tcpdump']);
  await swarmctl('proxy', 'enable');
  const ports = ['--publish', '8000:8000', '--publish', '9000:9000/udp', '--route', 'host=web.test,port=8000,tls=off'];
  server = await placed('web', 'w2', ...ports);
  await node('w2').host.spawn([...server.enter, nodeBinary(), '-e', SERVER], { what: 'server' });
  caller = await placed('caller', 'w1');
  const [service] = await fixture.cluster.swarmctlJson(['service', 'inspect', 'web']);
  virtualIp = service.endpoint.virtualIps[0].address;
});

describe("the encryption of all containers' traffic", () => {
  it('is off at first, and every way can be read on the switch', async () => {
    expect(await encryption()).toBe('off');
    expect(await captured(askAll)).toEqual(ALL_SEEN);
  });

  it('names a closed port, and leaves the traffic as it was', { tags: 'release' }, async () => {
    const load = await underLoad(async () => {
      const { code, stderr } = await withClosedPort('w2', 7790, () =>
        fixture.cluster.swarmctl(['cluster', 'update', '--encrypt']),
      );
      expect([code, stderr]).toEqual([1, expect.stringMatching(/not turned on.*handshake with w\d. Open 7790\/udp/)]);
      await until('the end of the attempt', async () => expect(await encryption()).toBe('off'));
    });
    expectNoneLost('requests', load.failures);
    expectIntact('datagrams', load.sent - load.lost, load.sent);
  });

  it.each([
    ['input', 'iifname "skw*" udp dport 7789 drop', 'to w2'],
    ['output', 'oifname "skw*" drop', 'from node w2'],
    ['input', 'iifname "skw*" meta length > 1000 drop', 'to w2'],
  ])("loses no traffic to a node's %s rule %s", { tags: 'release' }, async (hook, rule, way) => {
    const load = await underLoad(async () => {
      await run('w2', 'nft', `table ip inner { chain c { type filter hook ${hook} priority 0; ${rule}; }; }`);
      const { code, stderr } = await fixture.cluster.swarmctl(['cluster', 'update', '--encrypt']);
      await run('w2', 'nft', 'delete table ip inner');
      expect([code, stderr]).toEqual([1, expect.stringMatching(`none was sent[^]*${way} .* devices skw`)]);
      expect(await encryption()).toBe('off');
    });
    expectNoneLost('requests', load.failures);
    expectIntact('datagrams', load.sent - load.lost, load.sent);
  });

  it("is turned off again if a node's firewall drops only real traffic inside the tunnels", {
    tags: 'release',
  }, async () => {
    // The probe before traffic moves is recognised by its first word, 58 bytes after the start of the UDP header.
    const rule = `iifname "skw*" udp dport 7789 @th,464,32 != 0x${Buffer.from('alte').toString('hex')} drop`;
    await run('w2', 'nft', `table ip inner { chain input { type filter hook input priority 0; ${rule}; }; }`);
    const { code, stderr } = await fixture.cluster.swarmctl(['cluster', 'update', '--encrypt']);
    await run('w2', 'nft', 'delete table ip inner');
    expect([code, stderr]).toEqual([1, expect.stringMatching(/do not carry all[^]*to w2 .* devices skw\*/)]);
    expect(await encryption()).toBe('off');
  });

  it("works either way behind nodes' firewalls that have the manual's rules", { tags: 'release' }, async () => {
    const guide = await readFile(new URL('../../../../docs/guides/published-ports.md', import.meta.url), 'utf8');
    const closed = (hook) => `chain ${hook} { type filter hook ${hook} priority 0; policy drop;`;
    const own = 'iif lo accept; ct state established,related accept; tcp dport 80 accept';
    const rules = /```nft\n([^`]*)/.exec(guide)[1];
    const table = `table inet own { ${closed('input')} ${own}; }; ${closed('forward')} }; }`;
    for (const name of ['w1', 'w2']) await run(name, 'nft', `${table}\ntable inet own {\n${rules}}`);
    try {
      for (const flag of ['--encrypt', '--no-encrypt']) {
        await swarmctl('cluster', 'update', flag);
        expect([await askAll('w1'), await askAll('w2')]).toEqual([clientAddresses(), clientAddresses()]);
        const { findings } = await fixture.cluster.swarmctlJson(['doctor', 'network', '--format', 'json']);
        expect(findings.filter(({ code, severity }) => severity === 'error' || code === 'firewall')).toEqual([]);
      }
    } finally {
      for (const name of ['w1', 'w2']) await run(name, 'nft', 'delete table inet own');
    }
  });

  it('is turned on under load, and keeps open connections and the address of the client', async () => {
    const finishTransfers = await openTransfers();
    const load = await underLoad(() => swarmctl('cluster', 'update', '--encrypt'));
    console.log(`Turning on: ${JSON.stringify(load)}`);
    expectNoneLost('requests', load.failures);
    expect(await encryption()).toBe('on');
    expect(await captured(async () => expect(await askAll()).toEqual(clientAddresses()))).toEqual(NOTHING_SEEN);
    await finishTransfers();
  });

  it('stays on, and loses no traffic, if the port for clear text has been closed', { tags: 'release' }, async () => {
    const load = await underLoad(async () => {
      const { code, stderr } = await withClosedPort('w2', 7789, () =>
        fixture.cluster.swarmctl(['cluster', 'update', '--no-encrypt']),
      );
      expect([code, stderr]).toEqual([1, expect.stringMatching(/stays on.*from node w1 .* to w2 .* Open 7789\/udp/)]);
    });
    expectNoneLost('requests', load.failures);
    expectIntact('datagrams', load.sent - load.lost, load.sent);
    expect(await encryption()).toBe('on');
    await swarmctl('cluster', 'update', '--encrypt');
  });

  it('covers a node that joins on a link of 1,400 bytes from its first packet', { tags: 'release' }, async () => {
    await run('w3', 'ip', 'link', 'set', 'eth0', 'mtu', '1400');
    await restart('w3');
    let newcomer;
    const seen = await captured(() =>
      underLoad(async () => {
        expect(await join('w3')).toMatchObject({ code: 0 });
        await untilReady('w3');
        expect(await diagnose()).toEqual([]);
        newcomer = await placed('newcomer', 'w3');
        expect(await askAll('w3', newcomer)).toEqual(clientAddresses(newcomer));
      }),
    );
    expect(seen).toEqual(NOTHING_SEEN);
    await (await openTransfers('w3', newcomer))();
    await swarmctl('service', 'rm', 'newcomer');
  });

  it("has the doctor show handshakes and name WireGuard's closed ports, but not VXLAN's", {
    tags: 'release',
  }, async () => {
    await swarmctl('node', 'update', '--availability', 'pause', 'w3');
    const table = await withClosedPort('w3', 7789, () => swarmctl('doctor', 'network', '--duration', '1s'));
    expect(table.match(/^w\d +w\d .* \d+ s ago$/gm)).toHaveLength(6);
    const about = (code, pattern) => ({ code, message: expect.stringMatching(pattern) });
    expect(await withClosedPort('w3', 7791, diagnose)).toMatchObject([
      about('tunnel-port-closed', /from node w1 .* to w3 .* 7791\/udp/),
    ]);
    const broken = about('tunnel-broken', /from node w[13] .* to w[13] .* 7790\/udp/);
    expect(await withClosedPort('w3', 7790, diagnose)).toMatchObject([broken, broken]);
  });

  it("shows nothing during a rotation of keys, a worker's restart and the death of WireGuard", {
    tags: 'release',
  }, async () => {
    const slotsOf = async (name) => (await nodeNamed(name)).description.encryption.keys.map(({ slot }) => slot);
    const seen = await captured(async () => {
      const load = await underLoad(async () => {
        await swarmctl('network', 'rotate-keys', 'w2');
        await until('the new key alone', async () => expect(await slotsOf('w2')).toEqual([1]));
        await restart('w1');
        await askAll();
      });
      expectNoneLost('requests', load.failures);
      await underLoad(async () => {
        await killWireguard('w1');
        await askAll();
      });
    });
    expect(seen).toEqual(NOTHING_SEEN);
  });

  it('loses no packet when a worker restarts', async () => {
    const load = await underLoad(async () => {
      const before = await nodeNamed('w2');
      await restart('w2');
      await until('the new worker', async () => {
        const { status, description } = await nodeNamed('w2');
        expect(status.sinceAtMs).toBeGreaterThan(before.status.sinceAtMs);
        expect([status.state, description.encryptionProgress.stage]).toEqual(['ready', 3]);
      });
      await askAll();
    });
    expectNoneLost('requests', load.failures);
    expectIntact('datagrams', load.sent - load.lost, load.sent);
  });

  it('gives no task to a node that has lost WireGuard, and says why', { tags: 'release' }, async () => {
    const bin = `${node('w3').host.directory}/bin`;
    const links = `IFS=:; for directory in $PATH; do ln -s "$directory"/* ${bin}/ 2> /dev/null; done`;
    await run('w3', 'sh', '-c', `mkdir ${bin}; ${links}; rm ${bin}/wg`);
    await restart('w3', { PATH: bin });
    await until('the problem', async () => {
      const { problems } = JSON.parse((await fixture.cluster.swarmctl(['status', '--format', 'json'])).stdout);
      const reason = expect.stringMatching(/this node cannot.*wireguard-tools/);
      expect(problems).toContainEqual(expect.objectContaining({ title: 'Node w3: network fault', reason }));
    });
    expect((await nodeNamed('w3')).description.faults.items).toMatchObject([{ blocksTasks: true }]);
    expect(await run('w3', 'bridge', 'fdb', 'show', 'dev', 'skep-ing0')).not.toContain('dst');
  });

  it('comes back on a node with an empty kernel and no manager, and survives a restore', {
    tags: 'release',
  }, async () => {
    const backup = `${node('m1').host.directory}/cluster.backup`;
    const passphrase = { SKEP_BACKUP_PASSPHRASE: 'a passphrase for this test' };
    await fixture.cluster.mustSwarmctl(['cluster', 'backup', backup], undefined, passphrase);
    await node('m1').stop();
    await node('w1').stop();
    const devices = (await run('w1', 'ip', 'link')).match(/(?<=^\d+: )(?:skv-|skw|skep-ing)[\w-]+/gm);
    for (const device of devices) await run('w1', 'ip', 'link', 'del', device);
    await run('w1', 'nft', 'delete table ip skep_encryption');
    const seen = await captured(async () => {
      await node('w1').start();
      await askAll();
      rmSync(node('m1').stateDirectory, { recursive: true });
      await node('m1').start();
      const restore = ['cluster', 'restore', '--yes', '--advertise-addr', node('m1').host.address, backup];
      await fixture.cluster.mustSwarmctl(restore, undefined, passphrase);
      for (const name of ['w1', 'w2', 'w3']) await untilReady(name);
      await askAll();
    });
    expect([seen, await encryption()]).toEqual([NOTHING_SEEN, 'on']);
  });

  it('is turned off under load, and has restarted no container', async () => {
    const load = await underLoad(() => swarmctl('cluster', 'update', '--no-encrypt'));
    console.log(`Turning off: ${JSON.stringify(load)}`);
    expectNoneLost('requests', load.failures);
    expect(await captured(askAll)).toEqual(ALL_SEEN);
    for (const name of ['w1', 'w3']) {
      await until(`nothing is left on ${name}`, async () => {
        expect(await run(name, 'sh', '-c', 'ip link; nft list tables')).not.toMatch(/skw|skep_encryption/);
      });
    }
    const pidOf = async (name, { task }) => (await node(name).host.engine.inspect(containerOf(task))).State.Pid;
    expect([await pidOf('w2', server), await pidOf('w1', caller)]).toEqual([server.pid, caller.pid]);
  });

  it('is refused while a node cannot use WireGuard', { tags: 'release' }, async () => {
    const { code, stderr } = await fixture.cluster.swarmctl(['cluster', 'update', '--encrypt']);
    expect([code, stderr]).toEqual([1, expect.stringMatching(/Node w3 cannot use WireGuard.*wireguard-tools/)]);
  });

  it('is on from the start with init --encrypt, which first checks the machine', { tags: 'release' }, async () => {
    const w3 = node('w3');
    await fixture.cluster.mustSwarmctl(['leave'], w3);
    // swarmctl finds the two processes of a machine by these names.
    const sockets = `${w3.socketPath}.d`;
    mkdirSync(sockets);
    symlinkSync(w3.socketPath, `${sockets}/worker.sock`);
    symlinkSync(w3.promoted.socketPath, `${sockets}/manager.sock`);
    const machine = { socketPath: `${sockets}/manager.sock` };
    const init = () => fixture.cluster.swarmctl(['init', '--encrypt', '--advertise-addr', w3.host.address], machine);
    expect((await init()).stderr).toMatch(/cannot encrypt, so nothing was changed.*wireguard-tools/s);
    await restart('w3');
    expect(await init()).toMatchObject({ code: 0, stdout: expect.stringContaining('has also joined') });
    expect(await fixture.cluster.mustSwarmctl(['info'], machine)).toMatch(/^Encryption:?\s+on$/m);
    await until('the rule against clear text', async () => {
      expect(await run('w3', 'nft', 'list table ip skep_encryption')).toContain('udp dport 7789 counter');
    });
  });
});
