import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { DiskLock } from '@skep/adapter-state-dir';
import { buildTestImage, eventually, LabCluster, needsPrograms, releasedProgram, runCommand } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DOCKER, DockerPool } from '../docker-pool.ts';

const KEY = /SWMKEY-1-[\w+/]{43}/;

describe('autolock', needsPrograms({ docker: DOCKER }), () => {
  const pool = new DockerPool();
  const node = (name) => pool.cluster.node(name);
  const ctl = (words, on = node('m1')) => pool.cluster.mustSwarmctl(words.split(' '), on);
  const docker = (words, input = '') => pool.docker(words.split(' '), { on: node('m1'), input });
  const until = (what, check) => eventually(check, { timeoutMs: 60_000, what });
  const status = async (on) => (await pool.cluster.swarmctlJson(['info'], on)).node;
  const unlock = (on, input) =>
    runCommand([releasedProgram('swarmctl'), 'cluster', 'unlock'], {
      env: { SKEP_HOST: `unix://${on.socketPath}` },
      input,
    });
  const lockedWith = (name, unlockKey) =>
    until(`the lock of ${name} follows`, async () => {
      expect(await new DiskLock(node(name).stateDirectory).matches(unlockKey)).toBe(true);
    });
  const containers = async () =>
    (await runCommand([DOCKER, '-H', `unix://${node('w1').host.dockerSocket}`, 'ps', '-q'])).stdout;
  let key = '';

  async function restart(name) {
    await node(name).kill();
    await node(name).start();
    await until(`${name} answers`, () => ctl('info', node(name)));
  }

  function expectNoPlainKey(name) {
    const files = readdirSync(node(name).stateDirectory, { recursive: true }).filter((file) =>
      /(node|data)\.key/.test(file),
    );
    expect(files.length).toBeGreaterThanOrEqual(2);
    for (const file of files) {
      expect(readFileSync(path.join(node(name).stateDirectory, file), 'utf8')).toMatch(/^-----BEGIN SKEP LOCKED KEY/);
    }
  }

  beforeAll(async () => {
    const image = await buildTestImage();
    pool.cluster = await LabCluster.create({ name: 'autolock', managerCount: 2, workerCount: 1, images: [image] });
    await ctl('cluster update --node-down-grace 2m');
    await ctl(`service create --name web ${image.reference}`);
  });
  afterAll(() => pool.maybeCluster?.destroy());

  it('locks every manager, also one that is promoted later, and shows the key nowhere else', async () => {
    key = KEY.exec(await ctl('cluster update --autolock', node('m2')))[0];
    await ctl('node promote w1');
    for (const name of ['m1', 'm2', 'w1']) {
      await lockedWith(name, key);
      expectNoPlainKey(name);
    }
    expect(await ctl('swarm unlock-key -q')).toBe(`${key}\n`);
    expect(await ctl('cluster inspect --format json')).not.toMatch(KEY);
    expect(await ctl('audit --format json')).not.toMatch(KEY);
    expect(node('m1').process.logTail(10_000)).toContain('data-key-rotated');
    expect(node('m1').process.logTail(10_000)).not.toMatch(KEY);
  });

  it('says on every interface that a restarted manager is locked', async () => {
    await restart('m1');
    for (const words of ['service ls', 'doctor', 'cluster rotate-data-key', 'cluster unlock-key']) {
      const result = await pool.cluster.swarmctl(words.split(' '), node('m1'));
      expect(result, words).toMatchObject({ code: 1, stderr: expect.stringContaining('swarmctl cluster unlock') });
    }
    expect(await ctl('info')).toContain('locked');
    expect((await docker('info --format {{.Swarm.LocalNodeState}}')).stdout).toBe('locked\n');
    expect((await docker('node ls')).stderr).toContain('Swarm is encrypted and needs to be unlocked');
    expect((await docker('swarm leave')).stderr).toContain('Swarm is encrypted and locked');
    const print = 'fetch(process.argv[1]).then(async (reply) => console.log(reply.status, await reply.text()))';
    const get = (page) =>
      pool.cluster.client.exec([process.execPath, '-e', print, `http://${node('m1').metricsAddress}/${page}`]);
    expect((await get('healthz')).stdout).toMatch(/503[^]*locked/);
    expect((await get('metrics')).stdout).toMatch(/^skep_manager_locked(\{.*\})? 1$/m);
    expect(node('m1').process.logTail()).toContain('manager-locked');
  });

  it('lets skep-inspect read the disk only with the key', async () => {
    const inspect = [releasedProgram('skep-inspect'), '--state-dir', node('m1').stateDirectory];
    expect(await runCommand(inspect)).toMatchObject({ code: 2, stderr: expect.stringContaining('is locked') });
    const file = path.join(pool.configDirectory, 'key');
    writeFileSync(file, `${key}\n`);
    const { clusterId } = await status(node('m1'));
    const shown = await runCommand([...inspect, '--unlock-key-file', file, 'objects', 'cluster', clusterId]);
    expect(shown).toMatchObject({ code: 0, stdout: expect.stringContaining('"unlockKey": "(redacted)"') });
    const entries = await runCommand([...inspect, '--unlock-key-file', file, 'entries', '--format', 'json']);
    expect(entries).toMatchObject({ code: 0, stdout: expect.not.stringMatching(KEY) });
  });

  it('opens a manager that missed a rotation with the previous key, and then gives it the new one', async () => {
    const previous = key;
    key = (await until('the key is rotated', () => ctl('cluster unlock-key --rotate -q', node('m2')))).trim();
    expect((await unlock(node('m1'), key)).stderr).toContain('enter the previous key');
    expect((await docker('swarm unlock', 'nonsense\n')).stderr).toContain('invalid key provided');
    expect(await unlock(node('m1'), `  ${previous}\r\n`)).toMatchObject({ code: 0 });
    await lockedWith('m1', key);
    await ctl('cluster rotate-data-key');
    expectNoPlainKey('m1');
  });

  it('restarts a worker without a key, and keeps its containers while its manager is locked', async () => {
    const before = await containers();
    expect(before).not.toBe('');
    const isMember = async () => {
      expect(await status(node('w1'))).toMatchObject({ process: 'worker', role: 'manager' });
      expect(await status(node('w1'))).not.toHaveProperty('locked');
    };
    await restart('w1');
    await until('the worker has its identity', isMember);
    await node('w1').kill();
    const { host, dockerApiSocketPath } = node('w1');
    const keeper = ['env', `SKEP_DOCKER_API_SOCKET=${dockerApiSocketPath}`, `${host.directory}/manager-keeper.sh`];
    for (const verb of ['stop', 'start']) await host.exec([...keeper, verb]);
    await node('w1').start();
    await until('the worker waits', async () => expect(await status(node('w1'))).toMatchObject({ locked: true }));
    expect(await containers()).toBe(before);
    await until('the manager opens', async () => expect((await unlock(node('w1').promoted, key)).code).toBe(0));
    await until('the worker has its identity', isMember);
    expect(await containers()).toBe(before);
  });

  it('removes the lock of a demoted manager', async () => {
    await until('w1 is demoted', () => ctl('node demote w1'));
    await lockedWith('w1', undefined);
    expect(readFileSync(`${node('w1').stateDirectory}/certificates/node.key`, 'utf8')).toContain('PRIVATE KEY');
  });

  it('recovers from a lost quorum, and keeps the old log locked', async () => {
    await node('m2').kill();
    await until('m1 is the only manager', () => ctl('cluster recover --force-new-cluster --yes'));
    expectNoPlainKey('m1');
  });

  it('is turned off and on, rotated and unlocked with the docker CLI', async () => {
    await until('autolock is off', () => ctl('cluster update --autolock=false'));
    await lockedWith('m1', undefined);
    await restart('m1');
    const first = KEY.exec((await docker('swarm update --autolock')).stdout)[0];
    await lockedWith('m1', first);
    key = (await docker('swarm unlock-key --rotate -q')).stdout.trim();
    expect(key).not.toBe(first);
    await lockedWith('m1', key);
    await restart('m1');
    expect(await docker('swarm unlock', `${key}\n`)).toMatchObject({ code: 0 });
    expect((await docker('service ls')).stdout).toContain('web');
    expect(await docker('swarm update --autolock=false')).toMatchObject({ code: 0 });
    await lockedWith('m1', undefined);
    expect(await docker('swarm update --autolock')).toMatchObject({ code: 0 });
    key = (await ctl('cluster unlock-key -q')).trim();
  });

  it('lets a locked manager leave, and locks a restored or new cluster', async () => {
    const backup = path.join(pool.configDirectory, 'backup');
    const withPassphrase = (words, on) =>
      pool.cluster.mustSwarmctl(words.split(' '), on, { SKEP_BACKUP_PASSPHRASE: 'a long passphrase' });
    await withPassphrase(`cluster backup ${backup}`, node('m1'));
    const m2 = node('m2');
    const advertise = `--advertise-addr ${m2.host.address}`;
    await m2.start();
    await until('m2 is locked', async () => expect(await status(m2)).toMatchObject({ locked: true }));
    await ctl('leave --force', m2);
    expect(existsSync(`${m2.stateDirectory}/lock.json`)).toBe(false);
    await withPassphrase(`cluster restore --yes ${backup} ${advertise}`, m2);
    expectNoPlainKey('m2');
    await restart('m2');
    expect(await unlock(m2, key)).toMatchObject({ code: 0 });
    await until('m2 serves the restored state', async () => expect(await ctl('service ls', m2)).toContain('web'));
    await ctl('leave --force', m2);
    await lockedWith('m2', KEY.exec(await ctl(`init --autolock ${advertise}`, m2))[0]);
    await ctl('leave --force', m2);
    const made = await pool.docker(`swarm init --autolock ${advertise}`.split(' '), { on: m2 });
    await lockedWith('m2', KEY.exec(made.stdout)[0]);
  });
});
