import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { chosenEngine, type EngineClient, eventually, mustRunCommand, runCommand } from '@skep/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, containerOf, DEADLINE_MS, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { startRegistries } from '../image-registry.ts';
import { kernelLimitsOf } from './kernel-limits.ts';
import { serviceSpec } from '../service-spec.ts';

const fixture = clusterForFile('it-pull', { managers: 1, workers: 2 });
let registry = '';
/** The same images behind a login. */
let lockedRegistry = '';
/** A user's `docker login` for the locked registry, and the engine beside swarmctl. */
let loggedIn: Readonly<Record<string, string>> = {};

const LOGIN = Buffer.from('lab:lab-password').toString('base64');

/** Gives an image of worker w1's engine a name in the registry, and pushes it there. */
async function push(image: string, repository: string): Promise<void> {
  const docker = ['docker', '-H', `unix://${fixture.cluster.node('w1').host.dockerSocket}`];
  await mustRunCommand([...docker, 'tag', image, `${registry}/${repository}:1`]);
  await mustRunCommand([...docker, 'push', `${registry}/${repository}:1`]);
}

describe('an image that a node lacks', () => {
  beforeAll(async () => {
    const { client } = fixture.cluster;
    ({ open: registry, locked: lockedRegistry } = await startRegistries(client));
    const settings = `${client.directory}/docker`;
    mkdirSync(settings);
    writeFileSync(`${settings}/config.json`, JSON.stringify({ auths: { [lockedRegistry]: { auth: LOGIN } } }));
    loggedIn = { DOCKER_CONFIG: settings, DOCKER_HOST: `unix://${fixture.cluster.node('w1').host.dockerSocket}` };
  });

  it('is pulled from its registry before the task starts', async () => {
    await push('skep/web:1', 'pulled');
    const image = `${registry}/pulled:1`;
    const { engine } = fixture.cluster.node('w2').host;
    expect((await engine.request('GET', `/images/${image}/json`)).status).toBe(404);
    const spec = serviceSpec({ name: 'pulled', image, constraints: ['node.hostname==w2'] });
    const control = fixture.control(await fixture.leader());
    await control.createService({ spec }, { deadlineMs: DEADLINE_MS });
    const [task] = await fixture.running('pulled', 1);
    if (task === undefined) throw new Error('no task');
    expect((await engine.inspect(containerOf(task))).Config.Image).toBe(image);
    expect((await engine.request('GET', `/images/${image}/json`)).status).toBe(200);
  });

  it('and no registry has, keeps its task from running and says so', async () => {
    const image = `${registry}/missing:1`;
    const control = fixture.control(await fixture.leader());
    await control.createService({ spec: serviceSpec({ name: 'missing', image }) }, { deadlineMs: DEADLINE_MS });
    await eventually(
      async () => {
        const rejected = (await fixture.tasks('missing')).find((task) => task.status.state === 'rejected');
        expect(rejected?.status.error).toContain('missing:1');
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'a task is rejected for its image' },
    );
  });

  it('whose tag has moved, is pulled again although swarmctl has no engine', async () => {
    const image = `${registry}/moving:1`;
    const deploy = async (...args: string[]) => {
      const noEngine = { DOCKER_HOST: 'unix:///nonexistent' };
      expect(await fixture.cluster.swarmctl(['service', ...args], undefined, noEngine)).toMatchObject({
        code: 0,
        stderr: '',
      });
      const [task] = await fixture.running('moving', 1);
      return task?.spec.container.image;
    };
    await push('skep/web:1', 'moving');
    const first = await deploy('create', '--quiet', '--name', 'moving', '--constraint', 'node.hostname==w1', image);
    await push('skep/web:2', 'moving');
    const second = await deploy('update', '--quiet', '--image', image, 'moving');
    for (const pinned of [first, second]) expect(pinned).toMatch(/moving:1@sha256:[0-9a-f]{64}$/);
    expect(second).not.toBe(first);
    await fixture.cluster.mustSwarmctl(['service', 'rm', 'moving']);
  });

  it("is replaced by a deploy only if its tag has moved for the nodes' platform", async () => {
    const { cluster } = fixture;
    const { client } = cluster;
    const pushed = async (image) => {
      await push(image, 'db');
      const { body } = await cluster.node('w1').host.engine.request('GET', `/distribution/${registry}/db:1/json`);
      return JSON.parse(body).Descriptor;
    };
    const [one, two] = [await pushed('skep/web:1'), await pushed('skep/web:2')];
    const publish = (own, foreign) => {
      const mediaType = 'application/vnd.oci.image.index.v1+json';
      const manifests = Object.entries({ amd64: own, arm64: own, s390x: foreign }).map(([architecture, manifest]) => ({
        ...manifest,
        platform: { os: 'linux', architecture },
      }));
      const request = {
        method: 'PUT',
        headers: { 'content-type': mediaType },
        body: JSON.stringify({ schemaVersion: 2, mediaType, manifests }),
      };
      const script = `assert((await fetch('http://${registry}/v2/db/manifests/17', ${JSON.stringify(request)})).ok)`;
      return mustRunCommand([...client.enterCommand, process.execPath, '-e', script]);
    };
    const file = `${client.directory}/tags.yaml`;
    writeFileSync(
      file,
      `{ version: "3.8", services: { db: { image: "${registry}/db:17", deploy: { replicas: 0 } } } }`,
    );
    const plan = () => cluster.swarmctl(['stack', 'plan', '-c', file, 'tags'], undefined, loggedIn);
    const docker = ['docker', '-H', `unix://${(await fixture.leader()).dockerApiSocketPath}`];
    const deploy = async (...flags) => {
      const { code, stderr } = await runCommand([...docker, 'stack', 'deploy', ...flags, '-c', file, 'tags']);
      expect(code, stderr).toBe(0);
      const format = '{{.Spec.TaskTemplate.ContainerSpec.Image}}';
      return {
        image: await mustRunCommand([...docker, 'service', 'inspect', '-f', format, 'tags_db']),
        isMoved: stderr.includes('has moved'),
      };
    };
    await publish(one, one);
    const first = await deploy();
    await publish(one, two);
    expect(await deploy()).toEqual(first);
    await publish(two, two);
    expect((await plan()).stderr).toMatch(/db:17 has moved .* pass --no-resolve-image\.$/m);
    expect(await deploy('--resolve-image', 'changed')).toEqual(first);
    expect(await deploy()).toEqual({ image: expect.not.stringContaining(first.image), isMoved: true });
    await cluster.mustSwarmctl(['stack', 'rm', 'tags']);
  });

  it('behind a login, is pulled by its digest with credentials that nobody else gets to see', async () => {
    const args = ['service', 'create', '--detach', '--name', 'locked', '--constraint', 'node.hostname==w2'];
    const image = `${lockedRegistry}/pulled:1`;
    const id = (
      await fixture.cluster.mustSwarmctl([...args, '--with-registry-auth', image], undefined, loggedIn)
    ).trim();
    const [task] = await fixture.running('locked', 1);
    expect(task?.spec.container.image).toMatch(/pulled:1@sha256:[0-9a-f]{64}$/);
    // The containerd store pushed a single OCI manifest, for which engines report no platform.
    const platforms =
      chosenEngine() === 'containerd' ? [] : [{ os: 'linux', architecture: expect.any(String) as unknown }];
    expect(task?.spec.placement?.platforms).toEqual(platforms);
    const shown = await fixture.cluster.mustSwarmctl(['service', 'inspect', id]);
    expect(shown).toContain(`"registry": "${lockedRegistry}"`);
    const worker = fixture.cluster.node('w2');
    const manager = await fixture.leader();
    const secret = Buffer.from(JSON.stringify({ username: 'lab', password: 'lab-password' })).toString('base64url');
    const places = [worker.stateDirectory, worker.process.logFile, manager.process.logFile];
    for (const word of ['lab-password', secret.slice(0, 20), LOGIN]) {
      expect(shown).not.toContain(word);
      expect((await runCommand(['grep', '-rla', word, ...places])).stdout).toBe('');
    }
  });

  it('behind a login, keeps its task from running until credentials come with an update', async () => {
    await push('skep/web:2', 'later');
    const args = ['--detach', '--name', 'later', '--constraint', 'node.hostname==w2', '--restart-delay', '1s'];
    const image = `${lockedRegistry}/later:1`;
    await fixture.cluster.mustSwarmctl(['service', 'create', ...args, image]);
    await eventually(
      async () => {
        const rejected = (await fixture.tasks('later')).find((task) => task.status.state === 'rejected');
        expect(rejected?.status.error).toContain('no basic auth credentials');
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'a task is rejected for want of credentials' },
    );
    await fixture.cluster.mustSwarmctl(
      ['service', 'update', '-d', '--with-registry-auth', 'later'],
      undefined,
      loggedIn,
    );
    await fixture.running('later', 1);
  });

  it('and that nothing needs any more, leaves a disk that is too full; all others stay', async () => {
    const { engine } = fixture.cluster.node('w2').host;
    const found = async (image: string) => (await engine.request('GET', `/images/${image}/json`)).status;
    const marks = ['--image-high', '1', '--image-low', '0', '--image-age', '0s'];
    await fixture.cluster.mustSwarmctl(['node', 'update', ...marks, 'w2']);
    await fixture.cluster.mustSwarmctl(['service', 'rm', 'later']);
    await eventually(async () => expect(await found(`${lockedRegistry}/later:1`)).toBe(404), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'the image of the removed service is gone',
    });
    // What a task runs from, under each of its names; and what was not pulled by the worker.
    for (const image of [`${registry}/pulled:1`, 'skep/web:1', 'skep/web:2']) expect(await found(image)).toBe(200);
    // The engine has removed it by now; the worker says so when it has heard of that.
    await eventually(
      () => {
        const log = readFileSync(fixture.cluster.node('w2').process.logFile, 'utf8');
        const removals = log.split('\n').filter((line) => line.includes('image-removed'));
        expect(removals).toEqual([expect.stringContaining(`${lockedRegistry}/later:1`)]);
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the removal is logged' },
    );
    await fixture.cluster.mustSwarmctl(['node', 'update', '--image-high', '100', 'w2']);
  });

  it('is on every node of a service before an update stops a task, and stops none if it is missing', async () => {
    const { cluster } = fixture;
    await push('skep/web:2', 'ahead');
    const [image, missing] = [`${lockedRegistry}/ahead:1`, `${registry}/missing:2`];
    await cluster.mustSwarmctl(['service', 'create', '--name', 'ahead', '--replicas', '2', 'skep/web:1']);
    const idsOf = (tasks) => tasks.map(({ id }) => id).sort();
    const before = idsOf(await fixture.running('ahead', 2));

    const refused = await cluster.swarmctl(['service', 'update', '--no-resolve-image', '--image', missing, 'ahead']);
    expect(refused.code).toBe(3);
    expect(refused.stderr).toContain(`update failed before any task was stopped: cannot pull image "${missing}"`);
    expect(idsOf(await fixture.tasks('ahead'))).toEqual(before);
    expect(idsOf(await fixture.running('ahead', 2))).toEqual(before);

    const since = Date.now() / 1000;
    const update = ['service', 'update', '--with-registry-auth', '--no-resolve-image', '--image', image, 'ahead'];
    await cluster.mustSwarmctl(update, undefined, loggedIn);
    const events = [];
    for (const { host } of cluster.workers) {
      const { body } = await host.engine.request('GET', `/events?since=${since}&until=${Date.now() / 1000}`);
      events.push(
        ...body
          .trim()
          .split('\n')
          .map((line) => JSON.parse(line)),
      );
    }
    const actions = events
      .filter(({ Action, Actor }) => ['pull', 'die'].includes(Action) && Actor.Attributes.name.includes('ahead'))
      .sort((a, b) => a.timeNano - b.timeNano);
    expect(actions.map(({ Action }) => Action)).toEqual(['pull', 'pull', 'die', 'die']);
    await cluster.mustSwarmctl(['service', 'rm', 'ahead']);
  });
});

describe('a container', () => {
  /** The container's inspection as the engine gives it. */
  async function inspection(engine: EngineClient, id: string): Promise<Inspection> {
    return JSON.parse((await engine.request('GET', `/containers/${id}/json`)).body) as Inspection;
  }

  it('gets every option that its service asks for', async () => {
    const { cluster } = fixture;
    const flags = `--name options --detach --constraint node.hostname==w1 --hostname {{.Service.Name}}-{{.Task.Slot}}
      --env NODE={{.Node.Hostname}} --label tier=front --env TIER={{.Service.Labels.tier}} --shm-size 1m
      --device /dev/null:/dev/nothing:r --security-opt no-new-privileges
      --security-opt seccomp=unconfined --cap-add NET_ADMIN --cap-drop MKNOD --sysctl net.ipv4.ip_forward=0
      --ulimit nofile=64:128 --init --read-only --tty --limit-memory 64m --memory-swap 16m --reserve-memory 32m
      --limit-pids 50 --limit-cpu 0.5 --oom-score-adj 100 --log-driver local --log-opt max-size=1m --group 27
      --host db:10.9.9.9 --mount type=tmpfs,target=/t,tmpfs-size=1m,tmpfs-mode=1770 --open-stdin
      --mount type=tmpfs,target=/run/tools,tmpfs-size=1m,tmpfs-opt=exec,tmpfs-opt=uid=7
      --mount type=bind,source=/tmp,target=/b,readonly,bind-propagation=private
      --mount type=volume,source=data-{{.Task.Slot}},target=/v,volume-nocopy,volume-label=of={{.Service.Name}}`;
    await cluster.mustSwarmctl(['service', 'create', ...flags.trim().split(/\s+/), 'skep/web:1']);
    const [task] = await fixture.running('options', 1);
    if (task === undefined) throw new Error('no task');
    const { Config, HostConfig, State } = await inspection(cluster.node('w1').host.engine, containerOf(task));
    expect(kernelLimitsOf(State.Pid)).toEqual({
      memoryBytes: 64 * 1024 ** 2,
      cpus: 0.5,
      pids: 50,
      openFiles: [64, 128],
      shmBytes: 1024 ** 2,
    });
    expect(Config).toMatchObject({ Hostname: 'options-1', Tty: true, OpenStdin: true });
    const mounts = readFileSync(`/proc/${State.Pid}/mounts`, 'utf8').split('\n');
    const tools = mounts.find((line) => line.includes(' /run/tools '));
    expect(tools).toMatch(/ rw,nosuid,nodev,.*size=1024k,uid=7/);
    expect(tools).not.toContain('noexec');
    expect(Config.Env).toEqual(expect.arrayContaining(['NODE=w1', 'TIER=front']));
    expect(HostConfig).toMatchObject({
      ShmSize: 1024 ** 2,
      Devices: [{ PathOnHost: '/dev/null', PathInContainer: '/dev/nothing', CgroupPermissions: 'r' }],
      SecurityOpt: ['no-new-privileges', 'seccomp=unconfined'],
      CapAdd: ['CAP_NET_ADMIN'],
      CapDrop: ['CAP_MKNOD'],
      Sysctls: { 'net.ipv4.ip_forward': '0' },
      Ulimits: [{ Name: 'nofile', Soft: 64, Hard: 128 }],
      Init: true,
      ReadonlyRootfs: true,
      Memory: 64 * 1024 ** 2,
      MemorySwap: 80 * 1024 ** 2,
      MemoryReservation: 32 * 1024 ** 2,
      PidsLimit: 50,
      NanoCpus: 500_000_000,
      OomScoreAdj: 100,
      LogConfig: { Type: 'local', Config: { 'max-size': '1m' } },
      GroupAdd: ['27'],
      ExtraHosts: ['db:10.9.9.9'],
    });
    expect(HostConfig.Mounts).toMatchObject([
      { Type: 'tmpfs', TmpfsOptions: { SizeBytes: 1024 ** 2, Mode: 0o1770 } },
      { Type: 'bind', ReadOnly: true, BindOptions: { Propagation: 'private' } },
      { Type: 'volume', Source: 'data-1', VolumeOptions: { NoCopy: true, Labels: { of: 'options' } } },
      { Target: '/etc/resolv.conf' },
    ]);
    await cluster.mustSwarmctl(['service', 'rm', 'options']);
  });

  it('may have as much CPU as its node, little memory, and a name for its node', async () => {
    const flags =
      '--name wide --constraint node.hostname==w1 --limit-cpu 4096 --limit-memory 6m --host up:host-gateway';
    await fixture.cluster.mustSwarmctl(['service', 'create', ...flags.split(' '), 'skep/web:1']);
    const [task] = await fixture.running('wide', 1);
    if (task === undefined) throw new Error('no task');
    const { State } = await inspection(fixture.cluster.node('w1').host.engine, containerOf(task));
    expect(kernelLimitsOf(State.Pid)).toMatchObject({ memoryBytes: 6 * 1024 ** 2 });
    const hosts = readFileSync(`/proc/${State.Pid}/root/etc/hosts`, 'utf8');
    expect(hosts).toMatch(/^\d+\.\d+\.\d+\.\d+\s+up$/m);
    await fixture.cluster.mustSwarmctl(['service', 'rm', 'wide']);
  });

  it("may be on its node's own network, on the engine's bridge, or on none", async () => {
    const { cluster } = fixture;
    const { engine, address, netnsPath } = cluster.node('w1').host;
    const create = async (name: string, ...args: readonly string[]): Promise<Inspection> => {
      const common = ['service', 'create', '--detach', '--name', `on-${name}`, '--constraint', 'node.hostname==w1'];
      await cluster.mustSwarmctl([...common, '--network', name, ...args, 'skep/web:1']);
      const [task] = await fixture.running(`on-${name}`, 1);
      expect(task?.networks).toEqual([]);
      return inspection(engine, task === undefined ? 'none' : containerOf(task));
    };
    const onHost = await create('host', '-p', 'mode=host,published=80,target=80');
    expect(onHost.HostConfig.NetworkMode).toBe('host');
    expect(statSync(`/proc/${onHost.State.Pid}/ns/net`).ino).toBe(statSync(netnsPath).ino);
    expect((await cluster.client.probe().get(`http://${address}/`)).status).toBe(200);
    const onBridge = await create('bridge', '-p', 'mode=host,published=8081,target=80');
    expect(onBridge.HostConfig.NetworkMode).toBe('bridge');
    expect((await cluster.client.probe().get(`http://${address}:8081/`)).status).toBe(200);
    const onNone = await create('none');
    expect(Object.keys(onNone.NetworkSettings.Networks)).toEqual(['none']);
    // A worker that starts again finds them, and leaves the node's own namespace alone.
    await cluster.node('w1').kill();
    await cluster.node('w1').start();
    await eventually(async () => expect((await cluster.client.probe().get(`http://${address}/`)).status).toBe(200), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'the program on the node answers',
    });
    const refused = await cluster.swarmctl(['service', 'create', '--network', 'host', '-p', '80:80', 'skep/web:1']);
    expect(refused.stderr).toContain('Expected host, because the routing mesh does not reach network host');
    for (const name of ['host', 'bridge', 'none']) await cluster.mustSwarmctl(['service', 'rm', `on-${name}`]);
  });

  it('that asks for GPUs is refused by an engine without any, in its own words', async () => {
    const { cluster } = fixture;
    const args = ['--detach', '--name', 'gpu', '--constraint', 'node.hostname==w1', '--gpus', 'all'];
    await cluster.mustSwarmctl(['service', 'create', ...args, 'skep/web:1']);
    await eventually(
      async () => {
        const failed = (await fixture.tasks('gpu')).find(({ status }) => status.state === 'failed');
        expect(failed?.status.error).toContain('could not select device driver "" with capabilities: [[gpu]]');
        const { HostConfig } = await inspection(
          cluster.node('w1').host.engine,
          failed?.status.container?.containerId ?? '',
        );
        expect(HostConfig.DeviceRequests).toMatchObject([{ Count: -1, Capabilities: [['gpu']] }]);
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the reason' },
    );
    await cluster.mustSwarmctl(['service', 'rm', 'gpu']);
  });

  it('is privileged only where the cluster allows it', async () => {
    const { cluster } = fixture;
    const args = ['service', 'create', '--detach', '--name', 'mighty', '--constraint', 'node.hostname==w1'];
    const refused = await cluster.swarmctl([...args, '--privileged', 'skep/web:1']);
    expect(refused).toMatchObject({ code: 1, stdout: '' });
    expect(refused.stderr).toContain('cluster update --allow-privileged');
    await cluster.mustSwarmctl(['cluster', 'update', '--allow-privileged']);
    await cluster.mustSwarmctl([...args, '--privileged', 'skep/web:1']);
    // Whether it starts is the machine's to say: not every one lets a container have all capabilities.
    const { engine } = cluster.node('w1').host;
    await eventually(
      async () => {
        const [task] = await fixture.tasks('mighty');
        const id = task?.status.container?.containerId ?? 'none';
        expect((await inspection(engine, id)).HostConfig.Privileged).toBe(true);
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'a privileged container' },
    );
    await cluster.mustSwarmctl(['service', 'rm', 'mighty']);
  });

  it('that is renamed and paused behind our back stays its task’s, and leaves with it', async () => {
    const { cluster } = fixture;
    const worker = cluster.node('w1');
    const { engine } = worker.host;
    const args = ['service', 'create', '--detach', '--name', 'touched', '--constraint', 'node.hostname==w1'];
    await cluster.mustSwarmctl([...args, '--stop-grace-period', '1s', 'skep/web:1']);
    const [task] = await fixture.running('touched', 1);
    if (task === undefined) throw new Error('no task');
    const id = containerOf(task);
    await engine.request('POST', `/containers/${id}/rename?name=somebody-elses`);
    await engine.request('POST', `/containers/${id}/pause`);
    try {
      await worker.kill();
      await worker.start();
      await eventually(
        async () => {
          const node = (await fixture.nodes()).find(({ description }) => description?.hostname === 'w1');
          expect(node?.status.state).toBe('ready');
        },
        { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the worker is back' },
      );
      expect((await fixture.running('touched', 1))[0]?.id).toBe(task.id);
      await cluster.mustSwarmctl(['service', 'rm', 'touched']);
      await eventually(async () => expect((await engine.request('GET', `/containers/${id}/json`)).status).toBe(404), {
        timeoutMs: SETTLE_TIMEOUT_MS,
        what: 'the container is gone',
      });
    } finally {
      // What is frozen can't be ended by whoever clears up after a failure.
      await engine.request('POST', `/containers/${id}/unpause`);
    }
  });
});

describe('an engine', () => {
  it('that stops is named as the reason, gets nothing new, and is filled again when it is back', async () => {
    const { cluster } = fixture;
    const { engine } = cluster.node('w2').host;
    const host = cluster.node('w2').host;
    await fixture.running('locked', 1);
    await host.stopEngine();
    await eventually(
      async () => {
        const node = (await fixture.nodes()).find(({ description }) => description?.hostname === 'w2');
        expect(node).toMatchObject({
          status: { state: 'ready', message: expect.stringContaining('cannot reach') as unknown },
        });
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the node says that its engine is away' },
    );
    expect(await cluster.mustSwarmctl(['node', 'ls'])).toMatch(/w2 +Engine down/);
    await cluster.mustSwarmctl([
      'service',
      'create',
      '--detach',
      '--name',
      'elsewhere',
      '--replicas',
      '2',
      'skep/web:1',
    ]);
    for (const task of await fixture.running('elsewhere', 2)) expect((await fixture.workerOf(task)).name).toBe('w1');
    await host.startEngine();
    await eventually(
      async () => {
        const [task] = await fixture.runningTasks('locked');
        const { State } = await engine.inspect(task === undefined ? 'none' : containerOf(task));
        expect(State.Running).toBe(true);
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'the service runs again on its node' },
    );
  });
});

interface Inspection {
  readonly Config: { readonly Hostname: string; readonly Tty: boolean; readonly Env: readonly string[] };
  readonly HostConfig: {
    readonly Privileged: boolean;
    readonly NetworkMode: string;
    readonly Mounts: readonly unknown[];
    readonly DeviceRequests: readonly unknown[] | null;
  };
  readonly State: { readonly Pid: number };
  readonly NetworkSettings: { readonly Networks: Readonly<Record<string, unknown>> };
}
