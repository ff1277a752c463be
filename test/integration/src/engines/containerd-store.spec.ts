import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { DockerEngine } from '@skep/adapter-docker';
import { buildTestImage, eventually, Lab, startContainerd, useEngine, VirtualClock } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, containerOf, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';

const DISK_BYTES = 32 * 1024 ** 2;

const signal = new AbortController().signal;
let lab: Lab;
let engine: DockerEngine;

beforeAll(async () => {
  await useEngine('containerd');
  const engineArguments: string[] = [];
  lab = await Lab.create({ name: 'it-store', hosts: [{ name: 'e1', engine: { arguments: engineArguments } }] });
  const host = lab.host('e1');
  await host.stopEngine();

  // As distributions set it up: a service of its own, with its own root directory.
  const root = `${host.directory}/containerd`;
  const socket = `${host.dockerSocket}.containerd`;
  mkdirSync(root);
  const script = `mount -t tmpfs -o size=${DISK_BYTES} images ${root} && exec "$@"`;
  await startContainerd({ root, socket }, (argv) =>
    host.spawn(['unshare', '--mount', 'sh', '-c', script, 'sh', ...argv], { what: 'containerd' }),
  );
  engineArguments.push(`--containerd=${socket}`);
  await host.startEngine();
  engine = new DockerEngine({ socketPath: host.dockerSocket, clock: new VirtualClock() });
});

afterAll(async () => {
  engine?.close();
  await lab?.destroy();
});

it("measures the disk of containerd's root directory, which this process does not see", async () => {
  expect((await engine.diskUsage(signal)).totalBytes).toBe(DISK_BYTES);
});

it('keeps the tag of an image that is to be removed by its digest', async () => {
  await lab.host('e1').importImage(await buildTestImage());
  const id = await engine.findImage('skep/web:1', signal);
  await expect(engine.removeImage(`skep/web@${id}`, signal)).rejects.toMatchObject({ code: 'conflict' });
  expect(await engine.findImage('skep/web:1', signal)).toBe(id);
});

// The second test continues from the state that the first one left.
describe('the built images of a service', () => {
  const fixture = clusterForFile('it-kept', { managers: 1, workers: 2 });
  const swarmctl = (line: string) => fixture.cluster.mustSwarmctl(line.split(' '));
  const mark = async () => (await swarmctl('exec app cat /mark')).trim();
  const until = (what: string, check: () => Promise<unknown>) =>
    eventually(check, { timeoutMs: SETTLE_TIMEOUT_MS, what });
  let [builder, other] = [];

  async function dockerApi(method: string, path: string, body?: Buffer) {
    const socketPath = fixture.cluster.node('m1').dockerApiSocketPath;
    const [response] = await once(request({ socketPath, method, path, agent: false }).end(body), 'response');
    return text(response);
  }

  /** With BuildKit. Returns the image's ID. */
  async function build(content: string) {
    const { directory } = lab.host('e1');
    writeFileSync(`${directory}/Dockerfile`, 'FROM skep/web:1\nCOPY mark /mark\n');
    writeFileSync(`${directory}/mark`, content);
    const context = execFileSync('tar', ['-c', '-C', directory, 'Dockerfile', 'mark']);
    expect(await dockerApi('POST', '/build?version=2&t=app', context)).toContain('moby.image.id');
    return JSON.parse(await dockerApi('GET', '/images/app/json')).Id;
  }

  it('survive a rebuild, and a rollback to one that was deleted stops nothing', async () => {
    await build('first');
    const { workers } = fixture.cluster;
    const isFirst = (await workers[0].host.engine.request('GET', '/images/app/json')).status === 200;
    [builder, other] = isFirst ? workers : workers.toReversed();
    const flags = `--update-monitor 1s --rollback-monitor 1s --constraint node.hostname==${builder.name}`;
    await swarmctl(`service create --name app ${flags} app`);
    const second = await build('second');
    await swarmctl('service update --force app');
    expect(await mark()).toBe('second');
    await until('the other node has a second copy', async () =>
      expect((await other.host.engine.json('GET', '/images/app/json')).Id).toBe(second),
    );
    await swarmctl('service rollback app');
    expect(await mark()).toBe('first');
    expect(await dockerApi('GET', '/images/json')).not.toContain('skep.invalid');

    const [before] = await fixture.running('app', 1);
    expect(await dockerApi('DELETE', `/images/${second}?force=1`)).toContain('Deleted');
    const { code, stdout, stderr } = await fixture.cluster.swarmctl(['service', 'rollback', 'app']);
    expect([code === 0, stdout + stderr]).toEqual([false, expect.stringContaining('no node has it any more')]);
    expect(await fixture.runningTasks('app')).toMatchObject([{ id: before.id }]);
  });

  it('are found in a classic store after a restart, while the node that built them is down', async () => {
    await other.stop();
    await other.host.stopEngine();
    await useEngine('current');
    await other.host.startEngine();
    await other.start();
    const third = await build('third');
    await swarmctl('service rm app');
    await swarmctl(`service create --name app --restart-delay 0s --constraint node.hostname==${other.name} app`);
    expect((await other.host.engine.request('GET', `/images/${third}/json`)).status).toBe(404);

    const [before] = await fixture.running('app', 1);
    await Promise.all([builder.stop(), other.stop()]);
    await other.host.engine.request('POST', `/containers/${containerOf(before)}/kill`);
    await other.start();
    await until('a new task runs', async () => expect(await mark()).toBe('third'));
  });
});
