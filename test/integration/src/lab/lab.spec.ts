import type { ChildProcess } from 'node:child_process';
import { spawn } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { WebAnswer } from '@skep/testing';
import { buildTestImage, eventually, Lab, mustRunCommand, nodeBinary } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

const PORT = 8080;

describe('a lab of three plain hosts and three engines', () => {
  let lab: Lab;
  let containers: string[] = [];
  const workers = ['w1', 'w2', 'w3'];

  beforeAll(async () => {
    lab = await Lab.create({
      name: 'it-lab',
      hosts: [...['m1', 'm2', 'm3'].map((name) => ({ name })), ...workers.map((name) => ({ name, engine: true }))],
      clients: ['ec'],
      images: [await buildTestImage()],
    });
    const hostConfig = { PortBindings: { '80/tcp': [{ HostPort: String(PORT) }] } };
    containers = await Promise.all(
      workers.map((worker) => lab.host(worker).engine.run({ image: 'skep/web:1', name: 'web', hostConfig })),
    );
  });
  afterAll(() => lab.destroy());

  const get = (from: string, to: string): Promise<WebAnswer> =>
    eventually(
      () =>
        lab
          .host(from)
          .probe()
          .getJson<WebAnswer>(`http://${lab.host(to).address}:${PORT}/`),
      {
        timeoutMs: 10_000,
        what: `an answer of the container on ${to} to ${from}`,
      },
    );

  it('lets every host reach the container on every engine, which sees the address of the client', async () => {
    for (const from of ['ec', 'm1', 'w1']) {
      for (const to of workers.filter((worker) => worker !== from)) {
        const { client, hostname } = await get(from, to);
        expect(client).toBe(lab.host(from).address);
        expect(containers[workers.indexOf(to)]?.startsWith(hostname)).toBe(true);
      }
    }
  });

  it('leaves the network of the machine itself alone', async () => {
    const links = await mustRunCommand(['ip', '-brief', 'link']);
    expect(links).not.toMatch(/^(p-w1|br0|docker0)/m);
    expect(await mustRunCommand(['ip', 'route'])).not.toContain('10.201.');
  });

  it('answers from inside the network of a container', async () => {
    const [container = ''] = containers;
    const probe = await lab.host('w1').containerProbe(container);
    expect(await probe.getJson('http://127.0.0.1/')).toMatchObject({ client: '127.0.0.1', version: '1' });
  });

  it('stops a replica in order without losing the request it works on', async () => {
    const { engine } = lab.host('w3');
    const [, , container = ''] = containers;
    const url = `http://${lab.host('w3').address}:${PORT}/cgi-bin/slow?400`;
    const underWay = lab.host('ec').probe().get(url);
    await eventually(async () => (await engine.exec(container, ['pidof', 'usleep'])).code === 0, {
      timeoutMs: 5_000,
      what: 'the request reaching the replica',
    });
    await engine.json('POST', `/containers/${container}/stop?t=10`);
    expect((await underWay).status).toBe(200);
    expect((await engine.inspect(container)).State.ExitCode).toBe(0);
    await engine.json('POST', `/containers/${container}/start`);
    await get('ec', 'w3');
  });

  it('cuts a host off in both directions and lets it come back with its containers', async () => {
    await lab.partition('w2');
    const url = `http://${lab.host('w2').address}:${PORT}/`;
    await expect(lab.host('ec').probe().get(url, { timeoutMs: 300 })).rejects.toMatchObject({ code: 'probe' });
    const outwards = lab
      .host('w2')
      .probe()
      .get(`http://${lab.host('w1').address}:${PORT}/`, { timeoutMs: 300 });
    await expect(outwards).rejects.toMatchObject({ code: 'probe' });
    expect((await lab.host('w2').engine.inspect('web')).State.Running).toBe(true);
    await lab.heal('w2');
    await get('ec', 'w2');
  });

  it('crashes a host: nothing runs on it until it is restarted', async () => {
    const sleeper = await lab.host('w2').spawn(['sleep', '1000']);
    await lab.crash('w2');
    expect((await sleeper.exited).signal).toBe('SIGKILL');
    await expect(lab.host('w2').engine.ping()).rejects.toMatchObject({ code: 'engine' });
    await lab.restart('w2');
    expect((await lab.host('w2').engine.inspect('web')).State.Running).toBe(false);
  });

  it('keeps containers running when only the daemon is killed', async () => {
    const before = await lab.host('w1').engine.inspect('web');
    await lab.host('w1').killEngine();
    expect(existsSync(`/proc/${before.State.Pid}`)).toBe(true);
    await lab.host('w1').startEngine();
    expect(await lab.host('w1').engine.ping()).toBe(true);
  });

  it('is not made twice under one name', async () => {
    await expect(Lab.create({ name: 'it-lab', hosts: [] })).rejects.toMatchObject({ code: 'in-use' });
  });

  it('lives beside other labs, each with a subnet of its own, and is not reaped with the dead', async () => {
    const names = ['it-lab-a', 'it-lab-b', 'it-lab-c'];
    const others = await Promise.all(names.map((name) => Lab.create({ name, hosts: [{ name: 'h' }] })));
    try {
      expect(new Set([lab, ...others].map(({ subnet }) => subnet)).size).toBe(4);
      expect(await Lab.reapStale()).not.toContain('it-lab');
    } finally {
      await Promise.all(others.map((other) => other.destroy()));
    }
    for (const name of names) await expectNothingLeft(name);
    await get('ec', 'w3');
  });
});

describe('a lab whose owner dies', () => {
  const NAME = 'it-orphan';

  it('is removed by its guard when the owner is killed', async () => {
    const owner = await startOwner(NAME, 'guarded');
    await end(owner, 'SIGKILL');
    await eventually(() => expectNothingLeft(NAME), { timeoutMs: 20_000, what: 'the guard removing the lab' });
  });

  it('is removed by its owner before that ends, when the owner is told to end', async () => {
    const owner = await startOwner(NAME, 'hooked');
    await end(owner, 'SIGTERM');
    await expectNothingLeft(NAME);
  });

  it('is removed by the next lab of its name when nobody guarded it', async () => {
    const owner = await startOwner(NAME, 'unguarded');
    await end(owner, 'SIGKILL');
    expect(await processesOf(NAME)).not.toEqual([]);
    const lab = await Lab.create({ name: NAME, hosts: [{ name: 'w1' }] });
    expect(await processesOf(NAME)).toEqual([]);
    await lab.destroy();
    await expectNothingLeft(NAME);
  });

  it('is removed by the reaper when nobody guarded it', async () => {
    const owner = await startOwner(NAME, 'unguarded');
    await end(owner, 'SIGKILL');
    expect(await Lab.reapStale()).toContain(NAME);
    await expectNothingLeft(NAME);
  });
});

async function startOwner(name: string, manner: 'guarded' | 'unguarded' | 'hooked'): Promise<ChildProcess> {
  const script = fileURLToPath(new URL('./lab-owner.ts', import.meta.url));
  const argv = ['--conditions=@skep/source', '--disable-warning=ExperimentalWarning', script, name, manner];
  const owner = spawn(nodeBinary(), argv, { stdio: ['pipe', 'pipe', 'inherit'] });
  await new Promise<void>((resolve, reject) => {
    owner.stdout.once('data', () => resolve());
    owner.once('exit', (code) => reject(new Error(`the owner ended with code ${code} before its lab was ready`)));
  });
  return owner;
}

async function end(owner: ChildProcess, signal: NodeJS.Signals): Promise<void> {
  const exited = new Promise((resolve) => owner.once('exit', resolve));
  owner.kill(signal);
  await exited;
}

/** Everything a lab can leave on the machine, looked for independently of the lab's own bookkeeping. */
async function expectNothingLeft(name: string): Promise<void> {
  expect(await mustRunCommand(['ip', 'netns', 'list'])).not.toContain(`skep.${name}.`);
  expect(await processesOf(name)).toEqual([]);
  expect(readFileSync('/proc/self/mountinfo', 'utf8')).not.toContain(`/skep-lab/${name}/`);
  expect(existsSync(`/run/skep-lab/${name}`)).toBe(false);
  expect(existsSync(`/var/lib/skep-lab/${name}`)).toBe(false);
  for (const hierarchy of readdirSync('/sys/fs/cgroup')) {
    expect(existsSync(`/sys/fs/cgroup/${hierarchy}/skep-lab/${name}`)).toBe(false);
  }
}

/** Command lines of processes that name the lab's directories, or sit in its namespaces. */
async function processesOf(name: string): Promise<string[]> {
  const lines = (await mustRunCommand(['ps', '-eo', 'pid,args'])).split('\n');
  const namespaces = (await mustRunCommand(['ip', 'netns', 'list']))
    .split('\n')
    .map((line) => line.split(' ')[0] ?? '');
  const inside: string[] = [];
  for (const namespace of namespaces.filter((candidate) => candidate.startsWith(`skep.${name}.`))) {
    const pids = await mustRunCommand(['ip', 'netns', 'pids', namespace]);
    inside.push(...pids.split('\n').filter((pid) => pid !== ''));
  }
  return [...lines.filter((line) => line.includes(`/skep-lab/${name}/`)), ...inside];
}
