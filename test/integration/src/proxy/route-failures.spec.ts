// What clients of a route see while tasks die and nodes go. It uses the first `haproxy` on the PATH.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { eventually, LOSS_MARK } from '@skep/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, containerOf, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { expectNoLostRequest } from '../losses.ts';

const fixture = clusterForFile('it-route-failures', { managers: 1, workers: 3 });
const HOST = 'pay.test';
/** A loopback address of the machine that runs the balancer, which no node could learn by itself. */
const VISITOR = '127.0.0.77';

/** The test image's server. "charge" notes its query, and answers when the file "hold" is gone. */
const SERVER = [
  'sh',
  '-c',
  `cd /www/cgi-bin
printf '#!/bin/sh\\necho; echo $HTTP_X_FORWARDED_FOR\\n' > from
printf '#!/bin/sh\\necho $QUERY_STRING $(hostname) >> /books/charges
while [ -e /books/hold ]; do sleep 0.05; done; echo; echo paid\\n' > charge
chmod +x from charge; exec /bin/web`,
];

let books;
const swarmctl = (...args) => fixture.cluster.mustSwarmctl(args);
const until = (what, check) => eventually(check, { timeoutMs: SETTLE_TIMEOUT_MS, what });
const addressOf = (node) => fixture.cluster.node(node).host.address;
const charges = () =>
  readFileSync(`${books}/charges`, 'utf8')
    .split('\n')
    .filter(Boolean)
    .map((line) => line.split(' '));

/** The status of each request, one after the other on one connection. curl repeats one if the proxy invites it to. */
async function curl(to, paths, ...options) {
  const urls = paths.flatMap((path) => ['-o', '/dev/null', `https://${HOST}${path}`]);
  const flags = ['-sk', '--noproxy', '*', '--connect-to', `::${to}:443`, '-m', '100', '-w', '%{http_code}\n'];
  const { stdout } = await fixture.cluster.client.exec(['curl', ...flags, ...options, ...urls], { timeoutMs: 120_000 });
  return stdout.trim().split('\n').map(Number);
}

async function everyReplicaServes() {
  await fixture.running('pay', 3);
  await until('three replicas serve', async () => expect(await swarmctl('route', 'ls')).toMatch(/ 3\/3 .*Expires/));
}

/** Starts POSTs on used connections, and resolves when tasks have them all. They wait there. */
async function holdCharges(node, ids) {
  writeFileSync(`${books}/hold`, '');
  const answers = ids.map(
    async (id) => (await curl(addressOf(node), ['/cgi-bin/from', `/cgi-bin/charge?${id}`], '-d', 'x'))[1],
  );
  await until('the tasks have the charges', () =>
    expect(charges().map(([id]) => id)).toEqual(expect.arrayContaining(ids)),
  );
  return answers;
}

const hostnameOf = (task) => containerOf(task).slice(0, 12);
const handlerOf = (id) => charges().find(([noted]) => noted === id)[1];

beforeAll(async () => {
  books = `${fixture.cluster.client.directory}/books`;
  mkdirSync(books, { recursive: true });
  writeFileSync(`${books}/charges`, '');
  await swarmctl('proxy', 'enable', '--proxy-protocol-from', fixture.cluster.client.address);
  await swarmctl(
    ...['service', 'create', '--name', 'pay', '--replicas', '3', '--restart-delay', '100ms'],
    ...['--route', `${HOST}:80,tls=internal`, '--route', 'plain.test:80,tls=off'],
    ...['--mount', `type=bind,source=${books},target=/books`, 'skep/web:1', ...SERVER],
  );
  await everyReplicaServes();
  for (const { name } of fixture.cluster.workers) {
    await until(`${name} serves`, async () => expect(await curl(addressOf(name), ['/health'])).toEqual([200]));
  }
});

describe('a route', () => {
  it('has no POST handled twice while replicas are killed', async () => {
    for (const round of [0, 1, 2]) {
      const ids = Array.from({ length: 12 }, (_, index) => `kill-${round}-${index}`);
      const answers = await holdCharges('w1', ids);
      const victim = (await fixture.running('pay', 3)).find((task) => hostnameOf(task) === handlerOf(ids[0]));
      await (await fixture.workerOf(victim)).host.engine.request('POST', `/containers/${containerOf(victim)}/kill`);
      expect(await answers[0]).toBe(502);
      rmSync(`${books}/hold`);
      expect(await Promise.all(answers)).toEqual(ids.map((id) => (handlerOf(id) === hostnameOf(victim) ? 502 : 200)));
      await until('the replica has ended', async () =>
        expect((await fixture.runningTasks('pay')).map(({ id }) => id)).not.toContain(victim.id),
      );
      await everyReplicaServes();
    }
    expect(charges()).toHaveLength(36);
  });

  it("loses no request behind a balancer while a node drains and stops, and sees the client's address", async () => {
    const { client, workers } = fixture.cluster;
    // HAProxy also uses "inter" as the deadline of a check's TLS handshake, which is slow on a busy machine.
    const options = 'send-proxy-v2 check inter 5s fastinter 200ms fall 2';
    const servers = (port) => workers.map(({ name }) => `server ${name} ${addressOf(name)}:${port} ${options}`);
    const config = [
      'defaults\nmode tcp\nbalance roundrobin\nretries 0\ntimeout connect 5s\ntimeout client 1m\ntimeout server 1m',
      'option httpchk GET /.well-known/skep/health\ntimeout check 10s',
      ...['listen http\nbind :80', ...servers(80)],
      // These checks have neither a server name nor a PROXY header.
      ...['listen https\nbind :443', ...servers(443).map((line) => `${line} port 443 check-ssl verify none`)],
      'listen statistics\nmode http\nbind 127.0.0.1:8404\nstats uri /\n',
    ];
    writeFileSync(`${client.directory}/balancer.cfg`, config.join('\n'));
    const balancer = await client.spawn(['haproxy', '-db', '-f', `${client.directory}/balancer.cfg`]);
    const statesOf = async (node) => {
      const rows = (await client.probe().get('http://127.0.0.1:8404/;csv')).body
        .split('\n')
        .map((row) => row.split(','));
      return rows.filter((cells) => cells[1] === node).map((cells) => `${cells[17]} ${cells[37]} ${cells[4]}`);
    };
    await until('the checks pass', async () => expect(await statesOf('w3')).toEqual(['UP 200 0', 'UP 200 0']));
    const from = ['curl', '-sk', '--noproxy', '*', '--interface', VISITOR, '--connect-to', '::127.0.0.1:'];
    for (const url of [`https://${HOST}`, 'http://plain.test']) {
      const { stdout } = await client.exec([...from, '-H', 'X-Forwarded-For: 10.0.0.1', `${url}/cgi-bin/from`]);
      expect(stdout.trim()).toBe(VISITOR);
    }
    const pace = { concurrency: 6, intervalMs: 40, timeoutMs: 20_000, headers: { host: 'plain.test' } };
    const loads = await Promise.all(
      [false, true].map((newConnection) =>
        client.probe().startLoad('http://127.0.0.1/health', { ...pace, newConnection }),
      ),
    );
    let isRunning = true;
    const secure = (async () => {
      const statuses = new Set();
      while (isRunning)
        for (const status of await curl('127.0.0.1', Array(20).fill('/health'), '--rate', '20/s')) statuses.add(status);
      return [...statuses];
    })();
    try {
      await swarmctl('node', 'update', '--availability', 'drain', 'w3');
      await until('w3 has no task and no connection', async () => {
        const nodes = await Promise.all((await fixture.runningTasks('pay')).map((task) => fixture.workerOf(task)));
        expect(nodes.map(({ name }) => name === 'w3')).toEqual([false, false, false]);
        expect(await statesOf('w3')).toEqual(['DOWN 503 0', 'DOWN 503 0']);
      });
      await fixture.cluster.lab.crash(fixture.cluster.node('w3').host);
      await until('w3 is down', async () => expect(await swarmctl('node', 'ls')).toMatch(/w3 .*Down/));
    } finally {
      isRunning = false;
      for (const load of loads) expectNoLostRequest(await load.stop({ atLeast: 20 }));
      expect.soft(await secure, `${LOSS_MARK} requests over TLS`).toEqual([200]);
      await balancer.stop();
    }
  });

  it('answers 502 for a task on a lost node when it leaves the route, and not 504 at the timeout', async () => {
    await everyReplicaServes();
    const ids = Array.from({ length: 12 }, (_, index) => `lost-${index}`);
    const answers = await holdCharges('w1', ids);
    const doomed = [];
    for (const task of await fixture.running('pay', 3)) {
      if ((await fixture.workerOf(task)).name === 'w2') doomed.push(hostnameOf(task));
    }
    await fixture.cluster.lab.crash(fixture.cluster.node('w2').host);
    rmSync(`${books}/hold`);
    const expected = ids.map((id) => (doomed.includes(handlerOf(id)) ? 502 : 200));
    expect(expected).toContain(502);
    expect(await Promise.all(answers)).toEqual(expected);
  });
});
