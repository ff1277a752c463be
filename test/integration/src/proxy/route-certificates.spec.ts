// Certificates of routes, from a real ACME authority to a client of each node's HAProxy.
import { readFileSync, writeFileSync } from 'node:fs';
import { buildTestImage, eventually, LabCluster } from '@skep/testing';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { selfSigned, startDns, startDnsProvider, startPebble } from './pebble.ts';

const WAIT = { timeoutMs: 90_000, intervalMs: 250 };
const WITH_NAMES = 'mount --bind "$0/hosts" /etc/hosts && mount --bind "$0/resolv.conf" /etc/resolv.conf && exec "$@"';

let cluster: LabCluster;
let dns;
let pebble;
let forwardProxy;
let provider;
let startManager;

const swarmctl = (...args) => cluster.mustSwarmctl(args);
const addRoute = (route) => swarmctl('service', 'update', '--detach', '--route-add', route, 'web');

beforeAll(async () => {
  const image = await buildTestImage();
  cluster = await LabCluster.create({ name: 'route-certs', managerCount: 3, workerCount: 3, images: [image] });
  const { client, managers, workers } = cluster;
  // The leader's check and the authority's validation arrive at different nodes.
  const hostsFile = `${client.directory}/hosts`;
  writeFileSync(hostsFile, `127.0.0.1 localhost\n${workers[0].host.address} app.test slow.test late.test\n`);
  writeFileSync(`${client.directory}/resolv.conf`, `nameserver ${client.address}\n`);
  writeFileSync(`${client.directory}/tinyproxy.conf`, 'Port 3128\nLogLevel Connect\n');
  forwardProxy = await client.spawn(['stdbuf', '-oL', 'tinyproxy', '-d', '-c', `${client.directory}/tinyproxy.conf`], {
    what: 'tinyproxy',
  });
  const environment = { https_proxy: `${client.address}:3128`, http_proxy: `${client.address}:3128`, no_proxy: '' };
  startManager = (manager) =>
    manager.start(environment, ['unshare', '--mount', 'sh', '-c', WITH_NAMES, client.directory]);
  const restart = async (manager) => {
    await manager.stop();
    await startManager(manager);
  };
  [dns, pebble, provider] = await Promise.all([
    startDns(client, workers[1].host.address),
    startPebble(client, 14000, 86_400),
    startDnsProvider(client, 'skep:right-password'),
    ...managers.map(restart),
  ]);
  await eventually(() => swarmctl('proxy', 'enable', '--email', 'admin@example.com', ...pebble.flags), {
    ...WAIT,
    what: 'the proxy is enabled',
  });
  await swarmctl('service', 'create', '--name', 'web', '--route', 'host=own.test,tls=internal', image.reference);
});

afterAll(() => cluster?.destroy());

async function findLeader() {
  const nodes = await cluster.swarmctlJson(['node', 'ls']);
  return cluster.node(nodes.find(({ manager }) => manager?.leader).description.hostname);
}

/** Requests the host from every node until all verify against the root and agree. Returns the serial number. */
function servedSerial(host, rootFile) {
  const serialAt = async ({ host: { address } }) => {
    const curl = ['curl', '--silent', '--show-error', '--fail', '--max-time', '5', '--noproxy', '*'];
    const target = ['--cacert', rootFile, '--resolve', `${host}:443:${address}`, `https://${host}/`];
    const { code, stdout, stderr } = await cluster.client.exec([...curl, '--write-out', '%{certs}', ...target]);
    if (code !== 0) throw new Error(stderr);
    return /^Serial Number:(.+)$/m.exec(stdout)[1];
  };
  const agreedSerial = async () => {
    const serials = new Set(await Promise.all(cluster.workers.map(serialAt)));
    return serials.size === 1 && [...serials][0];
  };
  return eventually(agreedSerial, { ...WAIT, what: `every node serves ${host}` });
}

it("serves tls=internal and a user's wildcard without contacting the authority", async () => {
  const rootFile = `${cluster.client.directory}/internal.crt`;
  writeFileSync(rootFile, await swarmctl('proxy', 'ca'));
  await servedSerial('own.test', rootFile);

  const { certificate, key } = await selfSigned(`${cluster.client.directory}/wildcard`, 'DNS:*.app.test');
  await Promise.all([swarmctl('secret', 'create', 'chain', certificate), swarmctl('secret', 'create', 'key', key)]);
  await addRoute('host=*.app.test,cert=chain,key=key');
  await servedSerial('any.app.test', certificate);
  expect(pebble.counts()).toEqual({ accounts: 0, orders: 0, certificates: 0 });
});

it('refuses an ACME wildcard outside the DNS zones with the exit code of invalid input', async () => {
  const file = `${cluster.client.directory}/wild.yml`;
  writeFileSync(file, JSON.stringify({ services: { web: { image: 'skep/web:1', 'x-routes': ['*.wild.test:80'] } } }));
  for (const command of [
    'service update --route-add *.wild.test web',
    `stack deploy --no-resolve-image -c ${file} wild`,
  ]) {
    const { code, stderr } = await cluster.swarmctl(command.split(' '));
    expect([code, stderr]).toEqual([2, expect.stringContaining('--dns-zone')]);
  }
});

it('serves three nodes with one order, and keeps the certificate for a route that returns', async () => {
  await addRoute('app.test:80');
  const serial = await servedSerial('app.test', pebble.rootFile);
  await swarmctl('service', 'update', '--detach', '--route-rm', 'app.test', 'web');
  await addRoute('app.test:80');
  expect(await servedSerial('app.test', pebble.rootFile)).toBe(serial);
  expect(pebble.counts()).toEqual({ accounts: 1, orders: 1, certificates: 1 });
  expect(await swarmctl('cluster', 'inspect')).not.toMatch(/PRIVATE KEY|proxyKeys/);
});

it("reaches the authority through the managers' HTTP proxy, but checks the host directly", () => {
  const log = readFileSync(forwardProxy.logFile, 'utf8');
  expect(log).toContain(`CONNECT ${cluster.client.address}:14000`);
  expect(log).not.toContain('app.test');
});

it('finishes the order of a leader that is killed in the middle of it', async () => {
  const leader = await findLeader();
  // Without DNS, the authority cannot finish its validation.
  dns.signal('SIGSTOP');
  const adding = cluster.swarmctl(['service', 'update', '--detach', '--route-add', 'slow.test:80', 'web']);
  await eventually(() => pebble.counts().orders === 2, { timeoutMs: WAIT.timeoutMs, what: 'the second order' });
  await leader.kill();
  expect(pebble.counts().certificates).toBe(1);
  dns.signal('SIGCONT');
  await adding;

  await servedSerial('slow.test', pebble.rootFile);
  expect(pebble.counts()).toEqual({ accounts: 1, orders: 2, certificates: 2 });
  await startManager(leader);
});

it('orders again on request after a refusal, but not for a valid certificate', async () => {
  const setAddress = (action, body) =>
    cluster.client.exec(['curl', '--noproxy', '*', '--data', JSON.stringify(body), `http://127.0.0.1:8055/${action}`]);
  await setAddress('add-a', { host: 'late.test', addresses: [cluster.client.address] });
  await addRoute('late.test:80');
  const isRefused = async () => (await swarmctl('route', 'ls')).includes('refused the order');
  await eventually(isRefused, { ...WAIT, what: 'a refusal' });
  await setAddress('clear-a', { host: 'late.test' });
  expect(await swarmctl('route', 'retry', 'late.test')).toContain('Ordering a certificate for late.test');
  await servedSerial('late.test', pebble.rootFile);
  const again = await cluster.swarmctl(['route', 'retry', 'late.test']);
  expect(again).toMatchObject({ code: 1, stderr: expect.stringContaining('has a valid certificate') });
});

it('moves to another authority, and renews its short-lived certificates', async () => {
  const shortLived = await startPebble(cluster.client, 14002, 15);
  await swarmctl('proxy', 'enable', ...shortLived.flags);
  const first = await servedSerial('app.test', shortLived.rootFile);
  const isRenewed = async () => (await servedSerial('app.test', shortLived.rootFile)) !== first;
  await eventually(isRenewed, { ...WAIT, what: 'a renewal' });
  expect(pebble.counts().orders).toBe(4);
});

it('issues and renews a wildcard by DNS-01, with port 80 closed and the leader killed halfway', async () => {
  const { client } = cluster;
  const others = ['app.test', 'slow.test', 'late.test'].flatMap((host) => ['--route-rm', host]);
  await swarmctl('service', 'update', '--detach', ...others, 'web');
  const chain = 'chain out { type filter hook output priority 0; tcp dport 80 drop; }';
  expect(await client.exec(['nft', `table inet closed { ${chain}; }`])).toMatchObject({ code: 0 });
  const authority = await startPebble(client, 14004, 24);
  const enable = async (secret) => {
    writeFileSync(`${client.directory}/${secret}`, `skep:${secret}-password\n`);
    await swarmctl('secret', 'create', secret, `${client.directory}/${secret}`);
    const flags = ['--dns-zone', 'app.test', '--dns-provider', provider.url, '--dns-secret', secret];
    return cluster.swarmctl(['proxy', 'enable', ...authority.flags, ...flags]);
  };
  const settings = async () => JSON.parse(await swarmctl('proxy', 'status', '--format', 'json')).settings;
  const untilRecords = (count) =>
    eventually(async () => (await provider.records()).length === count, { ...WAIT, what: `${count} TXT records` });

  const before = await settings();
  expect(await enable('wrong')).toMatchObject({ code: 1, stderr: expect.stringContaining('status 401') });
  expect(await settings()).toEqual(before);
  expect(await enable('right')).toMatchObject({ code: 0 });
  expect(await provider.records()).toEqual([]);

  const leader = await findLeader();
  await swarmctl('service', 'update', '--detach', '--route-add', '*.app.test:80', '--route-add', 'www.app.test', 'web');
  await untilRecords(1);
  await leader.kill();
  expect(authority.counts()).toMatchObject({ orders: 1, certificates: 0 });
  await servedSerial('any.app.test', `${client.directory}/wildcard.crt`);

  const first = await servedSerial('any.app.test', authority.rootFile);
  expect(await servedSerial('www.app.test', authority.rootFile)).toBe(first);
  await untilRecords(0);
  expect(authority.counts()).toMatchObject({ orders: 1, certificates: 1 });

  const isRenewed = async () => (await servedSerial('any.app.test', authority.rootFile)) !== first;
  await eventually(isRenewed, { ...WAIT, what: 'a renewal' });
  await untilRecords(0);
  expect(authority.counts()).toMatchObject({ orders: 2, certificates: 2 });
});
