import { spawn } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { type IncomingMessage, request } from 'node:http';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import type { Task } from '@skep/contracts';
import {
  buildTestImage,
  condaForgeProgram,
  mustRunCommand,
  needsPrograms,
  releasedProgram,
  runCommand,
} from '@skep/testing';
import { beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { containerOf, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { DOCKER, poolForFile } from '../docker-pool.ts';

const GRPCURL = await condaForgeProgram('grpcurl', 'grpcurl');

describe('the Docker API', needsPrograms({ docker: DOCKER }), () => {
  const pool = poolForFile('dockerstreams');
  let containers: string[] = [];

  beforeAll(async () => {
    await pool.cluster.mustSwarmctl(['service', 'create', '--name', 'web', '--mode', 'global', 'skep/web:1']);
  });

  // A worker that one test restarts may count as down for a moment, and get a new task.
  beforeEach(async () => {
    containers = (await pool.running('web', 3)).map(containerOf);
  });

  function send(method: string, path: string, body?: string) {
    return new Promise<{ status: number | undefined; type: string | undefined; body: string }>((resolve, reject) => {
      const headers = { 'content-type': 'application/json' };
      request({ socketPath: pool.entry.dockerApiSocketPath, method, path, headers, agent: false }, (response) => {
        const { statusCode: status, headers } = response;
        text(response).then((body) => resolve({ status, type: headers['content-type'], body }), reject);
      })
        .on('error', reject)
        .end(body);
    });
  }

  function open(method: string, path: string, socketPath = pool.entry.dockerApiSocketPath) {
    return new Promise<IncomingMessage>((resolve, reject) => {
      request({ socketPath, method, path, agent: false }, resolve).on('error', reject).end();
    });
  }

  function describeEvent(line: string) {
    const { Type, Action, Actor } = JSON.parse(line) as {
      Type: string;
      Action: string;
      Actor: { Attributes: Record<string, string> };
    };
    return `${Type} ${Action} ${Actor.Attributes['node.name'] ?? Actor.Attributes['name']}`;
  }

  it('runs a command in a task on any node, through any manager, with its exit code', async () => {
    for (const on of [pool.entry, pool.cluster.node('m1')]) {
      for (const id of containers) {
        const result = await pool.docker(['exec', id, 'sh', '-c', 'echo out; echo err >&2; exit 7'], { on });
        expect(result).toMatchObject({ code: 7, stdout: 'out\n', stderr: 'err\n' });
      }
    }
  });

  it('passes on the end of standard input, and the output after it', async () => {
    const result = await pool.docker(['exec', '-i', containers[1] ?? '', 'wc', '-c'], { input: 'x'.repeat(3e6) });
    expect(result).toMatchObject({ code: 0, stdout: '3000000\n' });
  });

  it('runs many commands at once', async () => {
    const outputs = await Promise.all(
      Array.from({ length: 24 }, (_, index) => pool.mustDocker('exec', containers[0] ?? '', 'echo', String(index))),
    );
    expect(outputs).toEqual(outputs.map((_, index) => String(index)));
  });

  it('streams an exec that is started without an upgrade', async () => {
    const created = await send(
      'POST',
      `/containers/${containers[2]}/exec`,
      '{"Cmd":["echo","hi"],"AttachStdout":true}',
    );
    const started = await send('POST', `/exec/${(JSON.parse(created.body) as { Id: string }).Id}/start`, '{}');
    expect([started.status, started.body]).toEqual([200, '\x01\0\0\0\0\0\0\x03hi\n']);
  });

  it('copies a file in and out unchanged', async () => {
    const [source, copy] = [`${pool.configDirectory}/source`, `${pool.configDirectory}/copy`];
    const digestOf = (file: string) => createHash('sha256').update(readFileSync(file)).digest('hex');
    writeFileSync(source, randomBytes(50e6));
    await pool.mustDocker('cp', source, `${containers[0]}:/file`);
    await pool.mustDocker('cp', `${containers[0]}:/file`, copy);
    expect(digestOf(copy)).toBe(digestOf(source));
  });

  it('gives a command the terminal, and follows its size', async () => {
    const remote = 'until [ "$(stty size)" = "31 97" ]; do usleep 50000; done; tty; exit 3';
    const command = `stty rows 31 cols 97; ${DOCKER} exec -it ${containers[2]} sh -c '${remote}'`;
    const result = await runCommand(['script', '-qec', command, '/dev/null'], { env: pool.environment() });
    expect(result).toMatchObject({ code: 3, stdout: expect.stringContaining('/dev/pts/') });
  });

  it("streams the cluster's and every engine's events, and replays them in order", async () => {
    const since = Date.now() / 1000;
    const live = await open('GET', '/events');
    const seen: string[] = [];
    createInterface(live).on('line', (line) => seen.push(describeEvent(line)));
    await pool.cluster.mustSwarmctl(['network', 'create', 'watched']);
    for (const id of containers) await pool.mustDocker('top', id);
    await pool.cluster.mustSwarmctl(['network', 'rm', 'watched']);
    const tops = ['w1', 'w2', 'w3'].map((node) => `container top ${node}`);
    const expected = ['network create watched', ...tops, 'network remove watched'];
    await vi.waitFor(() => expect(seen).toEqual(expect.arrayContaining(expected)), SETTLE_TIMEOUT_MS);
    live.destroy();

    const range = ['--since', String(since), '--until', String(Date.now() / 1000)];
    const past = await pool.mustDocker('events', ...range, '-f', 'event=top', '-f', 'event=create', '--format', 'json');
    expect(past.split('\n').map(describeEvent)).toEqual(seen.filter((event) => / (top|create) /.test(event)));
  });

  it("tells a global service's tasks their node and their cluster network, as Portainer's agent asks", async () => {
    const mount = '--mount type=bind,source=/var/run/docker.sock,target=/docker.sock';
    await pool.cluster.mustSwarmctl(`service create --name each --mode global ${mount} skep/web:1`.split(' '));
    for (const { nodeId, status, networks } of await pool.running('each', 3)) {
      const socketPath = `/proc/${status.container?.pid}/root/docker.sock`;
      const ask = async (path: string) => JSON.parse(await text(await open('GET', path, socketPath)));
      const { Name, Swarm } = await ask('/info');
      expect(Swarm).toMatchObject({ NodeID: nodeId, ControlAvailable: Name === 'w1' });
      expect(Array.isArray(await ask('/services'))).toBe(Name === 'w1');
      const { NetworkSettings } = await ask(`/containers/${status.container?.containerId}/json`);
      const addresses = {};
      for (const { NetworkID, IPAddress } of Object.values(NetworkSettings.Networks))
        addresses[(await ask(`/networks/${NetworkID}`)).Scope] = IPAddress;
      expect(addresses).toEqual({ swarm: networks[0].address, local: expect.any(String) });
    }
    await pool.cluster.mustSwarmctl(['service', 'rm', 'each']);
    await vi.waitFor(async () => expect(await pool.mustDocker('ps', '-aqf', 'name=each')).toBe(''), SETTLE_TIMEOUT_MS);
  });

  it('lets a task on a manager reach the cluster and its own engine through the Docker socket', async () => {
    const mount = (source: string) => ['--mount', `type=bind,source=${source},target=/docker.sock`];
    const create = (name: string, node: string, source: string) =>
      pool.cluster.mustSwarmctl([
        ...['service', 'create', '--name', name, '--constraint', `node.hostname==${node}`],
        ...[...mount(source), 'skep/web:1'],
      ]);
    const socketOf = async (service: string) => {
      const [task] = await pool.running(service, 1);
      return `/proc/${task?.status.container?.pid}/root/docker.sock`;
    };
    const versionAt = async (socketPath: string) =>
      (await open('GET', '/_ping', socketPath)).resume().headers['server'];
    await create('agent', 'w1', '/var/run/docker.sock');
    await create('elsewhere', 'w2', pool.cluster.node('w2').host.dockerSocket);

    const socketPath = await socketOf('agent');
    const listed = JSON.parse(await text(await open('GET', '/containers/json', socketPath))) as { Id: string }[];
    expect(await versionAt(socketPath)).toMatch(/^Skep/);
    expect(listed.map(({ Id }) => Id)).toEqual((await pool.entry.host.engine.list()).map(({ Id }) => Id));
    expect(await versionAt(await socketOf('elsewhere'))).toMatch(/^Docker/);

    const plain = await pool.mustDocker('run', '-d', '-v', '/var/run/docker.sock:/docker.sock:ro', 'skep/web:1');
    const pid = await pool.mustDocker('inspect', '-f', '{{.State.Pid}}', plain);
    expect(await text(await open('GET', '/containers/json', `/proc/${pid}/root/docker.sock`))).toContain(
      '/elsewhere.1.',
    );
    expect(await text(await open('GET', '/services', socketPath))).toContain('"Name":"elsewhere"');

    await pool.entry.stop();
    await pool.entry.start();
    await vi.waitFor(async () => expect(await versionAt(await socketOf('agent'))).toMatch(/^Skep/), SETTLE_TIMEOUT_MS);
  });

  it.each([
    ['GET', '/v1.47/checkpoints', undefined, 404, 'page not found'],
    ['PUT', '/volumes/data', undefined, 501, 'Skep does not serve the endpoint PUT /volumes/data.'],
    ['GET', '/v1.99/_ping', undefined, 400, 'client version 1.99 is too new. Maximum supported API version is 1.55'],
    ['GET', '/containers/%zz/top', undefined, 400, 'The request path has an invalid percent-encoding.'],
    ['GET', '/containers/nobody/top', undefined, 404, 'No such container: nobody'],
    ['POST', '/exec/nothing/start', '{}', 404, 'No such exec instance: nothing'],
  ])('answers %s %s with an error that clients can read', async (method, path, body, status, message) => {
    expect(await send(method, path, body)).toEqual({
      status,
      type: 'application/json',
      body: `${JSON.stringify({ message })}\n`,
    });
  });

  it('takes a long query string, and refuses a body or headers beyond the limits', async () => {
    const path = `/containers/${containers[0]}/exec`;
    expect((await send('POST', `${path}?Env=${'x'.repeat(100_000)}`, '{"Cmd":["true"]}')).status).toBe(201);
    expect(await send('POST', path, '{"Cmd":')).toMatchObject({
      status: 400,
      body: expect.stringContaining('invalid JSON'),
    });
    const statusLineOf = async (head: string) => {
      const socket = connect(pool.entry.dockerApiSocketPath).on('error', () => undefined);
      socket.write(`POST ${path} HTTP/1.1\r\n${head}\r\n\r\n`);
      const [line] = (await once(createInterface(socket), 'line')) as [string];
      socket.destroy();
      return line;
    };
    expect(await statusLineOf('Content-Length: 5000000')).toMatch(/^HTTP\/1.1 413/);
    expect(await statusLineOf('Connection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: 5000000')).toMatch(
      /^HTTP\/1.1 413/,
    );
    expect(await statusLineOf(`X-Long: ${'x'.repeat(1024 * 1024)}`)).toMatch(/^HTTP\/1.1 431/);
  });

  it('keeps serving others while a client of the leader does not read its stream', async () => {
    const leader = pool.cluster.node('m1');
    const stuck = spawn(DOCKER ?? '', ['exec', containers[2] ?? '', 'yes'], { env: pool.environment(leader) });
    onTestFinished(() => void stuck.kill());
    await once(stuck.stdout, 'readable');
    expect(stuck.stdout.readableLength).toBeGreaterThan(0);
    const { term } = await pool.status(leader);

    await pool.cluster.mustSwarmctl(['node', 'update', '--label-add', 'a=b', 'w3']);
    expect(await pool.docker(['exec', containers[2] ?? '', 'echo', 'hi'], { on: leader })).toMatchObject({
      stdout: 'hi\n',
      stderr: '',
    });
    expect((await pool.status(leader)).term).toBe(term);
  });

  describe('swarmctl', () => {
    const environment = () => ({ SKEP_HOST: `unix://${pool.entry.promoted.socketPath}` });
    const swarmctl = (args: readonly string[], input = '') =>
      runCommand([releasedProgram('swarmctl'), ...args], { env: environment(), input, timeoutMs: SETTLE_TIMEOUT_MS });
    const inTerminal = (command: string) =>
      runCommand(['script', '-qec', `stty rows 31 cols 97; ${releasedProgram('swarmctl')} ${command}`, '/dev/null'], {
        env: environment(),
        timeoutMs: SETTLE_TIMEOUT_MS,
      });
    const SIZED = `sh -c 'echo first; until [ "$(stty size)" = "31 97" ]; do usleep 50000; done; exit 4'`;

    it('runs a command in a service or a task, with input, both outputs and the exit code', async () => {
      const [task] = await pool.running('web', 3);
      const script = 'wc -c; echo $A >&2; exit 5';
      for (const reference of ['web', task?.id ?? '', `web.${task?.nodeId}`]) {
        const result = await swarmctl(['exec', '-i', '-e', 'A=b', reference, 'sh', '-c', script], 'x'.repeat(1e6));
        expect(result).toMatchObject({ code: 5, stdout: '1000000\n', stderr: 'b\n' });
      }
      expect(await inTerminal(`exec -it web ${SIZED}`)).toMatchObject({
        code: 4,
        stdout: expect.stringContaining('first'),
      });
      expect(await swarmctl(['exec', 'nobody', 'true'])).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('no service or task "nobody"'),
      });
      expect((await swarmctl(['exec', '-it', 'web', 'sh'])).code).toBe(2);
    });

    it('runs an interactive container from its first byte, and removes it', async () => {
      const run = ['run', '--no-resolve-image', '--name', 'shell'];
      const piped = await swarmctl([...run, '-i', 'skep/web:1', 'sh', '-c', 'printf first; cat; exit 6'], ' input');
      expect(piped).toMatchObject({ code: 6, stdout: 'first input' });
      expect(await inTerminal(`${run.join(' ')} -it skep/web:1 ${SIZED}`)).toMatchObject({
        code: 4,
        stdout: expect.stringContaining('first'),
      });
      expect(await swarmctl([...run, '-i', 'skep/web:1', '/missing'])).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('/missing'),
      });
      expect(await pool.cluster.mustSwarmctl(['service', 'ls'])).not.toContain('shell');
    });

    it('copies files and directories as docker cp does', async () => {
      const local = mkdtempSync(`${pool.configDirectory}/cp-`);
      mkdirSync(`${local}/tree/deep`, { recursive: true });
      writeFileSync(`${local}/tree/deep/${'ü'.repeat(80)}`, 'long name');
      writeFileSync(`${local}/tree/tool`, 'tool', { mode: 0o755 });
      symlinkSync('tool', `${local}/tree/link`);
      const copies = [
        [`${local}/tree`, 'web:/renamed'],
        [`${local}/tree`, 'web:/renamed'],
        [`${local}/tree/.`, 'web:/renamed/deep'],
        [`${local}/tree/tool`, 'web:/renamed/other'],
        ['web:/renamed', `${local}/back`],
        ['web:/renamed/tool', `${local}/back/copy`],
        ['web:/renamed/tree/.', `${local}/back/tree/deep`],
      ];
      for (const copy of copies) expect(await swarmctl(['cp', ...copy])).toMatchObject({ code: 0, stderr: '' });

      const tools = ['tool', 'link', 'other', 'copy', 'tree/tool', 'deep/tool', 'tree/deep/tool'];
      expect(tools.map((file) => readFileSync(`${local}/back/${file}`, 'utf8'))).toEqual(tools.map(() => 'tool'));
      expect(readFileSync(`${local}/back/deep/${'ü'.repeat(80)}`, 'utf8')).toBe('long name');
      expect(statSync(`${local}/back/copy`).mode & 0o777).toBe(0o755);
      expect(readlinkSync(`${local}/back/link`)).toBe('tool');
      expect(await swarmctl(['cp', 'web:/missing', local])).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('/missing'),
      });
    });

    it('fails a copy that leaves out names which are not UTF-8', async () => {
      const local = mkdtempSync(`${pool.configDirectory}/cp-`);
      const script = String.raw`mkdir /latin; cd /latin; touch plain $(printf 'caf\351 caf\350')`;
      expect(await swarmctl(['exec', 'web', 'sh', '-c', script])).toMatchObject({ code: 0 });
      expect(await swarmctl(['cp', 'web:/latin/.', local])).toMatchObject({
        code: 1,
        stderr: expect.stringMatching(/not UTF-8 were left out.*caf.*"-" as the destination/s),
      });
      expect(readdirSync(local)).toEqual(['plain']);
    });

    it('forwards a local port to a program that listens on loopback only', async () => {
      await swarmctl(['exec', 'web', 'httpd', '-p', '127.0.0.1:8099', '-h', '/www']);
      const forwarder = spawn(releasedProgram('swarmctl'), ['port-forward', 'web', ':8099'], { env: environment() });
      onTestFinished(() => void forwarder.kill());
      const [line] = (await once(createInterface(forwarder.stdout), 'line')) as [string];
      const response = await fetch(`http://${/from (\S+)/.exec(line)?.[1]}/`);
      expect(await response.json()).toMatchObject({ client: '127.0.0.1' });

      forwarder.kill('SIGINT');
      expect(await once(forwarder, 'exit')).toEqual([0, null]);
    });

    it.each([
      ['SIGTERM', (run) => run.kill('SIGTERM'), [null, 'SIGTERM']],
      ['a closed output', (run) => run.stdout.destroy(), [141, null]],
    ])('removes a one-off container when %s ends the command', async (_, end, exit) => {
      const words = [
        'run',
        '--name',
        'once',
        'skep/web:1',
        'sh',
        '-c',
        'trap exit TERM; while sleep 0.2; do date; done',
      ];
      const run = spawn(releasedProgram('swarmctl'), words, { env: environment() });
      onTestFinished(() => void run.kill());
      await once(run.stdout, 'data');
      end(run);
      expect(await once(run, 'exit')).toEqual(exit);
      expect((await swarmctl(['service', 'ls'])).stdout).not.toContain('once');
    });

    it('pushes an image from a local engine into the cluster', async () => {
      const source = pool.cluster.node('w3').host;
      await source.importImage(await buildTestImage({ repository: 'pushed', version: '7' }));
      const result = await swarmctl(['image', 'push', '--from', `unix://${source.dockerSocket}`, 'pushed:7']);
      expect(result).toMatchObject({ code: 0, stdout: 'Pushed pushed:7 to node w1.\n' });
      expect((await pool.entry.host.engine.request('GET', '/images/pushed:7/json')).status).toBe(200);
    });
  });

  it('is described to grpcurl, which needs no proto files', needsPrograms({ grpcurl: GRPCURL }), async () => {
    const socket = `unix://${pool.entry.promoted.socketPath}`;
    const grpcurl = async (flags: string[], ...words: string[]) =>
      (await mustRunCommand([GRPCURL ?? '', '-plaintext', ...flags, socket, ...words])).trim();
    expect((await grpcurl([], 'list')).split('\n')).toEqual(
      expect.arrayContaining(['skep.v1.Control', 'grpc.health.v1.Health']),
    );
    expect(JSON.parse(await grpcurl([], 'grpc.health.v1.Health/Check'))).toEqual({ status: 'SERVING' });
    const request = {
      spec: { annotations: { name: 'by-grpcurl', labels: { a: 'b' } }, driver_options: { mtu: '1400' } },
    };
    expect(JSON.parse(await grpcurl(['-d', JSON.stringify(request)], 'skep.v1.Control/CreateNetwork'))).toMatchObject({
      network: { spec: { annotations: request.spec.annotations, driverOptions: { mtu: '1400' } } },
    });
    expect(JSON.parse(await grpcurl(['-d', '{"reference":"web"}'], 'skep.v1.Control/GetService'))).toMatchObject({
      service: { spec: { mode: { global: {} } } },
    });
  });

  it('names a node that is down, and ends its streams', async () => {
    const [task] = (await pool.tasks('web')).filter(
      ({ status }) => status.state === 'running' && status.container?.containerId === containers[0],
    );
    const node = await pool.workerOf(task as Task);
    const shell = spawn(releasedProgram('swarmctl'), ['exec', task?.id ?? '', 'sh', '-c', 'echo up; sleep 600'], {
      env: { SKEP_HOST: `unix://${pool.cluster.node('m1').socketPath}` },
    });
    await once(shell.stdout, 'data');
    const exit = once(shell, 'exit');

    await node.kill();

    expect(await exit).toEqual([1, null]);
    expect((await pool.docker(['top', containers[0] ?? ''])).stderr).toContain(`node ${node.name} `);
    expect((await pool.docker(['top', containers[1] ?? ''])).code).toBe(0);
  });
});
