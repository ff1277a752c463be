import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname } from 'node:path';
import {
  condaForgeProgram,
  eventually,
  mustRunCommand,
  needsPrograms,
  releasedProgram,
  useLocalRepository,
} from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, containerOf, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';

const COMPOSE = await condaForgeProgram('docker-compose', 'docker-compose', { ignoresPath: true });

const APP = `{ image: "skep/web:1", command: [sleep, "9999"], network_mode: none, stop_grace_period: 0s,
  deploy: { update_config: { monitor: 1s }, rollback_config: { monitor: 1s } } }`;
const FILES = {
  'compose.yaml': `
x-app: &app ${APP}
services:
  db:
    <<: *app
    user: "1000"
    volumes:
      - { type: bind, source: ./data, target: /m/data,
          x-backup: { check: "test -s /m/data/rows -a -s /m/acme.json -a -s /m/db.ini" } }
      - ./conf:/m/conf
      - ./acme.json:/m/acme.json
      - ./db.ini:/m/db.ini
  reader: { <<: *app, volumes: ["./data/public:/m/public:ro"] }
  web: { <<: *app, user: "1000", volumes: ["./site:/www:ro", "./key:/m/key:ro", "./web.ini:/m/web.ini"] }`,
  '.gitignore': 'data\n',
  'acme.json': '',
  key: 'private',
  'web.ini': 'only read',
  'db.ini': 'only read',
  'conf/app.ini': 'one',
  'conf/old.ini': 'old',
  "site/it's here/index.html": 'one',
  'site/empty': '',
  'site/run.sh': 'true',
};
const MODES = { key: 0o600, 'acme.json': 0o600, 'site/run.sh': 0o755 };
const LIST = `find /m /www ! -name .skep-files | sort | while read -r one; do
  echo "$one $(stat -c %F "$one") $([ -x "$one" ] && echo x) $([ -f "$one" ] && md5sum <"$one")"; done`;

describe("a project's mounts", needsPrograms({ compose: COMPOSE }), () => {
  const fixture = clusterForFile('it-projects', { managers: 1, workers: 2 });
  const root = mkdtempSync(`${tmpdir()}/skep-projects-`);
  afterAll(() => rmSync(root, { recursive: true }));
  const must = (...args) => fixture.cluster.mustSwarmctl(args);
  const taskOf = async (service) => (await fixture.running(service, 1))[0];
  const nodeOf = async (service) => fixture.workerOf(await taskOf(service));
  const until = (what, check) => eventually(check, { timeoutMs: SETTLE_TIMEOUT_MS, what });

  /** The nodes have an empty folder at the checkout's path. */
  function laptop(line, { user = 'shop', checkout = 'mine' } = {}) {
    const script =
      `mkdir -p "$0/${checkout}"; mount --bind "$0/laptop" "$0/${checkout}"; cd "$0/${checkout}"; exec ` + '"$@"';
    const argv = ['unshare', '-m', 'sh', '-ec', script, root, releasedProgram('swarmctl'), ...line.split(' ')];
    return fixture.cluster.client.exec(argv, {
      env: { SKEP_CONFIG: root, SKEP_CONTEXT: user },
      timeoutMs: SETTLE_TIMEOUT_MS,
    });
  }

  async function deploy(rest = 'shop', options = {}) {
    const { code, stdout, stderr } = await laptop(`stack deploy --no-resolve-image ${rest}`, options);
    expect(code, stderr).toBe(0);
    return stdout + stderr;
  }

  function write(files, folders = ['laptop', 'compose']) {
    for (const folder of folders) {
      for (const [name, text] of Object.entries(files)) {
        const path = `${root}/${folder}/${name}`;
        mkdirSync(dirname(path), { recursive: true });
        if (text === null) rmSync(path, { recursive: true });
        else writeFileSync(path, text, { mode: MODES[name] ?? 0o644 });
      }
    }
  }

  async function inSkep(service, script) {
    const task = await taskOf(service);
    return (await (await fixture.workerOf(task)).host.engine.exec(containerOf(task), ['sh', '-c', script])).output;
  }

  async function inCompose(service, script) {
    return (await fixture.cluster.node('w1').host.engine.exec(`compose-${service}-1`, ['sh', '-c', script])).output;
  }

  async function expectSame() {
    for (const service of ['db', 'reader', 'web']) {
      const expected = await inCompose(service, LIST);
      expect(expected).toMatch(/^\/m\/.* [0-9a-f]{32}/m);
      expect(await inSkep(`shop_${service}`, LIST)).toBe(expected);
    }
  }

  const git = (line) => mustRunCommand(['git', '-C', `${root}/laptop`, ...line.split(' ')]);
  const volumeOf = async (start) => (await must('volume', 'ls')).split(/\s+/).find((name) => name.startsWith(start));

  beforeAll(async () => {
    write(FILES);
    write({ 'data/rows': 'development' }, ['laptop']);
    for (const folder of ['laptop', 'compose']) symlinkSync('empty', `${root}/${folder}/site/link`);
    mkdirSync(`${root}/compose/data/public`, { recursive: true });
    await git('init -q');
    await git('add conf');
    await mustRunCommand(['chown', '-hR', '1000', `${root}/compose`]);
    const env = { DOCKER_HOST: `unix://${fixture.cluster.node('w1').host.dockerSocket}` };
    await mustRunCommand([COMPOSE, '-f', `${root}/compose/compose.yaml`, 'up', '-d'], { env });
    await useLocalRepository(fixture.cluster, `${root}/repository`);
    for (const [name, ...role] of [
      ['shop', 'operator', '--stack', 'shop'],
      ['boss', 'admin'],
      ['guest', 'viewer'],
    ]) {
      await must('user', 'create', name, '--role', ...role, '--output', `${root}/${name}.tar`);
      await laptop(`context import ${name} ${root}/${name}.tar`, { user: '' });
    }
  });

  it('look as under Compose, when an operator of the stack deploys them', async () => {
    expect(await deploy()).toContain('Staying on this machine: all of ./data (ignored by Git)');
    const writes = 'cd /m; echo row >>data/rows; echo a >data/public/a; echo state >conf/state; echo cert >acme.json';
    expect([await inSkep('shop_db', writes), await inCompose('db', writes)]).toEqual(['', '']);
    await expectSame();
    expect(await inSkep('shop_db', 'stat -c %a /m/acme.json; ls /dev/.skep/* 2>/dev/null')).toBe('600\n');
    expect((await laptop('service inspect shop_web', { user: 'guest' })).stdout).toMatch(/"filesId": "[^0-9a-f]/);
    expect(await deploy('shop', { checkout: 'theirs' })).toContain('3 unchanged');
  });

  it('follow an edit and a rollback', async () => {
    write({ 'conf/app.ini': 'two', 'conf/old.ini': null, 'conf/more/new.ini': 'new', 'site/run.sh': 'false' });
    await git('add conf');
    write({ 'conf/draft.ini': 'draft' }, ['laptop']);
    expect(await deploy()).toMatch(/not track it: \.\/conf\/draft\.ini[^]*sent 3 files/);
    write({ 'conf/draft.ini': null }, ['laptop']);
    await expectSame();
    await must('stack', 'rollback', 'shop');
    write({ 'conf/app.ini': 'one', 'conf/old.ini': 'old', 'conf/more': null, 'site/run.sh': 'true' });
    await expectSame();
  });

  it('stay the same through a drain, a verification and a restore', async () => {
    const { name } = await nodeOf('shop_db');
    await must('node', 'update', '--availability', 'drain', '--move-volumes', name);
    await until('web has left', async () => (await nodeOf('shop_web')).name !== name);
    expect((await nodeOf('shop_db')).name).not.toBe(name);
    await expectSame();
    await must('node', 'update', '--availability', 'active', name);
    const volume = await volumeOf('shop_data-');
    await must('volume', 'backup', volume);
    await inSkep('shop_db', 'cd /m; echo mistake | tee data/rows conf/state acme.json');
    await must('volume', 'verify', volume);
    await must('volume', 'restore', volume);
    await expectSame();
  });

  it('replace what a container wrote only on request, and only once', async () => {
    write({ 'acme.json': 'laptop' }, ['laptop']);
    write({ 'site/run.sh': 'held back' }, ['laptop']);
    const refusal = /--overwrite \.\/acme\.json.*swarmctl cp shop_db:\/m\/acme\.json[^]*Nothing was changed/;
    expect(await laptop('stack deploy --no-resolve-image shop')).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(refusal),
    });
    await expectSame();
    await deploy('--overwrite ./acme.json shop');
    expect(await inSkep('shop_db', 'cat /m/acme.json; echo renewed >/m/acme.json')).toBe('laptop');
    await must('service', 'update', '--force', 'shop_db');
    expect(await inSkep('shop_db', 'cat /m/acme.json')).toBe('renewed\n');
  });

  it('pin a host path, keep an anonymous volume, and stop nothing for a missing path', {
    tags: 'release',
  }, async () => {
    const file = (more, version = 2) => ({
      'host.yaml': `x-app: &app ${APP}
services: { db: { <<: *app, image: "skep/web:${version}", volumes: ["${root}/host:/host", /kept, /www, ${more}] } }`,
    });
    write(file('', 1));
    await deploy('-c host.yaml srv', { user: 'boss' });
    await inSkep('srv_db', 'echo row | tee /host/rows /kept/rows /www/rows');
    await must('volume', 'backup', await volumeOf('srv_'));
    await must('volume', 'verify', await volumeOf('srv_'));
    write(file('./key:/key:ro'));
    await deploy('-c host.yaml srv', { user: 'boss' });
    expect(await inSkep('srv_db', 'ls -1 /*/rows')).toBe('/host/rows\n/kept/rows\n');
    const [{ id }, { host }] = [await taskOf('srv_db'), await nodeOf('srv_db')];
    write(file(`${root}/typo:/typo:ro`));
    const refusal = { code: 1, stderr: expect.stringContaining('bind source path does not exist') };
    expect(await laptop('stack deploy -c host.yaml srv', { user: 'boss' })).toMatchObject(refusal);
    expect(
      await laptop(`service update --mount-add type=bind,src=${root}/typo,dst=/typo srv_db`, { user: 'boss' }),
    ).toMatchObject(refusal);
    expect((await taskOf('srv_db')).id).toBe(id);
    await must('stack', 'rm', 'srv');
    await until(
      'no anonymous volume is left',
      async () => !/"Name":"[0-9a-f]{64}"/.test(JSON.stringify(await host.engine.json('GET', '/volumes'))),
    );
  });

  it('take an anonymous volume through a move, a restore and a stop, and into a named one', {
    tags: 'release',
  }, async () => {
    const file = (mount) => ({
      'blog.yaml': `x-app: &app ${APP}
services: { web: { <<: *app, volumes: [data:/data, "${mount}"] } }
volumes: { data: {}, html: {} }`,
    });
    write(file('/www'));
    await deploy('-c blog.yaml blog', { user: 'boss' });
    await inSkep('blog_web', 'cd /www; rm -r *; echo kept | tee a /data/a; chown 7 a; chmod 751 .');
    const kept = () => inSkep('blog_web', 'cd /www; cat a; stat -c "%n %u %a" . $(ls -A)');
    const [expected, { name }] = [await kept(), await nodeOf('blog_web')];
    expect(expected).toBe('kept\n. 0 751\na 7 644\n');
    await must('volume', 'move', 'blog_data', name === 'w1' ? 'w2' : 'w1');
    expect([(await nodeOf('blog_web')).name === name, await kept()]).toEqual([false, expected]);
    await must('volume', 'backup', 'blog_data');
    await must('volume', 'restore', 'blog_data');
    expect(await kept()).toBe(expected);
    await must('service', 'scale', 'blog_web=0');
    await must('service', 'update', '--replicas', '1', '--env-add', 'SAME=image', 'blog_web');
    write(file('html:/www'));
    await deploy('-c blog.yaml blog', { user: 'boss' });
    expect(await kept()).toBe(expected);
    await must('stack', 'rm', 'blog');
  });

  it('let the first task on an empty host path initialise it, whatever its health check says', {
    tags: 'release',
  }, async () => {
    write({
      'init.yaml': `x-app: &app ${APP}
services:
  db:
    <<: *app
    volumes: ["${root}/init:/d"]
    healthcheck: { test: "echo >>/tmp/checks; [ $$(wc -l </tmp/checks) -gt 4 ]", interval: 500ms, retries: 1 }`,
    });
    await deploy('-c init.yaml init', { user: 'boss' });
    expect(await must('service', 'ps', 'init_db')).not.toContain('Failed');
    await must('stack', 'rm', 'init');
  });

  it("give a new pre_start step its replicas' host path, or refuse it", { tags: 'release' }, async () => {
    const line = (scale, steps = '') => {
      const service = `{ <<: *app, scale: ${scale}, volumes: ["${root}/steps:/d"], pre_start: [${steps}] }`;
      write({ 'steps.yaml': `x-app: &app ${APP}\nservices: { app: ${service} }` });
      return '-c steps.yaml steps';
    };
    const [boss, step] = [{ user: 'boss' }, '{ command: "true" }'];
    await deploy(line(4), boss);
    for (const replicas of [4, 0]) {
      await must('service', 'scale', `steps_app=${replicas}`);
      expect(await laptop(`stack deploy --no-resolve-image ${line(4, step)}`, boss)).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('pre_start would change only one'),
      });
    }
    await must('service', 'scale', 'steps_app=1');
    const { nodeId } = await taskOf('steps_app');
    await deploy(line(1, step), boss);
    const pinned = { nodeId, spec: { container: { mounts: [{ project: { pin: { path: `${root}/steps` } } }] } } };
    expect([await taskOf('steps_app'), ...(await fixture.tasks('steps_app-pre-start-1'))]).toMatchObject([
      pinned,
      pinned,
    ]);
    await must('stack', 'rm', 'steps');
  });

  it('keep a service with the file that it writes as it stops', { tags: 'release' }, async () => {
    const command = `[sh, -c, "trap 'echo saved >/state; exit' TERM; sleep 9999 & wait"]`;
    const service = `{ <<: *app, command: ${command}, stop_grace_period: 9s, volumes: ["./web.ini:/state"] }`;
    write({ 'saver.yaml': `x-app: &app ${APP}\nservices: { app: ${service} }` });
    await deploy('-c saver.yaml saver', { user: 'boss' });
    const { name } = await nodeOf('saver_app');
    await must('node', 'update', '--availability', 'drain', '--move-volumes', name);
    expect((await nodeOf('saver_app')).name).not.toBe(name);
    await must('node', 'update', '--availability', 'active', name);
    expect(await inSkep('saver_app', 'cat /state')).toBe('saved\n');
    write({ 'web.ini': 'mine' }, ['laptop']);
    await deploy('-c saver.yaml --overwrite ./web.ini saver', { user: 'boss' });
    write({ 'web.ini': 'too late' }, ['laptop']);
    expect(await laptop('stack deploy --no-resolve-image -c saver.yaml saver', { user: 'boss' })).toMatchObject({
      code: 3,
      stderr: expect.stringContaining("The project's version of ./web.ini is not applied"),
    });
    await must('stack', 'rm', 'saver');
  });

  it('keep the services that share a file together, and pin it only once it is written', {
    tags: 'release',
  }, async () => {
    const service = '{ <<: *app, volumes: ["./web.ini:/ini"] }';
    write({ 'pair.yaml': `x-app: &app ${APP}\nservices: { a: ${service}, b: ${service} }` });
    await deploy('-c pair.yaml pair', { user: 'boss' });
    const node = await nodeOf('pair_a');
    expect((await nodeOf('pair_b')).name).toBe(node.name);
    await must('node', 'update', '--availability', 'drain', node.name);
    await until('both have left', async () => ![await nodeOf('pair_a'), await nodeOf('pair_b')].includes(node));
    await must('node', 'update', '--availability', 'active', node.name);
    await inSkep('pair_a', 'echo written >/ini');
    expect(await inSkep('pair_b', 'cat /ini')).toBe('written\n');
    await until('it is pinned', async () => /^pair_web(?!.*unpinned)/m.test(await must('volume', 'ls')));
    await must('volume', 'backup', await volumeOf('pair_web'));
    await must('stack', 'rm', 'pair');
  });

  const bound = (target) =>
    '--container-label com.docker.stack.namespace=old --mount ' +
    `type=bind,src=${root}/disk/bound,dst=${target} skep/web:1`;
  const untilWaiting = (service, text) =>
    until('it waits', async () => (await must('service', 'ps', '--no-trunc', service)).includes(text));

  it("keep another client's service on its node, until a label frees it", async () => {
    write({ rows: 'first' }, ['disk/bound']);
    await must(...`service create -d --name old_db ${bound('/m')}`.split(' '));
    await until(
      'its worker has looked',
      async () => (await taskOf('old_db')).status.observations?.dataPaths.length === 1,
    );
    const { name } = await nodeOf('old_db');
    const drain = 'node update --availability drain';
    for (const line of ['plan --lose', `${drain} --move-volumes`, drain]) {
      const { stdout, stderr } = await laptop(`${line} ${name}`, { user: 'boss' });
      expect(stdout + stderr).toContain(`/bound stays on node ${name}`);
    }
    // The nodes share this path, so even an identical copy does not let it move.
    await untilWaiting('old_db', 'which is drained');
    await must(...'service update -d --label-add com.skep.pin=false old_db'.split(' '));
    expect(await inSkep('old_db', 'cat /m/rows')).toBe('first');
    await must('node', 'update', '--availability', 'active', name);
    await must('service', 'rm', 'old_db');
  });

  it("keep another client's short job on the node of its last run", { tags: 'release' }, async () => {
    await must(...`service create --name old_job --mode replicated-job ${bound('/data')} true`.split(' '));
    const [{ nodeId }] = await fixture.tasks('old_job');
    await must('node', 'update', '--availability', 'pause', nodeId);
    await must('job', 'run', '--detach', 'old_job');
    await untilWaiting('old_job', 'only with a shared file system');
    await must('node', 'update', '--availability', 'active', nodeId);
    await must('service', 'rm', 'old_job');
  });

  it('outlive the node that serves them', async () => {
    const expected = await inSkep('shop_web', LIST);
    const node = await nodeOf('shop_web');
    await node.kill();
    await until('web runs elsewhere', async () => (await nodeOf('shop_web')) !== node);
    expect(await inSkep('shop_web', LIST)).toBe(expected);
  });
});
