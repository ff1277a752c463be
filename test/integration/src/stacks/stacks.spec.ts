import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import { eventually } from '@skep/testing';
import { afterAll, describe, expect, it } from 'vitest';
import { clusterForFile, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';

const fixture = clusterForFile('stacks', { managers: 1, workers: 2 });
const directory = mkdtempSync(path.join(tmpdir(), 'skep-stacks-'));
afterAll(() => rmSync(directory, { recursive: true }));

const QUICK = 'stop_grace_period: 0s';
const UPDATES =
  'update_config: { parallelism: 0, monitor: 1s, failure_action: rollback }, ' +
  'rollback_config: { parallelism: 0, monitor: 1s }, restart_policy: { delay: 1s }';

function write(files: Record<string, string>): void {
  for (const [name, text] of Object.entries(files)) writeFileSync(path.join(directory, name), text);
}

const dockerApi = () => fixture.cluster.node('m1').dockerApiSocketPath;
const stack = (verb: string, name: string, ...flags: string[]) =>
  fixture.cluster.swarmctl([
    'stack',
    verb,
    '-c',
    path.join(directory, `${name}.yml`),
    '--no-resolve-image',
    ...flags,
    name,
  ]);
const must = (...args: string[]) => fixture.cluster.mustSwarmctl(args);
const taskIds = async (service: string) => (await fixture.runningTasks(service)).map(({ id }) => id).sort();

async function deploy(name: string, ...flags: string[]): Promise<string> {
  const { code, stdout, stderr } = await stack('deploy', name, ...flags);
  expect(code, stderr).toBe(0);
  return stdout;
}

it('starts members that are healthy only once they reach each other', async () => {
  const member = (peer) =>
    `image: skep/web:1, ${QUICK}, healthcheck: { test: "wget -qO- http://${peer}/health", interval: 1s, retries: 60 }`;
  write({
    'peers.yml': `
services:
  one: { ${member('two')}, x-reach-starting: true, deploy: { ${UPDATES} } }
  two: { ${member('one')}, deploy: { ${UPDATES}, endpoint_mode: dnsrr, labels: [com.skep.reach-starting=true] } }
`,
  });
  await deploy('peers');
  expect([...(await taskIds('peers_one')), ...(await taskIds('peers_two'))]).toHaveLength(2);
  await must('stack', 'rm', 'peers');
});

describe('a stack with a secret and a config', () => {
  const compose = (deployKeys = 'replicas: 2') => `
services:
  web:
    image: skep/web:1
    command: [sh, -c, "grep -qv bad /run/secrets/key && sleep 1000"]
    stop_grace_period: 1s
    secrets: [key]
    configs: [page]
    deploy: { ${deployKeys}, ${UPDATES} }
secrets: { key: { file: ./key } }
configs: { page: { file: ./page } }
`;
  const content = () => must('exec', 'shop_web.1', 'cat', '/run/secrets/key', '/page');

  it('plans and rolls out new content', async () => {
    write({ 'shop.yml': compose(), key: 'key1 ', page: 'page1' });
    await deploy('shop');
    const first = await taskIds('shop_web');
    expect((await stack('plan', 'shop')).code).toBe(0);
    write({ 'shop.yml': compose('replicas: 3, labels: { tier: front }') });
    expect((await stack('plan', 'shop')).stdout).toMatch(/restarts nothing\n[^]*deploy\.replicas: 2 → 3/);
    write({ 'shop.yml': compose(), key: 'key2 ', page: 'page2' });
    const plan = await stack('plan', 'shop');
    expect(plan).toMatchObject({ code: 1, stdout: expect.stringContaining('shop_web: updated, restarts 2 tasks') });
    expect(JSON.parse((await stack('plan', 'shop', '--format', 'json')).stdout)).toMatchObject({
      secrets: [{ name: 'shop_key.v2', deed: 'create' }],
      services: [{ name: 'shop_web', restartCount: 2 }],
    });
    expect(await taskIds('shop_web')).toEqual(first);
    expect(await deploy('shop')).toContain('secret shop_key.v2: created\nconfig shop_page.v2: created\n');
    expect(await content()).toBe('key2 page2');
  });

  it('gets the old content back in an automatic or manual rollback', async () => {
    write({ key: 'bad' });
    expect((await stack('deploy', 'shop')).code).toBe(3);
    await fixture.running('shop_web', 2);
    expect(await content()).toBe('key2 page2');
    await must('service', 'rollback', '--to', '1', 'shop_web');
    expect(await content()).toBe('key1 page1');
  });

  it('keeps what another checkout lacks', async () => {
    write({ 'shop.yml': compose('replicas: 2, labels: { token: "${TOKEN:-changeme}" }'), '.env': 'TOKEN=invented' });
    rmSync(path.join(directory, 'key'));
    write({ page: 'page1' });
    expect(await stack('deploy', 'shop')).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('keeps shop_key.'),
    });
    expect(await content()).toBe('key1 page1');
    rmSync(path.join(directory, '.env'));
    for (const verb of ['plan', 'deploy']) {
      const { code, stderr } = await stack(verb, 'shop');
      expect([code, stderr]).toEqual([verb === 'plan' ? 2 : 1, expect.stringContaining('variable TOKEN is not set')]);
      expect(stderr).not.toContain('invented');
    }
  });

  it('is gone when "stack rm" returns', async () => {
    await must('stack', 'rm', 'shop');
    const [containers] = await once(get({ socketPath: dockerApi(), path: '/containers/json?all=1' }), 'response');
    expect(await json(containers)).toEqual([]);
    for (const kind of ['service', 'secret', 'config', 'network']) expect(await must(kind, 'ls')).not.toContain('shop');
  });
});

describe('a stack that is built in the cluster', () => {
  it('reports every problem, and changes nothing', async () => {
    write({
      'bad.yml': `
services:
  a: { build: { dockerfile_inline: "FROM skep/web:1\\nCOPY absent /" }, volumes: ["data:/data"], secrets: [key] }
  b: { image: skep/web:1, networks: [edge] }
volumes: { data: { external: true } }
networks: { edge: { external: true } }
secrets: { key: { file: ./absent } }
`,
    });
    const { code, stderr } = await stack('deploy', 'bad', '--build');
    expect(code).toBe(2);
    expect(stderr).toMatch(
      /volume data: is external[^]*bad_a: the build failed[^]*network edge[^]*absent is missing[^]*4 problems/,
    );
    expect(await must('network', 'ls')).not.toContain('bad');
  });

  it('rolls only when the image changes, and rolls back to the old image', async () => {
    write({
      'app.yml': `services: { web: { build: ., ${QUICK}, deploy: { replicas: 2, ${UPDATES} } } }`,
      Dockerfile: 'FROM skep/web:1\nCOPY . /app\n',
      '.dockerignore': '*\n!mark\n',
      mark: 'one',
    });
    const content = () => must('exec', 'app_web.1', 'sh', '-c', 'cat /app/*');
    expect(await stack('deploy', 'app')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('Deploy with --build'),
    });
    await deploy('app', '--build');
    write({ ignored: 'x' });
    expect(await deploy('app', '--build')).toContain('app_web: unchanged');
    expect(await deploy('app')).toContain('app_web: unchanged');
    write({ mark: 'two' });
    expect(await deploy('app', '--build')).toContain('app_web: updated');
    expect(await content()).toBe('two');
    await must('service', 'rollback', 'app_web');
    expect(await content()).toBe('one');
    expect((await stack('deploy', 'app')).stderr).toContain('was rolled back');
    expect(await content()).toBe('one');
  });

  it('keeps the image of unchanged sources when the building node fails or returns', async () => {
    const buildNode = async () => {
      const [response] = await once(get({ socketPath: dockerApi(), path: '/build/node' }), 'response');
      return (await json(response)).Id;
    };
    const until = (what, check) => eventually(check, { what, timeoutMs: SETTLE_TIMEOUT_MS });
    const imageOnBothNodes = async () => {
      const { image } = (await fixture.runningTasks('app_web'))[0].spec.container;
      for (const { host } of fixture.cluster.workers) {
        await until('the second copy', () => host.engine.json('GET', `/images/${image}/json`));
      }
      return image;
    };
    // Each engine has imported a skep/web:1 of its own, so that base would change with the node.
    write({ Dockerfile: `FROM ${await imageOnBothNodes()}\nCOPY mark /app/\nRUN date >/built\n` });
    await deploy('app', '--build');
    await imageOnBothNodes();
    const first = await buildNode();
    const builder = fixture.cluster.node((await fixture.nodes()).find(({ id }) => id === first).description.hostname);
    await builder.kill();
    await until('its loss', async () => expect(await must('node', 'ls')).toContain('Down'));
    expect(await deploy('app', '--build')).toContain('app_web: unchanged');
    write({ mark: 'four' });
    expect(await deploy('app', '--build')).toContain('app_web: updated');
    await builder.start();
    await until('its return', async () => expect(await buildNode()).toBe(first));
    expect(await deploy('app', '--build')).toContain('app_web: unchanged');
    expect(await stack('plan', 'app', '--build')).toMatchObject({ code: 0 });
    expect(await must('exec', 'app_web.1', 'cat', '/app/mark')).toBe('four');
  });

  it('is removed in two steps with --detach', async () => {
    expect(await must('stack', 'rm', '--detach', 'app')).toContain('app_web: removed');
    await fixture.cluster.swarmctl(['stack', 'rm', 'app']);
    expect(await must('network', 'ls')).not.toContain('app_default');
  });
});
