import { spawnSync } from 'node:child_process';
import { Duplex, PassThrough, Readable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { DockerError } from '@skep/docker-api';
import { expect, it } from 'vitest';
import { runHelper } from './helper-container.ts';
import { demultiplex, ErrorLines } from './helper-output.ts';

const { signal } = new AbortController();
const SPEC = { operationId: 'op', role: 'test', command: ['cat'] };
const EMPTY_IMAGE = { Id: 'empty', RootFS: { Layers: [] } };

function frame(stream, data) {
  const header = Buffer.from([stream, 0, 0, 0, 0, 0, 0, 0]);
  header.writeUInt32BE(data.length, 4);
  return Buffer.concat([header, data]);
}

/** Runs the container's entry point on this machine, once its input has ended. It lacks /lib64. */
function anEngine(image = EMPTY_IMAGE) {
  const status = new PassThrough();
  const engine = { name: 'w1', requests: [], input: [], body: undefined };
  const attach = () =>
    new Duplex({
      read() {},
      write: (chunk, _encoding, done) => done(void engine.input.push(chunk)),
      final(done) {
        const [program, ...args] = [...engine.body.Entrypoint, ...engine.body.Cmd];
        const result = spawnSync(program, args, { input: Buffer.concat(engine.input) });
        this.push(Buffer.concat([frame(1, result.stdout), frame(2, result.stderr)]));
        this.push(null);
        status.end(JSON.stringify({ StatusCode: result.status ?? 137 }));
        done();
      },
    });
  const answer = async ({ method = 'GET', path, json }) => {
    engine.requests.push(`${method} ${path}`);
    if (path === '/images/create') return void (image = EMPTY_IMAGE);
    if (path.startsWith('/images/')) return image;
    if (path.endsWith('/start')) return engine.onStart?.();
    if (path !== '/containers/create') return undefined;
    if (json.HostConfig.Mounts.some(({ Source }) => Source === '/lib64')) {
      throw new DockerError(400, 'invalid mount config for type "bind": bind source path does not exist: /lib64');
    }
    engine.body = json;
    return { Id: 'c' };
  };
  const streams = { open: async () => status, send: async () => ({ upgraded: attach() }) };
  return Object.assign(engine, streams, { json: answer, find: answer });
}

it('passes any text as a variable, without showing it to the engine', async () => {
  const engine = anEngine();
  const secret = ' s3cret $(id) `id` "\'\\n \\c %s\né\n';
  const spec = { ...SPEC, environment: { SECRET: secret }, command: ['sh', '-c', 'printf %s "$SECRET"; cat; exit 3'] };
  expect(await runHelper(engine, spec, { signal, input: 'input' })).toEqual({
    exitCode: 3,
    stdout: `${secret}input`,
    stderr: '',
  });
  expect(JSON.stringify(engine.body)).not.toContain('s3cret');
});

it.each([
  ['has low weights', {}, false, [256, 12]],
  ['has the usual weights if it is urgent', { isUrgent: true }, false, [undefined, undefined]],
  ['runs on a kernel without I/O weights', {}, true, [undefined, undefined]],
])('%s', async (_, spec, lacksWeights, want) => {
  const engine = anEngine();
  engine.onStart = () => {
    if (lacksWeights && engine.body.HostConfig.BlkioWeight) throw new DockerError(400, 'io.weight: no such file');
  };
  expect(await runHelper(engine, { ...SPEC, ...spec }, { signal, input: 'text' })).toMatchObject({ stdout: 'text' });
  expect([engine.body.HostConfig.CpuShares, engine.body.HostConfig.BlkioWeight]).toEqual(want);
});

it('reports a start that also fails with the usual weights', async () => {
  const engine = Object.assign(anEngine(), { onStart: () => Promise.reject(new DockerError(500, 'no shell')) });
  await expect(runHelper(engine, SPEC, { signal })).rejects.toThrow('no shell');
});

it('ends only when its node takes requests again', async () => {
  const events = [];
  const awaitNode = () => nextTurn().then(() => events.push('node back'));
  await runHelper(anEngine(), SPEC, { signal, awaitNode }).then(() => events.push('ended'));
  expect(events).toEqual(['node back', 'ended']);
});

it('never lets the command of a deposed leader run', async () => {
  const engine = anEngine();
  const confirm = () => Promise.reject(new Error('deposed'));
  await expect(runHelper(engine, SPEC, { signal, confirm })).rejects.toThrow('deposed');
  expect(engine.input).toEqual([]);
  expect(engine.requests.at(-1)).toBe('DELETE /containers/c');
  const [program, ...args] = engine.body.Entrypoint;
  expect(spawnSync(program, [...args, '--', 'true'], { input: '' }).status).toBe(125);
});

it.each([
  [{ programs: ['no-such-program'] }, 'OperationFailure', 'no-such-program is not installed on node w1'],
  [{ volumes: [{ name: 'gone', target: '/v' }] }, 'OperationFailure', '"gone" no longer exists on node w1'],
  [{ binds: [{ source: '/lib64' }] }, 'OperationFailure', 'Node w1 has no path /lib64'],
  [{ command: ['sh', '-c', 'kill -9 $$'] }, 'Interruption', 'on node w1 was killed'],
])('rejects %j', async (spec, name, message) => {
  const failure = runHelper(anEngine(), { ...SPEC, ...spec }, { signal });
  await expect(failure).rejects.toMatchObject({ name, message: expect.stringContaining(message) });
});

it.each([
  { Id: 'other', RootFS: { Layers: ['sha256:1'] } },
  { Id: 'other', Config: { Env: ['LD_PRELOAD=/x'] } },
])("replaces another image that has the helper's name: %j", async (image) => {
  const engine = anEngine(image);
  await runHelper(engine, SPEC, { signal });
  expect(engine.body.Image).toBe('empty');
});

it('stops reading output that nobody takes', async () => {
  let readCount = 0;
  const chunks = Readable.from(Array.from({ length: 100 }, () => frame(1, Buffer.alloc(65_536))));
  const counted = (async function* () {
    for await (const chunk of chunks) yield (readCount += 1) && chunk;
  })();
  const stdout = new PassThrough();
  const done = demultiplex(counted, { stdout, stderr: new ErrorLines() }, signal);
  await nextTurn();
  expect(readCount).toBeLessThan(5);
  stdout.resume();
  await done;
  expect(readCount).toBe(100);
});

it('passes on the frames that arrive together in one write', async () => {
  const chunk = Buffer.concat([frame(1, Buffer.from('a')), frame(2, Buffer.from('oops')), frame(1, Buffer.from('b'))]);
  const writes = [];
  const stderr = new ErrorLines();
  await demultiplex(Readable.from([chunk]), { stdout: { write: (data) => writes.push(`${data}`) }, stderr }, signal);
  expect([writes, stderr.end()]).toEqual([['ab'], 'oops']);
});
