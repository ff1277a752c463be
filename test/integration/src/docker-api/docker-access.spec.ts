import { mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { fileURLToPath } from 'node:url';
import { ROUTE_RULES } from '@skep/manager/route-rules';
import {
  condaForgeProgram,
  CURRENT_RELEASE,
  eventually,
  needsPrograms,
  releasedProgram,
  runCommand,
} from '@skep/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, containerOf, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { DOCKER } from '../docker-pool.ts';

const BUILDX = await condaForgeProgram('docker-buildx', 'docker-buildx');
const PAGE = fileURLToPath(new URL('../../../../docs/reference/docker-api-access.md', import.meta.url));
const STACK = 'com.docker.stack.namespace';
const IMAGE = 'skep/web:1';
const USERS = {
  viewer: ['--role', 'viewer'],
  operator: ['--role', 'operator'],
  shop: ['--role', 'operator', '--stack', 'shop'],
  blog: ['--role', 'operator', '--stack', 'blog'],
  admin: ['--role', 'admin'],
  removed: ['--role', 'admin'],
};

/** Runs on the lab's client machine, and prints the status of each request. */
const SEND_ALL = `
const { readFileSync } = require('node:fs');
const { request } = require('node:https');
const { createSecureContext } = require('node:tls');
const contexts = new Map();
(async () => {
  const statuses = [];
  for (const { body, ca, cert, key, ...options } of JSON.parse(readFileSync(process.argv[1], 'utf8'))) {
    if (!contexts.has(cert)) contexts.set(cert, createSecureContext({ ca, cert, key }));
    const outgoing = request({ ...options, secureContext: contexts.get(cert), port: 2376, agent: false });
    outgoing.on('socket', (socket) => socket.setNoDelay()).end(body);
    statuses.push((await require('node:events').once(outgoing, 'response'))[0].statusCode);
    outgoing.on('error', () => {}).destroy();
  }
  console.log(JSON.stringify(statuses));
})();`;

describe('users of the Docker API', needsPrograms({ docker: DOCKER }), () => {
  const fixture = clusterForFile('dockeraccess', { managers: 3, workers: 1 });
  const home = mkdtempSync(`${tmpdir()}/skep-docker-access-`);
  const env = { DOCKER_CONFIG: `${home}/docker`, HOME: home, XDG_CONFIG_HOME: home, NO_PROXY: '*', no_proxy: '*' };
  const soon = <T>(what: string, check: () => Promise<T>) => eventually(check, { timeoutMs: SETTLE_TIMEOUT_MS, what });
  const must = (line: string) => fixture.cluster.mustSwarmctl(line.split(' '));
  const onClient = (argv: string[], input?: string) =>
    fixture.cluster.client.exec(argv, { env, timeoutMs: SETTLE_TIMEOUT_MS, ...(input === undefined ? {} : { input }) });
  const docker = (user: string, line: string, input?: string) =>
    onClient([DOCKER ?? '', '--context', user, ...line.split(' ')], input);
  const swarmctl = (user: string, line: string, input?: string) =>
    onClient([releasedProgram('swarmctl', CURRENT_RELEASE), '--context', user, ...line.split(' ')], input);
  const audit = () => fixture.cluster.swarmctlJson<Record<string, string>[]>(['audit']);
  let task = '';

  async function succeeds(result: ReturnType<typeof docker>) {
    const { code, stdout, stderr } = await result;
    expect(code, stderr).toBe(0);
    return stdout.trim();
  }

  async function fails(result: ReturnType<typeof docker>, reason: string) {
    const { code, stdout, stderr } = await result;
    expect(stderr + stdout).toContain(reason);
    expect(code).not.toBe(0);
  }

  async function credentialsOf(user: string) {
    const read = async (name: string) =>
      (await runCommand(['tar', '-xOf', `${home}/${user}.tar`, `tls/docker/${name}.pem`])).stdout;
    return { ca: await read('ca'), cert: await read('cert'), key: await read('key') };
  }

  async function statusesOf(requests: object[]): Promise<number[]> {
    const { address: host } = fixture.cluster.node('m2').host;
    writeFileSync(`${home}/requests.json`, JSON.stringify(requests.map((one) => ({ ...one, host }))));
    return JSON.parse(await succeeds(onClient([process.execPath, '-e', SEND_ALL, `${home}/requests.json`])));
  }

  beforeAll(async () => {
    mkdirSync(`${env.DOCKER_CONFIG}/cli-plugins`, { recursive: true });
    if (BUILDX !== undefined) symlinkSync(BUILDX, `${env.DOCKER_CONFIG}/cli-plugins/docker-buildx`);
    for (const [user, flags] of Object.entries(USERS)) {
      await must(`user create ${user} ${flags.join(' ')} --output ${home}/${user}.tar`);
      await succeeds(onClient([DOCKER ?? '', 'context', 'import', user, `${home}/${user}.tar`]));
    }
    for (const user of ['shop', 'blog']) {
      const program = releasedProgram('swarmctl', CURRENT_RELEASE);
      await succeeds(onClient([program, 'context', 'import', user, `${home}/${user}.tar`]));
    }
    await soon('the port is open', () => succeeds(docker('admin', 'version')));
    await succeeds(docker('admin', `network create -d overlay --attachable --label ${STACK}=shop shop_net`));
    const web = `--name shop_web --label ${STACK}=shop --network shop_net -e TOKEN=hunter2 ${IMAGE}`;
    await must(`service create --detach ${web}`);
    task = containerOf((await fixture.running('shop_web', 1))[0]);
  });

  it('gives every route to the callers that its rule names', async () => {
    const Labels = { [STACK]: 'shop' };
    const labelled = `--label ${STACK}=shop`;
    // It cannot start, so no request changes it.
    await succeeds(docker('admin', `create --name idle ${labelled} -v shop_data:/data --entrypoint /none ${IMAGE}`));
    await succeeds(docker('admin', `secret create ${labelled} shop_file -`, 'x'));
    await succeeds(docker('admin', `config create ${labelled} shop_file -`, 'x'));
    const spare = await succeeds(docker('admin', `service create -d --replicas 0 ${labelled} --no-resolve-image x`));
    const socket = ['--silent', '--unix-socket', fixture.cluster.node('m2').dockerApiSocketPath];
    const created = await runCommand(['curl', ...socket, '--json', '{"Cmd":["true"]}', `d/containers/${task}/exec`]);
    const [{ id: taskId }] = await fixture.runningTasks('shop_web');
    const ids: Record<string, string> = {
      ...{ containers: 'idle', exec: JSON.parse(created.stdout).Id, volumes: 'shop_data', networks: 'shop_net' },
      ...{ services: spare, tasks: taskId, secrets: 'shop_file', configs: 'shop_file', distribution: 'INVALID' },
    };
    const body = JSON.stringify({ Labels });
    const bodies: Record<string, object> = {
      'POST /containers/create': { Image: IMAGE, Labels },
      'POST /services/create': {
        Labels,
        Mode: { Replicated: { Replicas: 0 } },
        TaskTemplate: { ContainerSpec: { Image: 'x' } },
      },
      'POST /secrets/create': { Name: 'shop_new', Labels, Data: 'eA==' },
      'POST /configs/create': { Name: 'shop_new', Labels, Data: 'eA==' },
      'POST /secrets/{id}/update': { Name: 'shop_file', Labels },
      'POST /configs/{id}/update': { Name: 'shop_file', Labels },
      'POST /networks/create': { Name: 'shop_new', Labels },
      'POST /networks/{id}/connect': { Container: 'idle' },
      'POST /networks/{id}/disconnect': { Container: 'idle' },
      'POST /containers/{id}/exec': { Cmd: ['true'] },
      'POST /containers/{id}/update': {},
      'POST /containers/{id}/start': {},
      // Invalid, so that no registry is asked.
      'POST /auth': [],
    };
    const requestOf = (route: string) => {
      const [method = '', pattern = ''] = route.split(' ');
      const path = pattern.replaceAll('{id}', ids[pattern.split('/')[1] ?? ''] ?? 'missing');
      const filters = /prune|search/.test(path) ? encodeURIComponent('{"label":["none"]}') : '';
      const name = path.endsWith('/rename') ? 'idle' : '';
      const query = `?container=idle&link=1&version=1&stdout=1&name=${name}&filters=${filters}`;
      return {
        method,
        path: path + query,
        body: method === 'POST' ? (JSON.stringify(bodies[route]) ?? body) : undefined,
      };
    };
    const { ca } = await credentialsOf('admin');
    const certificates = `${fixture.cluster.node('m1').stateDirectory}/certificates`;
    const [cert, key] = ['node.crt', 'node.key'].map((name) => readFileSync(`${certificates}/${name}`, 'utf8'));
    await must('user rm removed');
    const callers = {
      'No certificate': { ca },
      'Node certificate': { ca, cert, key },
      'Removed user': await credentialsOf('removed'),
      Viewer: await credentialsOf('viewer'),
      'Operator of another stack': await credentialsOf('blog'),
      Operator: await credentialsOf('operator'),
      Admin: await credentialsOf('admin'),
    };
    const names = Object.keys(callers);
    const routes = Object.keys(ROUTE_RULES).sort((a, b) => Number(a.startsWith('DEL')) - Number(b.startsWith('DEL')));
    const statuses = await statusesOf(
      routes.flatMap((route) => Object.values(callers).map((caller) => ({ ...requestOf(route), ...caller }))),
    );
    const rows = Object.entries(ROUTE_RULES).map(([route, { role, action, scope }]) => {
      const cells = statuses
        .slice(routes.indexOf(route) * names.length)
        .slice(0, names.length)
        .map((one) => one !== 403);
      const namesObject =
        /^\w+ \/((containers|exec|volumes|services|tasks|secrets|configs)\/\{id\}|commit|\w+\/create)/;
      const isOfShop = (namesObject.test(route) && !route.includes('images')) || / \/networks\//.test(route);
      const other = role !== 'admin' && !scope.includes('cluster') && !isOfShop;
      expect.soft(cells, route).toEqual([false, false, false, role === 'viewer', other, role !== 'admin', true]);
      return `| \`${route}\` | \`${action}\` | ${cells.map((cell) => (cell ? 'yes' : 'no')).join(' | ')} |\n`;
    });
    const head = `| Route | Audit action | ${names.join(' | ')} |\n|---|---|${'---|'.repeat(names.length)}\n`;
    const [intro] = readFileSync(PAGE, 'utf8').split('| Route |');
    await expect(`${intro}${head}${rows.join('')}`).toMatchFileSnapshot(PAGE);
  });

  it('shows a viewer state and logs, but no environment value or token', async () => {
    expect(await succeeds(docker('viewer', 'ps'))).toContain('shop_web.1');
    await succeeds(docker('viewer', 'info'));
    await succeeds(docker('viewer', 'service logs shop_web'));
    await succeeds(docker('operator', `exec ${task} echo hunter2`));
    // The CLI rounds a relative time down to the second, which could leave out the exec.
    const events = `events --since 10m --until ${new Date().toISOString()}`;
    const reads = [`inspect ${task}`, 'service inspect shop_web', events];
    for (const line of reads) {
      expect(await succeeds(docker('operator', line)), line).toContain('hunter2');
      expect(await succeeds(docker('viewer', line)), line).not.toContain('hunter2');
    }
    expect(await succeeds(docker('viewer', `image inspect ${IMAGE}`))).toContain('WEB_VERSION=<redacted>');
    expect((await docker('operator', 'swarm join-token manager')).stdout).not.toContain('SWMTKN');
    await fails(docker('viewer', `logs --details ${task}`), 'needs the operator role');
    await fails(docker('viewer', `top ${task} e`), 'needs the operator role');
  });

  it('lets an operator run and exec over TLS, and records it without the command', async () => {
    expect(await succeeds(docker('shop', `run --rm -i --label ${STACK}=shop ${IMAGE} cat`, 'one'))).toBe('one');
    expect(await succeeds(docker('shop', `exec -i -e KEY=hunter3 ${task} cat`, 'two'))).toBe('two');
    await soon('the exec is recorded once', async () => {
      const records = await audit();
      expect(records.filter(({ user, action }) => user === 'shop' && action === 'container.exec')).toMatchObject([
        { outcome: 'succeeded', source: fixture.cluster.client.address },
      ]);
      expect(JSON.stringify(records)).not.toContain('hunter');
    });
  });

  it('keeps an operator within its stacks', async () => {
    expect(await succeeds(docker('blog', 'ps -aq'))).toBe('');
    expect(await succeeds(docker('blog', 'volume ls -q'))).toBe('');
    expect(await succeeds(docker('blog', 'events --since 10m --until 0s --filter type=container'))).toBe('');
    const create = `create --label ${STACK}=blog`;
    await fails(docker('blog', `create ${IMAGE}`), 'belongs to no stack');
    await fails(docker('blog', `${create} -v shop_data:/data ${IMAGE}`), 'belongs to another stack');
    await fails(docker('blog', `${create} --network shop_net ${IMAGE}`), 'belongs to another stack');
    await fails(docker('blog', `tag skep/web:2 ${IMAGE}`), 'cannot change it');
    await fails(
      swarmctl('blog', `service create -d --label ${STACK}=blog --api-socket --no-resolve-image x`),
      'API socket',
    );
    await succeeds(docker('blog', `${create} -v blog_data:/data ${IMAGE}`));
  });

  it('needs an admin for whatever amounts to root', async () => {
    await succeeds(docker('admin', `volume create -o type=none -o o=bind -o device=${home} bound`));
    const options = [
      ...['--privileged', `-v ${home}:/host`, `--mount type=bind,src=${home},dst=/host`, '-v bound:/host'],
      ...['--network host', `--network container:${task}`, '--pid host', '--cap-add SYS_ADMIN', '--device /dev/null'],
      ...['--security-opt seccomp=unconfined', '--security-opt systempaths=unconfined', `--volumes-from ${task}`],
    ];
    for (const option of options) await fails(docker('operator', `create ${option} ${IMAGE}`), 'needs the admin role');
    await fails(docker('operator', `exec --privileged ${task} true`), 'needs the admin role');
    await fails(docker('operator', `volume create -o type=none -o o=bind -o device=${home}`), 'needs the admin role');
    const service = `service create -d --no-resolve-image --mount src=bound,dst=/host ${IMAGE}`;
    await fails(docker('operator', service), 'needs the admin role');
    await succeeds(docker('admin', `create --name rooted -v bound:/host ${IMAGE}`));
    for (const line of ['start rooted', 'commit rooted', 'cp rooted:/host -']) {
      await fails(docker('operator', line), 'needs the admin role');
    }
    const caller = await credentialsOf('operator');
    const disguised = ['"hostconfig":{"Privileged":true}', '"Privileged":true', '"HostConfig":{"privileged":true}'];
    const requests = disguised.map((field) => ({
      ...caller,
      method: 'POST',
      path: '/containers/create',
      body: `{"Image":"${IMAGE}",${field}}`,
    }));
    expect(await statusesOf(requests)).toEqual([403, 403, 403]);
  });

  it("lets an operator build and load images, but not under a root service's name", async () => {
    await succeeds(docker('admin', 'tag skep/web:2 agent:1'));
    await must('service create --detach --replicas 0 --name agent --cap-add NET_ADMIN agent:1');
    const imageId = () => succeeds(docker('admin', 'image inspect -f {{.Id}} agent:1'));
    await succeeds(docker('operator', `save -o ${home}/agent.tar agent:1`));
    await succeeds(docker('operator', `save -o ${home}/web.tar skep/web:2`));
    await succeeds(docker('admin', `tag ${IMAGE} agent:1`));
    const before = await imageId();
    await fails(docker('operator', `load -i ${home}/agent.tar`), 'cannot change it');
    expect(await succeeds(docker('operator', `load -i ${home}/web.tar`))).toContain('Loaded image: skep/web:2');
    mkdirSync(`${home}/context`);
    writeFileSync(`${home}/context/Dockerfile`, `FROM ${IMAGE}\nRUN touch /built\n`);
    for (const isBuildKit of BUILDX === undefined ? [0] : [0, 1]) {
      const build = (flags: string) =>
        onClient([
          'env',
          `DOCKER_BUILDKIT=${isBuildKit}`,
          'DOCKER_CONTEXT=operator',
          DOCKER ?? '',
          'build',
          ...flags.split(' '),
          `${home}/context`,
        ]);
      await succeeds(build(`-t mine:${isBuildKit}`));
      await fails(build('-t agent:1'), 'cannot change it');
      await fails(build('--network host'), 'needs the admin role');
    }
    expect(await imageId()).toBe(before);
  });

  it("uses no image that another stack's user has put under a name", async () => {
    await succeeds(docker('blog', `tag ${IMAGE} runtime:1`));
    mkdirSync(`${home}/based`);
    writeFileSync(`${home}/based/Dockerfile`, 'FROM runtime:1\nRUN touch /built\n');
    writeFileSync(`${home}/based/compose.yaml`, 'services: { app: { build: . } }');
    await fails(swarmctl('shop', `stack deploy --build -c ${home}/based/compose.yaml shop`), 'a user of another stack');
    await succeeds(docker('blog', `build ${home}/based`));
    for (const command of [`build ${home}/based`, 'create runtime:1', 'service create --detach runtime:1']) {
      await fails(docker('admin', command), 'was last set by a user');
    }
    await succeeds(docker('blog', `tag ${IMAGE} kit:base`));
    await succeeds(docker('blog', `save -o ${home}/kit.tar kit:base`));
    await succeeds(docker('admin', 'rmi kit:base'));
    await succeeds(docker('blog', `load -i ${home}/kit.tar`));
    await fails(docker('admin', 'create kit:base'), 'was last set by a user');
    writeFileSync(`${home}/based/Dockerfile`, 'FROM runtime:1\nRUN false\n');
    await fails(docker('blog', `build -t runtime:2 ${home}/based`), 'false');
    await fails(docker('admin', 'service create --detach --no-resolve-image runtime:2'), 'may have put an image');
  });

  it("serves swarmctl's streams to an operator", async () => {
    expect(await succeeds(swarmctl('shop', 'exec -i shop_web cat', 'three'))).toBe('three');
    await succeeds(swarmctl('shop', `cp shop_web:/www ${home}/www`));
    const run = `run -i --no-resolve-image --label ${STACK}=shop ${IMAGE} cat`;
    expect(await succeeds(swarmctl('shop', run, 'four'))).toBe('four');
    const source = `unix://${fixture.cluster.node('w1').host.dockerSocket}`;
    await succeeds(swarmctl('shop', `image push --from ${source} skep/web:2`));
    await fails(swarmctl('shop', `image push --from ${source} agent:1`), 'cannot change it');
    const { client } = fixture.cluster;
    const program = releasedProgram('swarmctl', CURRENT_RELEASE);
    const forward = await client.spawn([program, '--context', 'shop', 'port-forward', 'shop_web', '8080:80'], { env });
    await soon('the port is forwarded', () => client.probe().getJson('http://127.0.0.1:8080/'));
    await forward.stop();
    await must('service update --detach --cap-add NET_ADMIN shop_web');
    await soon('the task has root', () => fails(swarmctl('shop', 'exec shop_web true'), 'needs the admin role'));
  });

  it("ends a user's streams when its rights change", async () => {
    await succeeds(docker('admin', `run -d --name lasting ${IMAGE}`));
    const streams = [docker('operator', 'exec lasting sleep 601'), docker('operator', 'logs -f lasting')];
    await soon('the command runs', async () => expect(await succeeds(docker('admin', 'top lasting'))).toContain('601'));
    await must('user update operator --role viewer');
    const startedAtMs = Date.now();
    await Promise.all(streams);
    expect(Date.now() - startedAtMs).toBeLessThan(10_000);
  });

  it('serves a read-only socket to a task, across a restart of its worker and a change of leader', async () => {
    await must(`service create --detach --name watcher --api-socket --user 1000 ${IMAGE} sleep 600`);
    const [watcher] = await fixture.running('watcher', 1);
    await must('exec watcher test -w /var/run/docker.sock');
    const socket = `/proc/${watcher.status.container?.pid}/root/run/skep-api/docker.sock`;
    const ask = async (...args: string[]) =>
      (await runCommand(['curl', '--silent', '--max-time', '10', '--unix-socket', socket, ...args])).stdout;
    const reads = () =>
      soon('the task reads', async () => expect(await ask('d/services')).toContain('TOKEN=<redacted>'));
    await reads();
    expect(await ask('-X', 'DELETE', 'd/services/shop_web')).toContain('task:watcher is a viewer');
    const worker = fixture.cluster.node('w1');
    await worker.kill();
    await worker.start();
    await reads();
    await (await fixture.leader()).kill();
    await reads();
    expect((await fixture.runningTasks('watcher')).map(({ id }) => id)).toEqual([watcher.id]);
  });
});
