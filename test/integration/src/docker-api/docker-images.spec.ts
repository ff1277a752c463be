import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import type { Duplex } from 'node:stream';
import { dirname } from 'node:path';
import { text } from 'node:stream/consumers';
import { chosenEngine, condaForgeProgram, eventually, needsPrograms, runCommand } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { containerOf, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { DOCKER, poolForFile } from '../docker-pool.ts';
import { startRegistries } from '../image-registry.ts';

const BUILDX = await condaForgeProgram('docker-buildx', 'docker-buildx');

// Names that an engine might look up begin with the lab's registry, so that none is asked of Docker Hub.
describe('images in the pool', needsPrograms({ docker: DOCKER, buildx: BUILDX }), () => {
  const pool = poolForFile('dockerimages');
  let registry = { open: '', locked: '' };

  beforeAll(async () => {
    registry = await startRegistries(pool.cluster.client);
    mkdirSync(`${pool.configDirectory}/cli-plugins`, { recursive: true });
    symlinkSync(BUILDX ?? '', `${pool.configDirectory}/cli-plugins/docker-buildx`);
  });
  afterAll(() => rmSync(pool.configDirectory, { recursive: true }));

  const until = <T>(what: string, check: () => Promise<T>) => eventually(check, { timeoutMs: SETTLE_TIMEOUT_MS, what });

  /** Runs the CLI against the pool, or against one node's own engine. */
  function run(args: readonly string[], options: { engine?: string; env?: object; input?: string } = {}) {
    const host = options.engine && { DOCKER_HOST: `unix://${pool.cluster.node(options.engine).host.dockerSocket}` };
    const env = { ...pool.environment(), ...host, ...options.env };
    return runCommand([DOCKER ?? '', ...args], { env, input: options.input ?? '', timeoutMs: SETTLE_TIMEOUT_MS });
  }

  async function must(...call: Parameters<typeof run>) {
    const { code, stdout, stderr } = await run(...call);
    expect(code, `docker ${call[0].join(' ')}\n${stderr}${stdout}`).toBe(0);
    return stdout.trim();
  }

  function contextOf(files: Record<string, string | Buffer>) {
    const directory = mkdtempSync(`${pool.configDirectory}/context-`);
    for (const [name, content] of Object.entries(files)) {
      mkdirSync(dirname(`${directory}/${name}`), { recursive: true });
      writeFileSync(`${directory}/${name}`, content);
    }
    return directory;
  }

  const CLASSIC = { DOCKER_BUILDKIT: '0' };

  /** An image whose /mark has the given text. */
  async function build(name: string, mark: string | Buffer, options: Parameters<typeof run>[1] = {}) {
    const context = contextOf({ Dockerfile: 'FROM skep/web:1\nCOPY mark /mark\n', mark });
    await must(['build', '-t', name, context], { env: CLASSIC, ...options });
    return idOf(name, options.engine);
  }

  const idOf = (name: string, engine?: string) =>
    must(['image', 'inspect', '-f', '{{.Id}}', name], engine === undefined ? {} : { engine });

  async function holders(reference: string) {
    const found = [];
    for (const { name, host } of pool.cluster.workers) {
      if ((await host.engine.request('GET', `/images/${reference}/json`)).status === 200) found.push(name);
    }
    return found;
  }

  const names = async (...args: string[]) =>
    (await must(['images', '--format', '{{.Repository}}:{{.Tag}}', ...args])).split('\n').filter(Boolean).sort();

  async function marksOf(service: string, count: number) {
    const tasks = await pool.running(service, count);
    return Promise.all(tasks.map((task) => must(['exec', containerOf(task), 'cat', '/mark'])));
  }

  const createService = (name: string, image: string, ...flags: string[]) =>
    must([
      'service',
      'create',
      '-d',
      '--name',
      name,
      '--update-parallelism',
      '0',
      '--update-monitor',
      '1s',
      ...flags,
      image,
    ]);

  function send(method: string, path: string, body?: Buffer) {
    return new Promise<{ status: number | undefined; body: string }>((resolve, reject) => {
      request({ socketPath: pool.entry.dockerApiSocketPath, method, path, agent: false }, (response) => {
        text(response).then((body) => resolve({ status: response.statusCode, body }), reject);
      })
        .on('error', reject)
        .end(body);
    });
  }

  it('runs a build on every node without a registry, and never a stranger of the same name', async () => {
    const app = `${registry.open}/app:latest`;
    await build(app, 'stranger', { engine: 'w3' });
    await must(['push', app], { engine: 'w3' });

    await build(app, 'first', { env: {} });
    await createService('app', app, '--mode', 'global');
    expect(await marksOf('app', 3)).toEqual(['first', 'first', 'first']);

    const second = await build(app, 'second');
    await pool.cluster.mustSwarmctl(['service', 'update', '--force', '--image', app, 'app']);
    expect(await marksOf('app', 3)).toEqual(['second', 'second', 'second']);
    const onLeader = await pool.docker(['images', '-q', '--no-trunc', app], { on: pool.cluster.node('m1') });
    expect(onLeader.stdout).toBe(`${second}\n`);
    await must(['service', 'rm', 'app']);
  });

  it('gives a name to a quiet BuildKit build of a client without buildx', async () => {
    await build('quiet', 'first');
    const context = execFileSync('tar', ['-cC', contextOf({ Dockerfile: 'FROM scratch\nCOPY Dockerfile /' }), '.']);
    const { body } = await send('POST', '/build?version=2&q=1&t=quiet', context);
    expect(body).toContain(await idOf('quiet'));
    await must(['rmi', 'quiet']);
  });

  it("copies a build to a service's nodes before its update stops a task", async () => {
    const [first, second] = [`${registry.open}/staged:1`, `${registry.open}/staged:2`];
    await build(first, 'first');
    await createService('staged', first, '--mode', 'global');
    expect(await marksOf('staged', 3)).toEqual(['first', 'first', 'first']);
    await build(second, 'second');
    expect(await holders(second)).toHaveLength(1);
    await pool.cluster.mustSwarmctl(['service', 'update', '--update-canary', '1', '--image', second, 'staged']);
    expect((await marksOf('staged', 3)).sort()).toEqual(['first', 'first', 'second']);
    expect(await holders(second)).toHaveLength(3);
    await must(['service', 'rm', 'staged']);
  });

  it('finds an image that was loaded into one engine, and copies it once for several tasks', async ({ skip }) => {
    skip(chosenEngine() === 'containerd', 'In that store, every image whose name has a slash counts as pulled.');
    const name = `${registry.open}/by-hand:1`;
    const id = await build(name, 'by hand', { engine: 'w2' });
    await createService('hand', name, '--replicas', '3', '--constraint', 'node.hostname==w3');
    expect(await marksOf('hand', 3)).toEqual(['by hand', 'by hand', 'by hand']);
    const log = pool.cluster.managers.flatMap(({ process }) => readFileSync(process.logFile, 'utf8').split('\n'));
    expect(log.filter((line) => line.includes('image-copied') && line.includes(id))).toHaveLength(1);

    await build(name, 'pushed', { engine: 'w2' });
    const from = `unix://${pool.cluster.node('w2').host.dockerSocket}`;
    await pool.cluster.mustSwarmctl(['image', 'push', '--from', from, name]);
    await pool.cluster.mustSwarmctl(['service', 'update', '--force', 'hand']);
    expect(await marksOf('hand', 3)).toEqual(['pushed', 'pushed', 'pushed']);
    await must(['service', 'rm', 'hand']);
  });

  it.each([
    { builder: 'classic', env: CLASSIC },
    { builder: 'buildkit', env: {} },
  ])('builds from images that other nodes have: $builder', async ({ builder, env }) => {
    const [base, tool] = [`${registry.open}/${builder}-base`, `${registry.open}/${builder}-tool:1`];
    await build(`${base}:1`, `${builder} 1`, { engine: 'w2' });
    await build(`${base}:2`, `${builder} 2`, { engine: 'w3' });
    await build(tool, `${builder} tool`, { engine: 'w3' });
    const context = contextOf({
      'sub/build.df': `ARG V=1\nFROM ${base}:\${V} AS a\nCOPY --from=${tool} /mark /tool\nCOPY . /src\nFROM a\n`,
      '.dockerignore': 'x\ny\n',
      ...{ x: '', y: '', large: randomBytes(20e6) },
    });
    // The second build finds the Dockerfile in BuildKit's cache.
    for (const [version, flags] of [
      [1, []],
      [2, ['--build-arg', 'V=2']],
    ] as const) {
      await must(
        ['build', '-t', builder, '-t', `${builder}:also`, '-f', `${context}/sub/build.df`, ...flags, context],
        { env },
      );
      const script = 'cat /mark /tool; echo; ls /src';
      const output = await must(['run', '--rm', '--network=none', '--entrypoint=sh', builder, '-c', script], {
        engine: 'w1',
      });
      expect(output).toBe(`${builder} ${version}${builder} tool\nlarge\nsub`);
    }
    expect(await names(builder)).toEqual([`${builder}:also`, `${builder}:latest`]);

    const before = await idOf(builder);
    const failing = contextOf({ Dockerfile: `FROM ${base}:1\nRUN echo the-reason; exit 3\n` });
    const failed = await run(['build', '--network=none', '-t', builder, failing], { env });
    expect(failed.code).not.toBe(0);
    expect(failed.stderr).toMatch(/code: 3/);
    expect(await idOf(builder)).toBe(before);
  });

  it('builds from a compressed context, as docker-py sends it', async () => {
    const base = `${registry.open}/gzip-base:1`;
    await build(base, 'gzip', { engine: 'w2' });
    const context = contextOf({ Dockerfile: `FROM ${base}\nLABEL from=gzip\n` });
    const { status, body } = await send('POST', '/build?t=gzipped', execFileSync('tar', ['-cz', '-C', context, '.']));
    expect([status, body]).toEqual([200, expect.stringContaining('Successfully tagged gzipped:latest')]);
    expect(await names('--filter', 'label=from=gzip')).toEqual(['gzipped:latest']);
  });

  it('logs in, pushes from the node that has the image, and pulls', async () => {
    const name = `${registry.locked}/private:1`;
    const id = await build('to-push', 'private', { engine: 'w3' });
    await must(['tag', 'to-push', name]);
    expect((await run(['push', name])).code).toBe(1);
    const login = ['login', '-u', 'lab', '--password-stdin', registry.locked];
    expect((await run(login, { input: 'wrong' })).stderr).toContain('401');
    expect(await must(login, { input: 'lab-password' })).toContain('Login Succeeded');
    const digest = /digest: (sha256:\w+)/.exec(await must(['push', name]))?.[1];
    await must(['rmi', name, 'to-push']);
    expect(await holders(id)).toEqual([]);

    await build(name, 'replaced by the pull');
    await must(['pull', name]);
    expect(await idOf(name)).toBe(id);
    await createService('private', name, '--no-resolve-image', '--constraint', 'node.hostname==w2');
    expect(await marksOf('private', 1)).toEqual(['private']);
    await must(['service', 'rm', 'private']);

    await must(['pull', `${registry.locked}/private@${digest}`]);
    expect(await holders(`${registry.locked}/private@${digest}`)).toEqual(['w1', 'w2', 'w3']);
    expect((await send('POST', `/images/create?fromImage=${registry.open}/private&tag=none`)).status).toBe(404);
    // The lab's registry has no search, and the engine says so.
    expect((await run(['search', `${registry.open}/private`])).stderr).toContain('404');
  });

  it.each([
    { builder: 'classic', env: CLASSIC },
    { builder: 'default', env: {} },
  ])("builds a stack from a private base image, with the user's credentials: $builder", async ({ builder, env }) => {
    const base = `${registry.locked}/base-${builder}:1`;
    const auth = Buffer.from('lab:lab-password').toString('base64');
    const login = {
      DOCKER_CONFIG: contextOf({ 'config.json': JSON.stringify({ auths: { [registry.locked]: { auth } } }) }),
    };
    await build(base, `base for ${builder}`, { engine: 'w3' });
    await must(['push', base], { engine: 'w3', env: login });
    await must(['rmi', base], { engine: 'w3' });
    const context = contextOf({ Dockerfile: `FROM ${base}\n`, 'compose.yaml': 'services: { web: { build: . } }' });
    const plan = (config: object) =>
      pool.cluster.swarmctl(['stack', 'plan', '--build', '-c', `${context}/compose.yaml`, builder], undefined, {
        ...env,
        ...config,
      });
    expect((await plan({ DOCKER_CONFIG: context })).stderr).toContain('the build failed');
    const { code, stderr } = await plan(login);
    expect(code, stderr).toBe(1);
  });

  it('saves images of different nodes into one archive, and loads it', async () => {
    const ids = [await build('saved:a', 'a', { engine: 'w2' }), await build('saved:b', 'b', { engine: 'w3' })];
    const archive = `${pool.configDirectory}/saved.tar`;
    await must(['save', '-o', archive, 'saved']);
    await must(['rmi', 'saved:a', 'saved:b']);
    expect([await holders(ids[0] ?? ''), await holders(ids[1] ?? '')]).toEqual([[], []]);
    await build('saved:a', 'newer, but replaced by the load');
    await must(['load', '-i', archive]);
    expect([await idOf('saved:a'), await idOf('saved:b')]).toEqual(ids);
    expect(await run(['save', '-o', archive, 'saved:none'])).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('No such image: saved:none'),
    });
  });

  it('imports, commits on any node, and shows history', async () => {
    const archive = `${pool.configDirectory}/root.tar`;
    execFileSync('tar', ['-cf', archive, '-C', contextOf({ file: 'x' }), '.']);
    const imported = await must(['import', '-m', 'from a test', archive, 'made:1']);
    expect(await idOf('made:1')).toBe(imported);
    expect(await must(['history', '--format', '{{.Comment}}', 'made:1'])).toBe('from a test');
    await must(['create', '--name', 'draft', 'skep/web:1'], { engine: 'w3' });
    const committed = await must(['commit', '-c', 'LABEL made=commit', 'draft', 'made:1']);
    await must(['rm', 'draft'], { engine: 'w3' });
    expect([await idOf('made:1'), await holders(committed)]).toEqual([committed, ['w3']]);
    expect(await must(['image', 'inspect', '-f', '{{.RepoTags}}', imported])).toBe('[]');
    expect(await must(['images', '-q', '--no-trunc', '-f', 'dangling=true'])).toContain(imported);

    // w1 still has the name on the imported image.
    expect(await must(['image', 'prune', '-f', '--filter', 'label=other'])).not.toContain(imported);
    expect(await must(['image', 'prune', '-f'])).toContain(imported);
    expect([await holders(imported), await holders('made:1')]).toEqual([[], ['w3']]);
    // Each node imported this one itself, so it has three ids.
    expect(await holders('skep/web:2')).toEqual(['w1', 'w2', 'w3']);
    expect(await must(['image', 'prune', '-af', '--filter', 'label=made'])).toMatch(/untagged: made:1/i);
    expect((await send('DELETE', '/images/made:1')).status).toBe(404);
  });

  it('copies the image of a job to a second node, and prunes none that a job or a rollback names', async () => {
    const labelled = async (name: string) => {
      const context = contextOf({ Dockerfile: `FROM skep/web:1\nLABEL prune=named\nCOPY mark /mark\n`, mark: name });
      await must(['build', '-t', name, context], { env: CLASSIC });
      return idOf(name);
    };
    const [ofJob, former, current, spare] = [
      await labelled('nightly:1'),
      await labelled('idle:1'),
      await labelled('idle:2'),
      await labelled('spare:1'),
    ];
    await must(['tag', 'spare:1', 'spare:2']);
    const service = (...args: string[]) => pool.cluster.mustSwarmctl(['service', ...args]);
    await service('create', '-d', '--name=nightly', '--mode=replicated-job', '--schedule=30 3 1 1 *', 'nightly:1');
    await service('create', '-d', '--name=idle', '--replicas=0', 'idle:1');
    await service('update', '-d', '--image=idle:2', 'idle');
    for (const name of ['nightly:1', 'idle:2']) {
      await until(`${name} has a second copy`, async () => expect(await holders(name)).toHaveLength(2));
    }
    const planLoss = async (nodes: string[]) =>
      (await pool.cluster.swarmctl(['plan', ...nodes.map((node) => `--lose=${node}`)])).stdout;
    const both = await holders(ofJob);
    expect(await planLoss(both)).toContain('warning: Image nightly:1 of nightly is on no other node.');
    expect(await planLoss(both.slice(1))).not.toContain('nightly:1');
    const prune = () => must(['image', 'prune', '-af', '--filter', 'label=prune=named']);
    const report = await prune();
    expect(report).toContain(spare);
    expect(report).not.toContain('space: 0B');
    expect(await holders(spare)).toEqual([]);
    expect([await idOf('nightly:1'), await idOf('idle:1'), await idOf('idle:2')]).toEqual([ofJob, former, current]);
    await service('rm', 'nightly', 'idle');
    await prune();
    expect([await holders(ofJob), await holders(former), await holders(current)]).toEqual([[], [], []]);
  });

  it('removes an image from all nodes or from none', async () => {
    const id = await build('used:1', 'used');
    await must(['save', '-o', `${pool.configDirectory}/used.tar`, 'used:1']);
    await must(['load', '-i', `${pool.configDirectory}/used.tar`], { engine: 'w2' });
    const container = await must(['create', 'used:1'], { engine: 'w2' });
    expect((await run(['rmi', 'used:1'])).stderr).toContain(`(must force) - container ${container.slice(0, 12)}`);
    await must(['tag', 'used:1', 'other:1']);
    expect((await run(['rmi', id])).stderr).toContain('multiple repositories');
    expect(await must(['rmi', 'used:1'])).toBe('Untagged: used:1');
    expect([await holders('used:1'), await holders(id)]).toEqual([[], ['w1', 'w2']]);
    await must(['rm', container], { engine: 'w2' });
    expect(await must(['rmi', id.slice(7, 19)])).toContain(`Untagged: other:1\nDeleted: ${id}`);
    expect(await holders(id)).toEqual([]);
  });

  it('adds up the disk usage of all nodes, and prunes their build caches', async () => {
    await build('cached', 'cached on w2', { engine: 'w2', env: {} });
    type Usage = { LayersSize: number; Images: { Id: string }[]; BuildCache: unknown[] | null };
    const ofEngines = () =>
      Promise.all(pool.cluster.workers.map(({ host }) => host.engine.json<Usage>('GET', '/system/df')));
    const own = await ofEngines();
    const usage = JSON.parse((await send('GET', '/v1.44/system/df')).body) as Usage;
    expect(usage.LayersSize).toBe(own.reduce((sum, { LayersSize }) => sum + LayersSize, 0));
    expect(usage.Images).toHaveLength(new Set(own.flatMap(({ Images }) => Images.map(({ Id }) => Id))).size);
    expect(await must(['system', 'df', '-v'])).toContain('cached');
    // Through buildx, and through /build/prune.
    for (const prune of [() => must(['builder', 'prune', '-af']), () => send('POST', '/build/prune?all=1')]) {
      await build('cached', randomBytes(8), { engine: 'w3', env: {} });
      await prune();
      expect((await ofEngines()).flatMap(({ BuildCache }) => BuildCache ?? [])).toEqual([]);
    }

    await build('cached', randomBytes(8), { engine: 'w3', env: {} });
    await pool.cluster.mustSwarmctl(['node', 'update', '--image-high=1', '--image-low=0', '--image-age=0s', 'w3']);
    await until('a node whose disk is too full prunes its own', async () =>
      expect(readFileSync(pool.cluster.node('w3').process.logFile, 'utf8')).toContain('build-cache-pruned'),
    );
    await pool.cluster.mustSwarmctl(['node', 'update', '--image-high=100', 'w3']);
  });

  it('holds a sender back while its receiver does not read, in both directions', async () => {
    const [totalBytes, bufferedBytesMax] = [96 * 2 ** 20, 48 * 2 ** 20];
    const id = await must(['run', '-d', '--network=none', 'skep/web:1'], { engine: 'w3' });
    // It writes first and reads afterwards, and so does the client.
    const Cmd = ['sh', '-c', `head -c ${totalBytes} /dev/zero & echo $! > /writer; wait; wc -c`];
    const { engine } = pool.cluster.node('w3').host;
    const attached = { AttachStdin: true, AttachStdout: true };
    const exec = await engine.json<{ Id: string }>('POST', `/containers/${id}/exec`, { Cmd, ...attached });
    const headers = { connection: 'Upgrade', upgrade: 'tcp', 'content-type': 'application/json' };
    const target = { socketPath: pool.entry.dockerApiSocketPath, method: 'POST', path: `/exec/${exec.Id}/start` };
    const [, socket] = (await once(request({ ...target, headers }).end('{}'), 'upgrade')) as [unknown, Duplex];
    let sentBytes = 0;
    const sending = (async () => {
      for (const chunk = Buffer.alloc(2 ** 16); sentBytes < totalBytes; sentBytes += chunk.length) {
        if (!socket.write(chunk)) await once(socket, 'drain');
      }
      socket.end();
    })();

    const progress = async () => {
      const io = await must(['exec', id, 'sh', '-c', 'cat /proc/$(cat /writer)/io']);
      return [sentBytes, Number(/wchar: (\d+)/.exec(io)?.[1])];
    };
    await until('both senders stand still', async () => expect(await progress()).toEqual(await progress()));
    for (const bytes of await progress()) expect(bytes).toBeLessThan(bufferedBytesMax);

    let tail = Buffer.alloc(0);
    for await (const chunk of socket) tail = Buffer.concat([tail.subarray(-32), chunk]);
    await sending;
    expect(tail.toString()).toMatch(new RegExp(`${totalBytes}\n$`));
    await must(['rm', '-f', id], { engine: 'w3' });
  });

  it('catches up a node that was down, and waits for the only node that has an image', async () => {
    const w3 = pool.cluster.node('w3');
    const only = `${registry.open}/only:1`;
    await build(only, 'stranger', { engine: 'w2' });
    await must(['push', only], { engine: 'w2' });
    for (const name of ['rebuilt', 'source']) await build(name, `old ${name}`, { engine: 'w3' });
    await must(['tag', 'source', only]);
    await must(['tag', 'skep/web:2', 'removed'], { engine: 'w3' });
    await must(['tag', 'skep/web:2', 'removed'], { engine: 'w2' });
    await w3.kill();

    await must(['tag', await build('fresh', 'new'), 'rebuilt']);
    await must(['rmi', 'removed']);
    const unreachable = /only:1 \(\w+\) was built or loaded in the cluster, and no node that answers has it \(node w3/;
    expect((await run(['image', 'inspect', only])).stderr).toMatch(unreachable);
    const refused = await run(['build', contextOf({ Dockerfile: `FROM ${only}` })]);
    expect(refused.stderr).toMatch(unreachable);
    // BuildKit's prefix for an error packet. A reason that comes only as a gRPC status can lose to "context canceled".
    expect(refused.stderr).toContain('error from sender');
    expect((await run(['build', contextOf({ Dockerfile: `FROM ${only}` })], { env: CLASSIC })).stderr).toMatch(
      unreachable,
    );
    await createService('only', only, '--constraint', 'node.hostname==w2');
    await until('the task says why it waits', async () =>
      expect((await pool.tasks('only')).map(({ status }) => status.error).join()).toMatch(unreachable),
    );

    await w3.start();
    await createService('rebuilt', 'rebuilt', '--no-resolve-image', '--constraint', 'node.hostname==w3');
    expect([await marksOf('rebuilt', 1), await marksOf('only', 1)]).toEqual([['new'], ['old source']]);
    expect(await names('removed')).toEqual([]);
    await until('w3 has lost the removed name', async () => expect(await holders('removed')).toEqual([]));
    await must(['service', 'rm', 'only', 'rebuilt']);
  });
});
