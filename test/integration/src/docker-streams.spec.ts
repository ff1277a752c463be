import { createHash, randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { beforeAll, describe, expect, it } from 'vitest';
import { containerOf } from './cluster-fixture.ts';
import { DOCKER, poolForFile } from './docker-pool.ts';

describe.skipIf(DOCKER === undefined)('the Docker API', () => {
  const pool = poolForFile('dockerstreams');
  let containers: string[] = [];

  beforeAll(async () => {
    await pool.cluster.mustSwarmctl(['service', 'create', '--name', 'web', '--mode', 'global', 'skep/web:1']);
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

  it.each([
    ['GET', '/v1.47/checkpoints', undefined, 501, 'Skep does not serve the endpoint GET /checkpoints.'],
    ['GET', '/v1.99/_ping', undefined, 400, 'client version 1.99 is too new. Maximum supported API version is 1.47'],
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
});
