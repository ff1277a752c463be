import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { ensureDebianPackages, eventually, needsPrograms } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { DOCKER, poolForFile } from '../docker-pool.ts';

const CREATE = 'service create --quiet --no-resolve-image';
const BRIEFLY = '--update-monitor 200ms --rollback-monitor 200ms';

/** What `htpasswd -B` makes of the login lab:lab-password. */
const PASSWORD_FILE = 'lab:$2b$05$abcdefghijklmnopqrstuuL/Ej5MNdcjasz4Sr7bjTMIxZn.WGpgG\n';

const STACK = `
version: "3.9"
services:
  web:
    image: skep/web:1
    environment: [NOT_IN_THE_SHELL, A=1]
    ports: ["8080:80"]
    networks: [front]
    secrets: [token]
    configs: [{ source: page, target: /www/page }]
    deploy: { replicas: 2, update_config: { monitor: 200ms }, labels: { tier: front } }
  slow:
    image: skep/web:1
    command: [sleep, "1000"]
    stop_grace_period: 2s
    networks: [front]
    deploy: { update_config: { monitor: 200ms } }
networks:
  front: {}
secrets:
  token: { file: ./token }
configs:
  page: { file: ./page }
`;

describe("the docker CLI's swarm commands", needsPrograms({ docker: DOCKER }), () => {
  const pool = poolForFile('dockerswarm');
  const docker = (words: string, ...more: string[]) => pool.mustDocker(...words.split(' '), ...more);
  const lines = async (words: string, ...more: string[]) => (await docker(words, ...more)).split('\n').sort();
  const inspect = async (words: string) => JSON.parse(await docker(words))[0];
  const taskIds = async (service: string) => (await pool.runningTasks(service)).map(({ id }) => id).sort();

  async function failure(words: string) {
    const { code, stderr } = await pool.docker(words.split(' '));
    expect(code).not.toBe(0);
    return stderr;
  }

  function send(method: string, path: string, json?: unknown) {
    return new Promise<{ status: number | undefined; body: string }>((resolve, reject) => {
      request({ socketPath: pool.entry.dockerApiSocketPath, method, path, agent: false }, (response) => {
        text(response).then((body) => resolve({ status: response.statusCode, body }), reject);
      })
        .on('error', reject)
        .end(json === undefined ? undefined : JSON.stringify(json));
    });
  }

  it('sums the pool in info, and names Skep in version', async () => {
    const info = JSON.parse(await docker('info --format', '{{json .}}'));
    const engine = JSON.parse(await docker(`-H unix://${pool.entry.host.dockerSocket} info --format`, '{{json .}}'));
    expect(info).toMatchObject({ Name: 'w1', NCPU: 3 * engine.NCPU, MemTotal: 3 * engine.MemTotal, Images: 6 });
    expect(info.Swarm).toMatchObject({ ControlAvailable: true, Nodes: 4, Managers: 2, Error: '' });
    expect(await docker('info')).toContain('Is Manager: true');
    expect(await docker('version')).toMatch(/Server: Skep .*API version: +1\.55 \(minimum version 1\.24\)/s);
    expect(await docker('plugin ls --quiet')).toBe('');
  });

  it('lists, filters and updates nodes', async () => {
    await eventually(
      async () => {
        const { role } = await pool.status(pool.cluster.node('m1'));
        const [m1, w1] = role === 'leader' ? ['Leader', 'Reachable'] : ['Reachable', 'Leader'];
        const nodes = await lines('node ls --format', '{{.Hostname}} {{.Self}} {{.ManagerStatus}}');
        expect(nodes.map((line) => line.trim())).toEqual([`m1 false ${m1}`, `w1 true ${w1}`, 'w2 false', 'w3 false']);
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'a list that names the leader' },
    );
    await docker('node update --label-add zone=b --availability pause w2');
    expect(await lines('node ls --filter node.label=zone=b --filter role=worker --format', '{{.Hostname}}')).toEqual([
      'w2',
    ]);
    expect(await docker('node inspect --pretty w2')).toMatch(/Availability:\s+Pause/);
    await docker('node update --availability active w2');
    expect(await failure('node rm w2')).toContain("is not down and can't be removed");
    expect(await failure('node rm w1')).toContain('must be demoted');
  });

  it('changes the settings and the tokens of the swarm, and refuses what Skep lacks', async () => {
    const before = await docker('swarm join-token --quiet worker');
    expect(await docker('swarm join-token --quiet --rotate worker')).not.toBe(before);
    await docker('swarm update --task-history-limit 7');
    expect(await docker('info --format', '{{.Swarm.Cluster.Spec.Orchestration.TaskHistoryRetentionLimit}}')).toBe('7');
    expect(await docker('swarm ca')).toContain('BEGIN CERTIFICATE');
    expect(await failure('swarm update --max-snapshots 77')).toContain('Raft.KeepOldSnapshots');
  });

  it('waits for a service to be created, updated, scaled and rolled back', async () => {
    await docker(`${CREATE} ${BRIEFLY} --name app --replicas 2 --publish 8090:80 --update-parallelism 0 skep/web:1`);
    const images = async () => (await pool.runningTasks('app')).map(({ spec }) => spec.container.image);
    expect(await images()).toEqual(['skep/web:1', 'skep/web:1']);
    expect(await failure('service rollback app')).toContain('does not have a previous spec');

    await docker('service update --quiet --no-resolve-image --image skep/web:2 app');
    expect(await images()).toEqual(['skep/web:2', 'skep/web:2']);
    await eventually(async () => expect((await inspect('service inspect app')).UpdateStatus.State).toBe('completed'), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'the update has completed',
    });
    await docker('service scale app=3');
    expect(await images()).toHaveLength(3);

    await docker('service rollback --quiet app');
    expect(await images()).toEqual(['skep/web:1', 'skep/web:1', 'skep/web:1']);
    expect(await docker('service ls --format', '{{.Name}} {{.Replicas}} {{.Ports}}')).toBe('app 3/3 *:8090->80/tcp');
    expect(await lines('service ps app --filter desired-state=running --format', '{{.Name}}')).toEqual([
      'app.1',
      'app.2',
      'app.3',
    ]);
    expect(await docker('service inspect --pretty app')).toContain('PublishedPort = 8090');
    expect(await docker('node ps w1 w2 w3')).toContain('app.3');
  });

  it('answers conflicts with the statuses and texts of Swarm', async () => {
    const TaskTemplate = { ContainerSpec: { Image: 'skep/web:1' } };
    const { Spec, Version } = await inspect('service inspect app');
    const update = `/services/app/update?version=${Version.Index}`;
    const Ports = [{ TargetPort: 80, PublishedPort: 8090 }];
    const cases = [
      ['POST', '/services/create', { Name: 'app', TaskTemplate }, 409, 'service app already exists'],
      ['POST', '/services/create', { TaskTemplate, EndpointSpec: { Ports } }, 400, "port '8090' is already in use"],
      ['POST', '/services/create', { TaskTemplate, Networks: [{ Target: 'n-a' }] }, 404, 'network n-a not found'],
      ['POST', '/services/create', { Name: 7 }, 400, 'invalid Name: expected a string'],
      ['POST', '/services/create', undefined, 400, 'got EOF'],
      ['POST', '/services/app/update?version=1', Spec, 500, 'update out of sequence'],
      ['POST', '/services/app/update', Spec, 400, 'invalid service version'],
      ['POST', update, { ...Spec, Name: 'other' }, 501, 'renaming services is not supported'],
      ['GET', '/services?filters={"colour":["red"]}', undefined, 400, "invalid filter 'colour'"],
      ['GET', '/tasks?filters={"service":["nope"]}', undefined, 404, 'service nope not found'],
      ['GET', '/services/app/logs', undefined, 400, 'you must choose at least one stream'],
      ['DELETE', '/networks/bridge', undefined, 403, 'pre-defined network'],
    ] as const;
    for (const [method, path, json, status, message] of cases) {
      expect(await send(method, path, json), path).toEqual({ status, body: expect.stringContaining(message) });
    }
  });

  it('updates a service right after its creation, and reads its logs before a task has started', {
    tags: 'release',
  }, async () => {
    const TaskTemplate = { ContainerSpec: { Image: 'skep/web:1' }, Placement: { Constraints: ['node.labels.no==1'] } };
    const EndpointSpec = { Ports: [{ TargetPort: 80 }] };
    await send('POST', '/services/create', { Name: 'early', TaskTemplate, EndpointSpec });
    const { Spec, Version, Endpoint } = JSON.parse((await send('GET', '/services/early')).body);
    expect(Endpoint.VirtualIPs).toHaveLength(1);
    const update = `/services/early/update?version=${Version.Index}`;
    expect(await send('POST', update, { ...Spec, Labels: { a: 'b' } })).toMatchObject({ status: 200 });
    const task = await eventually(
      async () => {
        const id = await docker('service ps --quiet early');
        expect(id).not.toBe('');
        return id;
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the service has a task' },
    );
    expect(await docker('service logs early')).toBe('');
    expect(await failure(`service logs ${task}`)).toContain('has not started yet');
    await docker('service rm early');
  });

  it('has an empty unlock key', async () => {
    expect(await failure('swarm unlock-key')).toContain('no unlock key is set');
  });

  it('answers the creation of a volume as it answers an inspection', async () => {
    const created = JSON.parse((await send('POST', '/volumes/create', { Name: 'same' })).body);
    expect(created).toEqual(JSON.parse((await send('GET', '/volumes/same')).body));
    await docker('volume rm same');
  });

  it('finds objects of any kind with docker inspect', async () => {
    const [task = ''] = await taskIds('app');
    const [service, node, ofTask] = JSON.parse(await docker(`inspect app w2 ${task}`));
    expect([service.Spec.Name, node.Description.Hostname, ofTask.ServiceID]).toEqual(['app', 'w2', service.ID]);
    expect((await inspect('inspect skep/web:1')).RepoTags).toContain('skep/web:1');
    for (const name of ['nope', 'no/such:thing']) expect(await failure(`inspect ${name}`)).toMatch(/no such object/i);
    await docker('service rm app');
  });

  it("keeps Skep's own fields and the tasks through an update by docker", async () => {
    const own = '--shm-size 32m --priority 5 --update-progress-deadline 1m'.split(' ');
    await pool.cluster.mustSwarmctl(['service', 'create', '--name', 'own', ...own, 'skep/web:1']);
    const read = async () =>
      (await pool.control(pool.entry.promoted).getService({ reference: 'own' }, { deadlineMs: 10_000 })).service;
    const before = await read();
    await docker('service update --detach --label-add a=b own');
    const after = await read();
    expect(after.spec).toEqual({ ...before.spec, annotations: { name: 'own', labels: { a: 'b' } } });
    expect(after.specVersion).toBe(before.specVersion);
    await docker('service rm own');
  });

  it('pins the digest of an image, and passes registry credentials on to the nodes', { tags: 'release' }, async () => {
    await ensureDebianPackages(['docker-registry']);
    const { client } = pool.cluster;
    const registry = `${client.address}:5000`;
    const settings = {
      version: '0.1',
      storage: { filesystem: { rootdirectory: `${client.directory}/registry` } },
      http: { addr: registry },
      auth: { htpasswd: { realm: 'lab', path: `${client.directory}/passwords` } },
    };
    writeFileSync(`${client.directory}/passwords`, PASSWORD_FILE);
    writeFileSync(`${client.directory}/registry.yml`, JSON.stringify(settings));
    await client.spawn(['docker-registry', 'serve', `${client.directory}/registry.yml`]);
    const auths = { [registry]: { auth: btoa('lab:lab-password') } };
    writeFileSync(`${pool.configDirectory}/config.json`, JSON.stringify({ auths }));
    const [onW3, image] = [`-H unix://${pool.cluster.node('w3').host.dockerSocket}`, `${registry}/locked:1`];
    await docker(`${onW3} tag skep/web:2 ${image}`);
    await eventually(() => docker(`${onW3} push ${image}`), { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the push' });
    await docker(`${onW3} rmi ${image}`);

    await docker(
      `service create --quiet ${BRIEFLY} --name locked --constraint node.hostname==w2 --with-registry-auth ${image}`,
    );
    expect((await inspect('service inspect locked')).Spec.TaskTemplate.ContainerSpec.Image).toMatch(/locked:1@sha256:/);
    expect((await send('GET', `/distribution/${image}/json`)).status).toBeGreaterThanOrEqual(400);
    await docker('service rm locked');
  });

  it('follows the logs of a service with a terminal until the service is removed', { tags: 'release' }, async () => {
    await docker(
      `${CREATE} ${BRIEFLY} --name talker --tty --stop-grace-period 0s skep/web:1 sh -c`,
      'echo hi; sleep 1000',
    );
    const path = '/services/talker/logs?stdout=1&follow=1';
    const [response] = await once(
      request({ socketPath: pool.entry.dockerApiSocketPath, path, agent: false }).end(),
      'response',
    );
    expect(String(await once(response, 'data'))).toBe('hi\r\n');
    await Promise.all([once(response, 'end'), docker('service rm talker')]);
  });

  it('reports an update that fails', { tags: 'release' }, async () => {
    await docker(`${CREATE} --update-monitor 1s --name frail skep/web:1`);
    expect(await failure('service update --quiet --entrypoint /bin/none frail')).toContain('service update paused');
    await docker('service rm frail');
  });

  it('waits for jobs, and prints their logs', { tags: 'release' }, async () => {
    const job = `${CREATE} --name count --mode replicated-job --replicas 3 --max-concurrent 2`;
    await docker(`${job} --env SLOT={{.Task.Slot}} skep/web:1 sh -c`, 'echo first; echo slot $SLOT');
    expect(await docker('service ls --filter mode=replicated-job --format', '{{.Replicas}}')).toBe(
      '0/2 (3/3 completed)',
    );
    expect(await lines('service logs --raw --tail 1 count')).toEqual(['slot 1', 'slot 2', 'slot 3']);
    expect(await docker('service logs --timestamps count')).toMatch(/^\d{4}-\S+Z count\.2\.\w{12}@w\d +\| slot 3$/m);
    const [task = ''] = await lines('service ps --quiet count');
    expect(await lines(`service logs --raw ${task}`)).toEqual(['first', expect.stringMatching(/^slot \d$/)]);
    await docker('service update --quiet --force count');
    expect(
      (await pool.tasks('count')).filter(
        ({ jobIteration, status }) => jobIteration === 2 && status.state === 'complete',
      ),
    ).toHaveLength(3);

    await docker(`${CREATE} --name everywhere --mode global-job --network host skep/web:1 hostname`);
    expect(await lines('service logs --raw everywhere')).toHaveLength(3);
    await docker('service rm count everywhere');
  });

  it('deploys a stack, deploys it again without a restart, and removes it', async () => {
    const file = `${pool.configDirectory}/stack.yml`;
    for (const [name, content] of Object.entries({ 'stack.yml': STACK, token: 'hush', page: 'hello' })) {
      writeFileSync(`${pool.configDirectory}/${name}`, content);
    }
    const deploy = `stack deploy --detach=false --resolve-image never -c ${file} shop`;
    await docker(deploy);
    const url = `http://${pool.cluster.node('w3').host.address}:8080/page`;
    await eventually(async () => expect((await pool.cluster.client.probe().get(url)).body).toBe('hello'), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'the published port answers',
    });
    const before = await taskIds('shop_web');
    const deployWithSwarmctl = () =>
      pool.cluster.mustSwarmctl(['stack', 'deploy', '--no-resolve-image', '-c', file, 'shop']);
    await deployWithSwarmctl();
    await docker(deploy);
    expect(await taskIds('shop_web')).toEqual(before);

    expect(await docker('stack ls --format', '{{.Name}} {{.Services}}')).toBe('shop 2');
    expect(await lines('stack services shop --format', '{{.Name}} {{.Replicas}}')).toEqual([
      'shop_slow 1/1',
      'shop_web 2/2',
    ]);
    expect(await lines('stack ps shop --format', '{{.Name}}')).toEqual(['shop_slow.1', 'shop_web.1', 'shop_web.2']);
    expect(await pool.cluster.mustSwarmctl(['stack', 'ls'])).toContain('shop');
    expect(Object.keys((await inspect('network inspect shop_front')).Containers)).toHaveLength(3);
    expect((await inspect('config inspect shop_page')).Spec.Data).toBe(btoa('hello'));
    expect((await inspect('secret inspect shop_token')).Spec).not.toHaveProperty('Data');
    expect(await failure('secret rm shop_token')).toContain(
      "'shop_token' is in use by the following service: shop_web",
    );
    expect(await failure('network rm shop_front')).toContain('is in use by service');
    writeFileSync(`${pool.configDirectory}/token`, 'changed');
    expect(await failure(deploy)).toContain('only updates to Labels are allowed');

    writeFileSync(`${pool.configDirectory}/page`, 'changed');
    await deployWithSwarmctl();
    const rotated = await taskIds('shop_web');
    await docker(deploy);
    expect(await taskIds('shop_web')).toEqual(rotated);
    expect((await inspect('service inspect shop_web')).Spec.TaskTemplate.ContainerSpec).toMatchObject({
      Secrets: [{ SecretName: 'shop_token.v2' }],
      Configs: [{ ConfigName: 'shop_page.v2' }],
    });

    await docker('stack rm shop');
    for (const kind of ['service', 'network', 'secret', 'config']) {
      expect(await docker(`${kind} ls --quiet --filter label=com.docker.stack.namespace`)).toBe('');
    }
  });

  it('lets the services of one file share a volume, and holds a renamed one until the old one is gone', {
    tags: 'release',
  }, async () => {
    const file = `${pool.configDirectory}/data.yml`;
    const deploy = (...names) => {
      const service = { image: 'skep/web:1', stop_grace_period: '0s', volumes: ['rows:/data'] };
      const services = Object.fromEntries(names.map((name) => [name, service]));
      writeFileSync(file, JSON.stringify({ version: '3.9', services, volumes: { rows: {} } }));
      return docker(`stack deploy --resolve-image never -c ${file} data`);
    };
    const until = (what, check) => eventually(check, { timeoutMs: SETTLE_TIMEOUT_MS, what });
    const replicas = () => lines('stack services data --format', '{{.Name}} {{.Replicas}}');
    await deploy('a', 'b');
    await until('both run', async () => expect(await replicas()).toEqual(['data_a 1/1', 'data_b 1/1']));
    await deploy('a', 'c');
    await until('c waits', async () => expect(await docker('service ps --no-trunc data_c')).toContain('rm data_b'));
    await docker('service rm data_b');
    await until('c runs', async () => expect(await replicas()).toEqual(['data_a 1/1', 'data_c 1/1']));
    await docker('stack rm data');
  });

  it("never starts a task's container a second time", async () => {
    const flags = '--network host --restart-delay 0s --stop-grace-period 0s';
    await docker(`service create --quiet --name again ${flags} skep/web:1 sleep 1000`);
    const running = () => docker('ps --quiet --filter name=again.1');
    const first = await running();
    const { StartedAt } = (await inspect(`inspect ${first}`)).State;
    await docker(`start ${first}`);
    await docker(`restart ${first}`);
    expect(await failure(`start ${first}`)).toContain('"docker service update --force again"');
    expect((await inspect(`inspect ${first}`)).State).toMatchObject({ Running: false, StartedAt });
    await eventually(async () => expect(await running()).not.toBe(''), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'a new task',
    });
    await docker('service rm again');
  });

  it('has stored every write of a pruning deploy when it acknowledges it', { tags: 'release' }, async () => {
    const file = `${pool.configDirectory}/site.yml`;
    const service = (image, ports = []) => ({ image, ports, stop_grace_period: '0s' });
    const deploy = (services) => {
      writeFileSync(file, JSON.stringify({ version: '3.9', services }));
      return docker(`stack deploy --prune --resolve-image never -c ${file} site`);
    };
    await deploy({ web: service('skep/web:1', ['8097:80']), queue: service('skep/web:1') });
    await deploy({ front: service('skep/web:2', ['8097:80']), queue: service('skep/web:2') });
    const { stdout } = await pool.cluster.swarmctl(['service', 'ls']);
    expect(stdout.match(/site_\w+|skep\/web:\d/g)).toEqual(['site_front', 'skep/web:2', 'site_queue', 'skep/web:2']);
    await docker('stack rm site');
    expect(await docker('service ls')).not.toContain('site_');
  });

  it('creates, lists, removes and prunes networks', async () => {
    const id = await docker('network create --subnet 10.77.0.0/22 --label a=b plain');
    await docker('network create --driver overlay --opt com.docker.network.driver.mtu=1300 wide');
    expect(await lines('network ls --format', '{{.Name}} {{.Driver}}')).toEqual([
      'bridge bridge',
      'default overlay',
      'host host',
      'none null',
      'plain bridge',
      'wide overlay',
    ]);
    expect(await inspect('network inspect plain')).toMatchObject({
      Id: id,
      Attachable: true,
      IPAM: { Config: [{ Subnet: '10.77.0.0/22', Gateway: '10.77.0.1' }] },
    });
    expect((await inspect('network inspect bridge')).IPAM.Config[0].Subnet).toMatch(/^\d+\./);
    expect(await failure('network create plain')).toContain('network with name plain already exists');

    const onW2 = `-H unix://${pool.cluster.node('w2').host.dockerSocket}`;
    await eventually(() => docker(`${onW2} network inspect plain`), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'w2 has it',
    });
    const container = await docker(`${onW2} run --detach --network plain skep/web:1`);
    expect(Object.keys((await inspect('network inspect plain')).Containers)).toEqual([container]);
    expect(await failure('network rm plain')).toContain('has active endpoints');
    expect(await docker('network prune --force')).toBe('Deleted Networks:\nwide');
    await docker(`${onW2} rm --force ${container}`);
    expect((await inspect('network inspect plain')).Containers).toEqual({});
    await docker('network rm plain');
  });

  it('promotes and demotes a node', { tags: 'release' }, async () => {
    await docker('node promote w3');
    await eventually(
      () => pool.mustDocker('-H', `unix://${pool.cluster.node('w3').dockerApiSocketPath}`, 'node', 'ls'),
      {
        timeoutMs: SETTLE_TIMEOUT_MS,
        what: 'w3 serves the Docker API',
      },
    );
    await docker('node update --role worker --label-add was=manager w3');
    expect((await inspect('node inspect w3')).Spec).toMatchObject({ Role: 'worker', Labels: { was: 'manager' } });
  });

  it('removes the network of a removed service whose node is down', { tags: 'release' }, async () => {
    await docker('network create --driver overlay left');
    await docker(`${CREATE} ${BRIEFLY} --name lost --network left --constraint node.hostname==w2 skep/web:1`);
    await pool.cluster.node('w2').kill();
    await docker('service rm lost');
    await docker('network rm left');
    expect(await docker('network ls --quiet --filter name=left')).toBe('');
  });

  it('names a silent node in info, and answers it without a quorum', { tags: 'release' }, async () => {
    const info = async () => JSON.parse((await send('GET', '/info')).body);
    expect((await info()).Warnings).toContainEqual(expect.stringContaining('node w2'));
    await pool.cluster.node('m1').kill();
    await eventually(async () => expect((await info()).Swarm.Error).toContain('does not have a leader'), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'the loss of the leader is reported',
    });
  });
});
