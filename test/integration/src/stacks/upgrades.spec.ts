// Upgrades from a registry with a password, and deploys of a new version, while a visitor writes and programs die.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { eventually, mustRunCommand, releasedProgram, useLocalRepository } from '@skep/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { startRegistries } from '../image-registry.ts';
import { expectNoneLost } from '../losses.ts';

const SCHEDULE = 'x-upgrade: { schedule: "*/5 * * * * *", restore_on_failure: true }';

/** The migration of a bad image deletes all rows, and its web server then exits. */
const composeFile = (image) => `
x-app: &app
  image: ${image}
  pull_policy: missing
  volumes: [data:/data]
  deploy: { placement: { constraints: [node.hostname == w2] }, update_config: { monitor: 3s } }
services:
  migrate:
    <<: *app
    command: [sh, -ec, 'touch /data/rows; [ "$$RELEASE" = "$\${RELEASE#bad}" ] || : > /data/rows']
  web:
    <<: *app
    command:
      - sh
      - -ec
      - |
        [ "$$RELEASE" = "$\${RELEASE#bad}" ]
        mkdir -p /site/cgi-bin; echo "$$RELEASE" > /site/index.html
        printf '%s\\n' '#!/bin/sh' 'echo "$$QUERY_STRING" >> /data/rows' \\
          'printf "Content-Length: 0\\r\\n\\r\\n"' > /site/cgi-bin/add
        chmod +x /site/cgi-bin/add
        exec httpd -f -p 80 -h /site
    init: true
    x-routes: ["host=shop.test,port=80,tls=off"]
    depends_on: { migrate: { condition: service_completed_successfully } }
volumes: { data: {} }
`;

const RECEIVER = `require('http').createServer((request, response) => request.on('end', () => response.end())
  .on('data', (chunk) => require('fs').appendFileSync(process.argv[1], chunk + '\\n'))).listen(8099)`;

describe("a stack's upgrades", () => {
  const fixture = clusterForFile('it-upgrades', { managers: 3, workers: 2 });
  const must = (...args) => fixture.cluster.mustSwarmctl(args);
  const until = (what, check) => eventually(check, { timeoutMs: 3 * SETTLE_TIMEOUT_MS, what });
  const get = (path) =>
    fixture.cluster.client
      .probe()
      .get(`http://${fixture.cluster.node('w1').host.address}${path}`, { headers: { host: 'shop.test' } });
  const inDirectory = (name) => `${fixture.cluster.client.directory}/${name}`;
  const messages = () => readFileSync(inDirectory('messages'), 'utf8');
  let registries, image, loggedIn;

  /** Built on w1, so w2 must pull it with the password. */
  async function publish(release) {
    const docker = ['docker', '-H', loggedIn.DOCKER_HOST];
    writeFileSync(inDirectory('image/Dockerfile'), `FROM skep/web:1\nENV RELEASE=${release}\nENTRYPOINT []`);
    await mustRunCommand([...docker, 'build', '-t', `${registries.open}/app:1`, inDirectory('image')]);
    await mustRunCommand([...docker, 'push', `${registries.open}/app:1`]);
  }

  /** The message names the registry, so that the lab lets the tag be resolved. */
  function deploy(more = '', verb = 'deploy') {
    writeFileSync(inDirectory('compose.yaml'), composeFile(image) + more);
    const flags = verb === 'deploy' ? ['--with-registry-auth', '--message', image] : [];
    return fixture.cluster.swarmctl(
      ['stack', verb, ...flags, '-c', inDirectory('compose.yaml'), 'shop'],
      undefined,
      loggedIn,
    );
  }

  /** Kills the leader in each of these phases, and checks afterwards that every acknowledged write is there. */
  async function underWrites(name, phases, hasEnded, begin = () => publish(name)) {
    const acknowledged = [];
    const done = new AbortController();
    const writing = (async () => {
      for (let count = 0; !done.signal.aborted; count += 1) {
        const { status } = await get(`/cgi-bin/add?${name}${count}`).catch(() => ({}));
        if (status === 200) acknowledged.push(`${name}${count}`);
        await new Promise((resolve) => setTimeout(resolve, 50));
      }
    })();
    try {
      await until('some writes', () => acknowledged.length > 5);
      await begin();
      for (const phase of phases) {
        await until(`the phase ${phase}`, async () => expect(await must('status').catch(String)).toMatch(phase));
        const leader = await fixture.leader();
        await leader.kill();
        await fixture.leader();
        await leader.start();
      }
      await until('the end of the operation', hasEnded);
      const count = acknowledged.length;
      await until('more writes', () => acknowledged.length > count + 5);
    } finally {
      done.abort();
      await writing;
    }
    const rows = (await must('exec', 'shop_web', 'cat', '/data/rows')).split('\n');
    expectNoneLost(
      'acknowledged writes',
      acknowledged.filter((row) => !rows.includes(row)),
    );
  }

  beforeAll(async () => {
    const { cluster } = fixture;
    registries = await startRegistries(cluster.client);
    image = `${registries.locked}/app:1`;
    for (const name of ['image', 'docker']) mkdirSync(inDirectory(name));
    const auths = { [registries.locked]: { auth: btoa('lab:lab-password') } };
    writeFileSync(inDirectory('docker/config.json'), JSON.stringify({ auths }));
    loggedIn = { DOCKER_CONFIG: inDirectory('docker'), DOCKER_HOST: `unix://${cluster.node('w1').host.dockerSocket}` };
    writeFileSync(inDirectory('messages'), '');
    await cluster.client.spawn([process.execPath, '-e', RECEIVER, inDirectory('messages')]);
    await must('notify', 'add', 'hook', `http://${cluster.client.address}:8099/`, '--delay', '1s', '--image-updates');
    await must('proxy', 'enable');
    await publish('first');
    expect(await deploy()).toMatchObject({ code: 0 });
  });

  it('are listed, planned, and refused without a repository', async () => {
    expect(await must('image', 'outdated', '--refresh', '--quiet')).toBe('');
    await publish('second');
    expect((await deploy('', 'plan')).stderr).toContain(`The tag ${image} has a newer image`);
    expect(await must('image', 'outdated', '--refresh')).toMatch(/shop +shop_web +\S+app:1 +20\d\d-/);
    expect(await must('status')).toMatch(/^No problems[^]*Images: +2 outdated/);
    await until('the news', () => messages().includes(`NEW IMAGE: ${image}, for `));
    const refusal = { code: 1, stderr: expect.stringContaining('--no-backup') };
    expect(await fixture.cluster.swarmctl(['stack', 'upgrade', 'shop'])).toMatchObject(refusal);
  });

  it('install an image that the next deploy keeps', async () => {
    await useLocalRepository(fixture.cluster, inDirectory('repository'));
    expect(await must('stack', 'upgrade', '--all')).toMatch(/shop +upgraded +migrate, web +\w{8}/);
    expect(await deploy(SCHEDULE)).toMatchObject({ code: 0 });
    expect((await get('/')).body).toBe('second\n');
  });

  it('install a good image on schedule', { tags: 'release' }, async () => {
    await underWrites('third', [/upgrade of shop.*backing up/, /upgrade of shop.*releasing/], () =>
      messages().includes('UPGRADED: shop.'),
    );
    expect((await get('/')).body).toBe('third\n');
  });

  it('take a bad image back with its data, and do not try it again', async () => {
    const { body } = await get('/');
    await underWrites('bad', [/upgrade of shop.*releasing/, /upgrade of shop.*restoring/], () =>
      messages().includes('The former version is back, with the data of backup'),
    );
    expect(await get('/')).toMatchObject({ status: 200, body });
    expect(await must('image', 'outdated')).toContain('The newer image was rolled back.');
    expect(await must('stack', 'upgrade', 'shop')).toBe('shop: nothing to install\n');
  });

  /** Deploys another version from a file that declares its way back, and kills the client once the leader has it. */
  async function deployAndDie(release) {
    const edited = composeFile(image).replace('  pull_policy', `  environment: { RELEASE: ${release} }\n$&`);
    writeFileSync(inDirectory('compose.yaml'), `${edited}x-release: { on_failure: restore }`);
    const env = { ...process.env, ...loggedIn, SKEP_HOST: `unix://${fixture.cluster.managers[0].socketPath}` };
    const args = ['stack', 'deploy', '--no-resolve-image', '-c', inDirectory('compose.yaml'), 'shop'];
    const client = spawn(releasedProgram('swarmctl'), args, { env, stdio: ['ignore', 'ignore', 'pipe'] });
    client.stderr.on('data', (text) => /shop: (backing up|closing)/.test(text) && client.kill('SIGKILL'));
    expect(await once(client, 'exit')).toEqual([null, 'SIGKILL']);
  }

  it('restore the data after a bad deploy whose client has died', async () => {
    const { body } = await get('/');
    const hasFailed = async () =>
      expect(await must('status').catch(String)).toMatch(/deploy of shop failed.*\s.*is back/);
    await underWrites('edit', [], hasFailed, () => deployAndDie('bad-edit'));
    expect(await get('/')).toMatchObject({ status: 200, body });
  });

  it('leave the site serving when somebody cancels', { tags: 'release' }, async () => {
    const { body } = await get('/');
    const cancel = () => deployAndDie('fourth').then(() => must('stack', 'cancel', 'shop'));
    await underWrites('cancel', [], async () => (await get('/')).body === body, cancel);
    expect(await must('stack', 'ls')).not.toContain('deploy');
  });
});
