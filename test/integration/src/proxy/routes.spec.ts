import { mkdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { eventually, type Load } from '@skep/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, containerOf, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { expectNoLostRequest } from '../losses.ts';

const fixture = clusterForFile('it-routes', { managers: 1, workers: 3 });
const PACE = { concurrency: 2, intervalMs: 30, newConnection: false, timeoutMs: 20_000 } as const;
/** Longer than a task without routes may wait for its stop signal, plus the second that the test image then takes. */
const SLOW_SECONDS = 7;
/** The test image's server, with a page that shows X-Forwarded-For, and a slow one that marks its start. */
const SERVER = [
  'sh',
  '-c',
  `cd /www/cgi-bin
printf '#!/bin/sh\\necho; echo $HTTP_X_FORWARDED_FOR\\n' > from
printf '#!/bin/sh\\ntouch /www/started; sleep ${SLOW_SECONDS}; exec /www/cgi-bin/index.cgi\\n' > long
chmod +x from long; exec /bin/web`,
];

const swarmctl = (...args: string[]) => fixture.cluster.mustSwarmctl(args);
const until = <T>(what: string, check: () => Promise<T>) => eventually(check, { timeoutMs: SETTLE_TIMEOUT_MS, what });
const urlOf = (node: string, path = '/') => `http://${fixture.cluster.node(node).host.address}${path}`;
const get = (node: string, host: string, path = '/') =>
  fixture.cluster.client.probe().get(urlOf(node, path), { headers: { host }, timeoutMs: 60_000 });
const update = (...args: string[]) => swarmctl('service', 'update', '--update-monitor', '200ms', ...args);

function create(name: string, ...options: string[]): Promise<string> {
  const route = ['--route', `host=${name}.test,port=80,tls=off`];
  return swarmctl('service', 'create', '--name', name, ...route, ...options, 'skep/web:1', ...SERVER);
}

/** The answers of the tasks to a number of requests. Any other outcome is an error. */
async function answers(node: string, host: string, count: number): Promise<{ hostname: string; version: string }[]> {
  const outcomes = await fixture.cluster.client.probe().getMany(urlOf(node), count, { headers: { host } });
  expect(outcomes.filter((outcome) => outcome.status !== 200)).toEqual([]);
  return outcomes.map(({ body }) => JSON.parse(body));
}

async function everyNodeReaches(host: string, taskCount: number): Promise<void> {
  for (const { name } of fixture.cluster.workers) {
    await until(`${name} reaches ${taskCount} tasks of ${host}`, async () => {
      expect(new Set((await answers(name, host, 9)).map(({ hostname }) => hostname)).size).toBe(taskCount);
    });
  }
}

async function mustLoseNothing(work: () => Promise<void>, host = 'web.test'): Promise<void> {
  const loads: Load[] = [];
  for (const { name } of fixture.cluster.workers) {
    const options = { ...PACE, headers: { host } };
    loads.push(await fixture.cluster.client.probe().startLoad(urlOf(name, '/health'), options));
  }
  try {
    await work();
  } finally {
    const summaries = await Promise.all(loads.map((load) => load.stop({ atLeast: 20 })));
    for (const summary of summaries) expectNoLostRequest(summary);
  }
}

beforeAll(async () => {
  await swarmctl('proxy', 'enable');
  await create('web', '--replicas', '3');
});

describe('a route', () => {
  it("leads from every node to every task, which sees the client's address", async () => {
    await everyNodeReaches('web.test', 3);
    expect((await get('w1', 'web.test', '/cgi-bin/from')).body.trim()).toBe(fixture.cluster.client.address);
  });

  it("reaches tasks on an internal network and on the host's", async () => {
    await swarmctl('network', 'create', '--internal', 'inside');
    await Promise.all([
      create('inner', '--network', 'inside'),
      swarmctl(
        ...['service', 'create', '--name', 'host', '--network', 'host', '--env', 'WEB_PORT=127.0.0.1:8081'],
        ...['--route', 'host=host.test,port=8081,tls=off', 'skep/web:1'],
      ),
    ]);
    await everyNodeReaches('inner.test', 1);
    await everyNodeReaches('host.test', 1);
    await swarmctl('service', 'rm', 'inner', 'host');
  });

  it('is open to a task through its node, but the path behind the proxy is not', async () => {
    const [task] = await fixture.running('web', 3);
    const worker = await fixture.workerOf(task);
    const inside = await worker.host.containerProbe(containerOf(task));
    expect((await inside.get(urlOf(worker.name), { headers: { host: 'web.test' } })).status).toBe(200);
    const other = fixture.cluster.workers.find((one) => one !== worker);
    const { stdout } = await other.host.exec(['nft', 'list', 'table', 'ip', 'skep_routes']);
    const [, meshPort] = /tcp dport (\d+) dnat/.exec(stdout);
    const { meshIndex } = (await fixture.nodes()).find(({ description }) => description?.hostname === other.name);
    expect((await worker.host.probe().get(`http://127.198.0.${meshIndex}:${meshPort}/health`)).status).toBe(200);
    await expect(inside.get(`http://10.198.0.${meshIndex}:${meshPort}/health`)).rejects.toThrow('ECONNREFUSED');
    const outside = fixture.cluster.client.probe();
    await expect(outside.get(`http://${other.host.address}:${meshPort}/health`)).rejects.toThrow('ECONNREFUSED');
  });

  it('changes without restarting a task', async () => {
    const before = (await fixture.running('web', 3)).map(containerOf);
    await update('--route-add', 'host=other.test,port=80,tls=off,compress,"set-header=X-Site: a, b"', 'web');
    await everyNodeReaches('other.test', 3);
    const url = urlOf('w1');
    const { stdout } = await fixture.cluster.client.exec(['curl', '-si', '--noproxy', '*', '-HHost:other.test', url]);
    expect(stdout).toContain('x-site: a, b\r\n');
    await update('--route-rm', 'other.test', 'web');
    await until('the route is gone', async () => expect((await get('w2', 'other.test')).status).toBe(404));
    expect((await fixture.running('web', 3)).map(containerOf)).toEqual(before);
  });

  it('loses no request to a wrong port, or to a release that changes both ports', async () => {
    const routeTo = (port) => ['--route-add', `host=web.test,port=${port},tls=off`];
    await mustLoseNothing(async () => {
      await update('--detach', ...routeTo(81), '--env-add', 'WEB_PORT=127.0.0.1:81', 'web');
      await until('the new task says where it listens', async () => {
        const reports = (await fixture.tasks('web')).map(({ status }) => status.routePorts);
        expect(reports).toContainEqual({ open: [], closed: [81], lost: [], listeners: ['127.0.0.1:81'] });
      });
      expect(await swarmctl('route', 'ls')).toContain(' 2/3 ');
      await update(...routeTo(82), '--env-add', 'WEB_PORT=82', 'web');
    });
    await everyNodeReaches('web.test', 3);
  });

  it('stays with a renamed service until its successor answers, and fails a release on the wrong port', async () => {
    const file = `${fixture.cluster.client.directory}/blog.json`;
    const deploy = (name, port, ...flags) => {
      const service = {
        image: 'skep/web:1',
        environment: { WEB_PORT: port },
        deploy: { update_config: { monitor: '1s' } },
        'x-routes': ['blog.test:80,tls=off'],
      };
      writeFileSync(file, JSON.stringify({ services: { [name]: service } }));
      return fixture.cluster.swarmctl([
        'stack',
        'deploy',
        '--no-resolve-image',
        '--prune',
        '-c',
        file,
        ...flags,
        'blog',
      ]);
    };
    expect(await deploy('web', '80')).toMatchObject({ code: 0 });
    await everyNodeReaches('blog.test', 1);
    await mustLoseNothing(async () => {
      expect(await deploy('site', '127.0.0.1:80', '--rollback-on-failure', '--timeout', '12s')).toMatchObject({
        code: 3,
        stderr: expect.stringMatching(
          /blog_site has not converged.*listens on 127\.0\.0\.1:80[^]*was rolled back.*\n$/,
        ),
      });
      expect(await deploy('site', '80')).toMatchObject({ code: 0 });
      expect(await swarmctl('service', 'ls')).not.toContain('blog_web');
    }, 'blog.test');
    await swarmctl('stack', 'rm', 'blog');
  });

  it('rolls back a release that passes its health check and answers 500, with visitors or without', async () => {
    const { client } = fixture.cluster;
    const file = `${client.directory}/till.json`;
    const deploy = (status, options = '', ...flags) => {
      const page = `printf '#!/bin/sh\\necho HTTP/1.0 ${status}; echo\\n' > /www/cgi-bin/pay`;
      const web = {
        image: 'skep/web:1',
        command: ['sh', '-c', `${page}; chmod +x /www/cgi-bin/pay; exec /bin/web`],
        healthcheck: { test: 'wget -qO- http://127.0.0.1/health', interval: '1s' },
        deploy: { rollback_config: { monitor: '200ms' } },
        'x-routes': [`till.test:80,tls=off${options}`],
      };
      writeFileSync(file, JSON.stringify({ services: { web } }));
      return fixture.cluster.swarmctl([
        'stack',
        'deploy',
        '--no-resolve-image',
        '--rollback-on-failure',
        ...flags,
        '-c',
        file,
        'till',
      ]);
    };
    const json = async (...args) => JSON.parse(await swarmctl(...args, '--format', 'json'));
    expect(await deploy('200 OK')).toMatchObject({ code: 0 });
    const options = { ...PACE, intervalMs: 100, headers: { host: 'till.test' } };
    const load = await client.probe().startLoad(urlOf('w1', '/cgi-bin/pay?card=1'), options);
    try {
      await until('the leader has counted good answers', async () => {
        const rows = await json('stats', '--by', 'route', '--no-stream');
        expect(rows.find(({ route }) => route === 'till.test').requestCount).toBeGreaterThan(30);
      });
      const { code, stderr } = await deploy('500 Broken');
      expect(stderr).toMatch(
        /5xx answers to (\d+) of \1 requests.*\nFailed paths: "\/cgi-bin\/pay"\n[^]*was rolled back/,
      );
      expect(code).toBe(3);
    } finally {
      await load.stop();
    }
    expect((await get('w1', 'till.test', '/cgi-bin/pay')).status).toBe(200);
    const tasks = await fixture.tasks('till_web');
    const [bad, restored] = [2, 3].map((version) => tasks.find(({ specVersion }) => specVersion === version));
    expect(restored.status.runningSinceMs - bad.status.runningSinceMs).toBeLessThan(30_000);
    expect(await json('route', 'errors', 'till.test')).toContainEqual(
      expect.objectContaining({ path: '/cgi-bin/pay', status: 500, taskId: bad.id, revision: 2 }),
    );

    // Without visitors, the route's check finds the same fault.
    const checked = ',check=/cgi-bin/pay,allow=192.0.2.1';
    expect(await deploy('200 OK', checked)).toMatchObject({ code: 0 });
    expect(await deploy('500 Quiet', checked, '--timeout', '10s')).toMatchObject({
      code: 3,
      stderr: expect.stringMatching(/release waits[^]*till.test of till_web keeps answering 500[^]*was rolled back/),
    });
    await swarmctl('stack', 'rm', '--detach', 'till');
  });

  it('shows a maintenance page on every node once the command returns, through a deploy and a rollback', async () => {
    const { client, workers } = fixture.cluster;
    const [file, page] = [`${client.directory}/shop.json`, `${client.directory}/page.html`];
    const deploy = (...hosts) => {
      const routes = hosts.map((host) => `${host}:80,tls=off`);
      const web = { image: 'skep/web:1', deploy: { update_config: { monitor: '200ms' } }, 'x-routes': routes };
      writeFileSync(file, JSON.stringify({ services: { web } }));
      return fixture.cluster.swarmctl(['stack', 'deploy', '--no-resolve-image', '-c', file, 'shop']);
    };
    const turn = (...args) => swarmctl('stack', 'maintenance', ...args, 'shop');
    const expectAll = async (host, answer) =>
      expect(await Promise.all(workers.map(({ name }) => get(name, host)))).toMatchObject(workers.map(() => answer));
    const closed = { status: 503, body: '\uFEFFBientôt, 100%' };
    writeFileSync(page, closed.body);
    expect(await deploy('shop.test')).toMatchObject({ code: 0 });
    await mustLoseNothing(async () => {
      await turn('on', '--page', page);
      await expectAll('shop.test', closed);
      const deployed = await deploy('shop.test', 'new.test');
      expect(deployed).toMatchObject({ code: 0, stderr: expect.stringMatching(/new\.test.*in maintenance/) });
      await until('the new route has the page', () => expectAll('new.test', closed));
      await swarmctl('stack', 'rollback', 'shop');
      await expectAll('shop.test', closed);
      expect((await fixture.cluster.swarmctl(['status'])).stdout).toContain('In maintenance:\n  shop: ');
      const obstacle = `${workers[0].stateDirectory}/worker/network-state.json.new`;
      await until('w1 cannot save its state', async () => mkdirSync(obstacle));
      await until('the command reports it', () =>
        expect(turn('off', '--timeout', '2s')).rejects.toThrow(/w1: .*cannot save it/),
      );
      rmdirSync(obstacle);
      await turn('off');
      await expectAll('shop.test', { status: 200 });
      await turn('on', '--allow', client.address);
      await expectAll('shop.test', { status: 200 });
    });
  });

  it('loses no request to rolling updates or a drained node', async () => {
    await mustLoseNothing(async () => {
      await update('--update-order', 'stop-first', '--image', 'skep/web:2', 'web');
      await update('--update-order', 'start-first', '--image', 'skep/web:1', 'web');
      await swarmctl('node', 'update', '--availability', 'drain', 'w1');
      await until('three tasks run, none on w1', async () => {
        const running = (await fixture.tasks('web')).filter(({ status }) => status.state === 'running');
        const nodes = await Promise.all(running.map(async (task) => (await fixture.workerOf(task)).name));
        expect(nodes.map((name) => name === 'w1')).toEqual([false, false, false]);
      });
    });
  });

  it('lets a slow request finish before the stop signal', async () => {
    await create('slow', '--update-order', 'start-first');
    await everyNodeReaches('slow.test', 1);
    // The drained node has no task, so the request crosses the mesh.
    const slow = get('w1', 'slow.test', '/cgi-bin/long');
    await until('the request has started', async () =>
      expect((await get('w2', 'slow.test', '/started')).status).toBe(200),
    );
    const [answer] = await Promise.all([slow, update('--image', 'skep/web:2', 'slow')]);
    expect([answer.status, JSON.parse(answer.body).version]).toEqual([200, '1']);
    await swarmctl('service', 'rm', 'slow');
  });

  it('follows the weight of a canary', async () => {
    await update('--detach', '--update-canary', '1', '--canary-percent', '80', '--image', 'skep/web:2', 'web');
    await until('the canary gets 80% of the requests', async () => {
      const count = (await answers('w1', 'web.test', 50)).filter(({ version }) => version === '2').length;
      expect(Math.abs(count - 40)).toBeLessThanOrEqual(3);
    });
  });

  it('is served only by the nodes that match the constraint', async () => {
    await swarmctl('proxy', 'enable', '--constraint', 'node.hostname==w1');
    for (const name of ['w2', 'w3']) {
      await until(`${name} has no proxy`, () => expect(get(name, 'web.test')).rejects.toThrow('ECONNREFUSED'));
    }
    await answers('w1', 'web.test', 20);
  });

  it('is served without a manager, and while the worker restarts', async () => {
    const w1 = fixture.cluster.node('w1');
    const options = { ...PACE, headers: { host: 'web.test' } };
    const load = await fixture.cluster.client.probe().startLoad(urlOf('w1', '/health'), options);
    await swarmctl('stack', 'maintenance', 'on', 'shop');
    await w1.kill();
    const ending = await fixture.cluster.swarmctl(['stack', 'maintenance', 'off', '--timeout', '500ms', 'shop']);
    expect(ending).toMatchObject({ code: 3, stderr: expect.stringContaining('w1: ') });
    await fixture.cluster.managers[0].kill();
    await answers('w1', 'web.test', 10);
    expectNoLostRequest(await load.stop({ atLeast: 20 }));
    // As after a reboot, the path must come back from the saved state.
    await w1.host.exec(['nft', 'delete', 'table', 'ip', 'skep_routes']);
    await expect(answers('w1', 'web.test', 1)).rejects.toThrow();
    await w1.start();
    await until('w1 serves again', () => answers('w1', 'web.test', 10));
    expect((await get('w1', 'shop.test')).body).toContain('Down for maintenance');
  });
});
