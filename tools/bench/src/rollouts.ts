import { eventually, Lab, type LabHost, type TestImage } from '@skep/testing';
import { BenchCluster, enterTask } from './bench-cluster.ts';
import { buildBenchImages } from './bench-image.ts';
import type { BenchOptions } from './bench-options.ts';
import { startHaproxyBefore } from './proxies.ts';
import { type LoadOrigin, underLoads } from './steady-load.ts';
import { SwarmPeer } from './swarm.ts';
import { errorCount, parseWrkReport, wrkCommand } from './wrk.ts';

const REPLICAS = 3;
const PORT = 8_080;
const SETTLE_TIMEOUT_MS = 120_000;
/** An update is watched for this long after each replica; the default of 5 s would only make the benchmark longer. */
const MONITOR_MS = 500;
const DRAINED = ['w1', 'w2'] as const;

/**
 * Requests that fail during rolling updates and drains, with connections that are kept and with one for each request,
 * through the virtual address and through published ports; and the same for a Docker Swarm.
 */
export async function benchRollouts(options: BenchOptions): Promise<void> {
  const images = await buildBenchImages(['checked1', 'checked2']);
  console.log(`\nRollouts: ${options.updates} updates of ${REPLICAS} replicas, ${options.drains} drains of a node`);
  await benchOurs(options, images);
  await benchSwarmPeer(options, images);
}

async function benchOurs({ updates, drains }: BenchOptions, images: readonly TestImage[]): Promise<void> {
  const cluster = await BenchCluster.create({ name: 'bench-roll', managerCount: 3, workerCount: 3, images });
  const [first] = images;
  if (first === undefined) throw new Error('no image');
  try {
    const words = ['--publish', `published=${PORT},target=80`, '--update-monitor', `${MONITOR_MS}ms`];
    await cluster.createService('web', REPLICAS, [...words, first.reference]);
    const [client] = await cluster.createService('client', 1, ['--constraint', 'node.hostname==w3', first.reference]);
    if (client === undefined) throw new Error('no client');
    const inside = {
      host: client.node.host,
      enter: enterTask(client),
      url: `http://${await cluster.virtualIp('web')}`,
    };
    const outside = (node: string) => {
      return { host: cluster.lab.client, enter: [], url: `http://${cluster.lab.node(node).host.address}:${PORT}` };
    };
    const places: LoadOrigin[] = [
      { name: 'virtual IP, keep-alive', ...inside, mode: 'keep-alive' },
      { name: 'virtual IP, connection per request', ...inside, mode: 'connection-per-request' },
      { name: 'published port of w1, keep-alive', ...outside('w1'), mode: 'keep-alive' },
      { name: 'published port of w2, connection per request', ...outside('w2'), mode: 'connection-per-request' },
    ];
    await everyWayAnswers(places);
    await underLoads(`skep, ${updates} rolling updates, alternating stop-first and start-first`, places, async () => {
      for (let update = 1; update <= updates; update += 1) {
        const order = update % 2 === 0 ? 'start-first' : 'stop-first';
        const image = images[update % images.length]?.reference ?? '';
        await cluster.lab.mustSwarmctl(['service', 'update', '--update-order', order, '--image', image, 'web']);
      }
    });
    await underLoads(`skep, ${drains} drains`, places, async () => {
      for (let drain = 0; drain < drains; drain += 1) await drainOurs(cluster, DRAINED[drain % 2] ?? 'w1');
    });
  } finally {
    await cluster.destroy();
  }
}

/** Until its replicas run elsewhere; then the node may be chosen again. */
async function drainOurs(cluster: BenchCluster, node: string): Promise<void> {
  const setAvailability = (availability: string): Promise<string> =>
    cluster.lab.mustSwarmctl(['node', 'update', '--availability', availability, node]);
  await setAvailability('drain');
  await eventually(
    async () => {
      const running = await cluster.running('web', REPLICAS);
      if (running.some((one) => one.node.name === node)) throw new Error(`a replica is still on ${node}`);
      const { host } = cluster.lab.node(node);
      if ((await host.engine.list([])).some(({ State }) => State === 'running'))
        throw new Error('a replica is still stopping');
    },
    { timeoutMs: SETTLE_TIMEOUT_MS, what: `${node} is drained`, intervalMs: 100 },
  );
  await setAvailability('active');
}

/**
 * Without IPVS in the kernel a Swarm has neither virtual addresses nor a routing mesh, so ports are published in mode
 * host and haproxy stands before them, as who needs the client's address does it: with a check twice a second, and a
 * refused connection tried again elsewhere. Two replicas cannot share a node's port: updates are stop-first.
 */
async function benchSwarmPeer({ updates, drains }: BenchOptions, images: readonly TestImage[]): Promise<void> {
  const hosts = ['w1', 'w2', 'w3'].map((name) => ({ name, engine: true }));
  const lab = await Lab.create({ name: 'bench-roll-swarm', hosts, clients: ['client'], images });
  try {
    const swarm = await SwarmPeer.start(lab.hosts, 1);
    const references = images.map((image) => image.reference);
    const web = await swarm.createService({
      replicas: REPLICAS,
      port: PORT,
      image: references[0] ?? '',
      monitorMs: MONITOR_MS,
    });
    await everyNodeAnswers(lab.hosts, lab.host('client'));
    const front = { address: '127.0.0.1', port: PORT };
    const site = { host: lab.host('client'), enter: [] };
    await startHaproxyBefore(
      site,
      front,
      lab.hosts.map((host) => ({ address: host.address, port: PORT })),
    );
    const outside = { ...site, url: `http://${front.address}:${front.port}` };
    const places: LoadOrigin[] = [
      { name: 'haproxy to host ports, keep-alive', ...outside, mode: 'keep-alive' },
      { name: 'haproxy to host ports, connection per request', ...outside, mode: 'connection-per-request' },
    ];
    await everyWayAnswers(places);
    await underLoads(`Docker Swarm, ${updates} rolling updates, stop-first`, places, async () => {
      for (let update = 1; update <= updates; update += 1) {
        await swarm.updateImage(web, references[update % references.length] ?? '');
      }
    });
    await underLoads(`Docker Swarm, ${drains} drains`, places, async () => {
      for (let drain = 0; drain < drains; drain += 1) {
        const host = lab.host(DRAINED[drain % 2] ?? 'w1');
        await swarm.drain(host);
        await everyNodeAnswers(lab.hosts, lab.host('client'));
      }
    });
    swarm.close();
  } finally {
    await lab.destroy();
  }
}

async function everyWayAnswers(places: readonly LoadOrigin[]): Promise<void> {
  for (const { name, host, enter, url } of places) {
    const words = wrkCommand({ url, mode: 'connection-per-request', seconds: 1, connections: 1 });
    await eventually(
      async () => {
        const { stdout } = await host.exec([...enter, ...words]);
        const report = parseWrkReport(stdout);
        if (report.requests === 0 || errorCount(report) > 0) throw new Error(stdout);
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: `${name} responds` },
    );
  }
}

async function everyNodeAnswers(hosts: readonly LabHost[], client: LabHost): Promise<void> {
  for (const host of hosts) {
    await eventually(() => client.probe().get(`http://${host.address}:${PORT}/health`), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: `the replica on ${host.name} responds`,
    });
  }
}
