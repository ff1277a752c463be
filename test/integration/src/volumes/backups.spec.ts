import { execFileSync } from 'node:child_process';
import {
  chownSync,
  closeSync,
  constants,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  readSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { eventually, needsPrograms, releasedProgram } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { clusterForFile, containerOf, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { expectIntact } from '../losses.ts';
import { RCLONE, startS3Server } from '../s3-server.ts';

const PASSWORD = 'correct horse $battery \\n';
const PASSPHRASE = 'another staple';
const KEPT = /kept there as the volume "([^"]+)"/;

/** `db` keeps its rows in one file. Its dump fails on request, and its restore command refuses the row "bad". */
const compose = (filesPolicy = '{}', webMount = '') => `
x-app: &app
  image: skep/web:1
  stop_grace_period: 0s
  healthcheck: { test: [CMD, "true"], interval: 1s }
  deploy: { update_config: { monitor: 1s } }
services:
  db:
    <<: *app
    command: [sh, -c, 'grep -qs poison /data/rows && exit 1; trap exit TERM; sleep 9000 & wait']
    volumes: ["rows:/data"]
    secrets: [key]
  web: { <<: *app, volumes: ["files:/data", ${webMount}] }
secrets: { key: { file: ./key } }
volumes:
  files: { labels: { tier: "a,b" }, x-backup: ${filesPolicy} }
  rows:
    x-backup:
      dump: 'cat /data/rows;
        [ ! -e /data/broken ] || { echo no such table >&2; exit 7; } | cat'
      restore: 'test -s /run/secrets/key && cat > /data/rows && (! grep bad /data/rows) | cat >&2 &&
        { ! grep -q refused /data/rows || echo "ERROR:  duplicate key value" >&2; } &&
        { ! grep -q merged /data/rows || echo "ERROR:  invalid input"; } &&
        { ! grep -q misplaced /data/rows || mv /data/rows /tmp; }'
      check: [sh, -c, 'hostname | grep -qx shop-db-1 && (! grep wrong /data/rows) | cat >&2']
`;

describe('backups', needsPrograms({ rclone: RCLONE }), () => {
  const fixture = clusterForFile('it-backups', { managers: 1, workers: 1 });
  const directory = mkdtempSync(`${tmpdir()}/skep-backups-`);
  afterAll(() => rmSync(directory, { recursive: true }));
  let s3;

  const until = (what, check) => eventually(check, { timeoutMs: SETTLE_TIMEOUT_MS, what });
  const swarmctl = (...args) => fixture.cluster.swarmctl(args);
  const must = (...args) => fixture.cluster.mustSwarmctl(args);
  const remote = (...args) =>
    fixture.cluster.client.exec([releasedProgram('swarmctl'), ...args], { env: { SKEP_CONFIG: directory } });
  const failed = (text) => ({ code: 1, stderr: expect.stringContaining(text) });
  const backups = (volume) => fixture.cluster.swarmctlJson(['volume', 'backups', volume]);
  const worker = () => fixture.cluster.node('w1');
  const docker = async (...args) =>
    (await worker().host.exec(['docker', '-H', `unix://${worker().host.dockerSocket}`, ...args])).stdout;
  const restic = (script) =>
    fixture.cluster.client.exec(['sh', '-c', script], {
      env: {
        ...s3.environment,
        RESTIC_REPOSITORY: s3.repository,
        RESTIC_PASSWORD_FILE: `${directory}/password`,
        RESTIC_CACHE_DIR: `${directory}/cache`,
      },
    });
  const metrics = async () =>
    (await fixture.cluster.client.probe().get(`http://${fixture.cluster.node('m1').metricsAddress}/metrics`)).body
      .match(/^skep_\w+_backup_.*/gm)
      .join('\n');
  const taskOf = async (service) => (await fixture.running(service, 1))[0];
  const inside = async (service, script) =>
    (await worker().host.engine.exec(containerOf(await taskOf(service)), ['sh', '-c', script])).output;

  function write(name, text) {
    writeFileSync(`${directory}/${name}`, text);
    return `${directory}/${name}`;
  }

  async function deploy(...options) {
    const result = await swarmctl('stack', 'deploy', '-c', write('shop.yml', compose(...options)), 'shop');
    expect(result.code, result.stderr).toBe(0);
    return result.stderr;
  }

  async function setRepository() {
    await must('secret', 'create', 'password', `${directory}/password`);
    await must('secret', 'create', 's3', write('s3', s3.credentials));
    const secrets = ['--backup-password-secret', 'password', '--backup-credentials-secret', 's3'];
    return swarmctl('cluster', 'update', '--backup-repository', s3.repository, ...secrets);
  }

  async function leaveCluster() {
    await must('stack', 'rm', 'shop');
    await fixture.cluster.mustSwarmctl(['leave'], worker());
    await must('leave', '--force');
    fixture.closeChannels();
  }

  beforeAll(async () => {
    s3 = await startS3Server(fixture.cluster.client, PASSWORD);
    write('password', `\uFEFF${PASSWORD}\r\n`);
    write('key', 'key');
  });

  it('need a repository, which is checked and keeps its secrets', async () => {
    expect(await deploy()).toContain('"shop_rows" cannot be backed up');
    expect(await swarmctl('volume', 'backup', 'shop_files')).toMatchObject(failed('no backup repository'));
    expect(await setRepository()).toMatchObject({ code: 0 });
    await must('secret', 'create', 'passphrase', write('passphrase', PASSPHRASE));
    const withPassword = (name) => swarmctl('cluster', 'update', '--backup-password-secret', name);
    expect(await withPassword('passphrase')).toMatchObject(failed('wrong password'));
    expect(await withPassword('shop_key')).toMatchObject(failed('is used by service shop_db'));
    expect(await swarmctl('secret', 'rm', 'password')).toMatchObject(failed("in use by the cluster's backups"));
    expect(await swarmctl('service', 'update', '--secret-add', 's3', 'shop_web')).toMatchObject(
      failed('no service may'),
    );
  });

  it('stop the users on request, and restore beside the present data', async () => {
    await inside('shop_web', 'cd /data; echo one > a; ln -s a link; chown 70:71 . a; chmod 700 .');
    const before = await taskOf('shop_web');
    const id = (await must('volume', 'backup', '--method', 'stop', 'shop_files')).trim();
    expect((await taskOf('shop_web')).id).not.toBe(before.id);
    expect(await inside('shop_web', 'hostname; echo two > /data/a')).toBe('shop-web-1\n');
    const { code, stderr } = await swarmctl('volume', 'restore', '--snapshot', id, 'shop_files');
    expect(code, stderr).toBe(0);
    const restored = await inside('shop_web', 'cd /data; cat link; stat -c %u:%g:%a . a');
    expectIntact('the restored files', restored, 'one\n70:71:700\n70:71:644\n');
    const kept = await docker('volume', 'inspect', '-f', '{{.Mountpoint}}', KEPT.exec(stderr)[1]);
    expectIntact('the replaced file', readFileSync(`${kept.trim()}/a`, 'utf8'), 'two\n');
    await must('volume', 'restore', '--undo', 'shop_files');
    expectIntact('the file after the undo', await inside('shop_web', 'cat /data/a'), 'two\n');
  });

  it('pause a task by default without ending it, and resume it while the leader is gone', async () => {
    const before = await taskOf('shop_web');
    // With so many files, restic reads the volume itself during the pause, and takes a while for the large one.
    await inside(
      'shop_web',
      'trap "" HUP; cd /data; seq 5000 | xargs touch; truncate -s 700M large; ' +
        '(while [ -e large ]; do touch -c large; sleep 0.1; done) >/dev/null 2>&1 &',
    );
    await must('volume', 'backup', '--detach', 'shop_files');
    await until('the pause', async () => expect(await docker('ps', '-q', '-f', 'status=paused')).not.toBe(''));
    await fixture.cluster.node('m1').kill();
    const helpers = (await docker('ps', '-aq', '-f', 'name=skep-helper')).split('\n').filter(Boolean);
    expect(await docker('inspect', containerOf(before), ...helpers)).not.toMatch(/battery|lab-secret/);
    await until('the end of the pause', async () => expect(await docker('ps', '-q', '-f', 'status=paused')).toBe(''));
    await fixture.cluster.node('m1').start();
    await until('the backup', () => must('volume', 'wait', 'shop_files'));
    expect(await docker('ps', '-q', '-f', 'status=paused')).toBe('');
    expect((await taskOf('shop_web')).id).toBe(before.id);
    expect((await backups('shop_files')).map(({ method }) => method)).toEqual(['stop', 'pause']);
  });

  it.each([
    ['small', 'rm -f /data/*'],
    ['large', 'cd /data; seq 5000 | xargs touch'],
  ])('have a %s volume as it was during the pause, while it is written', async (_, fill) => {
    await inside('shop_web', fill);
    // The writer never leaves the two files more than one line apart.
    const write = 'n=0; while [ ! -e /tmp/end ]; do n=$((n + 1)); echo $n >>/data/0first; echo $n >>/data/last; done';
    await inside('shop_web', `trap '' HUP; rm -f /tmp/end /data/0first /data/last; (${write}) >/dev/null 2>&1 &`);
    const id = (await must('volume', 'backup', 'shop_files')).trim();
    await inside('shop_web', 'touch /tmp/end');
    const lastLineOf = async (name) => Number((await restic(`restic dump ${id} /data/${name} | tail -n 1`)).stdout);
    const [first, last] = await Promise.all(['0first', 'last'].map(lastLineOf));
    expect(last).toBeGreaterThan(0);
    expect([last, last + 1]).toContain(first);
    await until('the cleanup', async () => expect(await docker('volume', 'ls', '-q')).not.toMatch(/^\w{64}$/m));
  });

  it('fail for a volume that has become empty', async () => {
    await inside('shop_web', 'rm /data/*');
    expect(await swarmctl('volume', 'backup', '--method', 'live', 'shop_files')).toMatchObject(failed('has no files'));
    expect(await metrics()).toContain('skep_volume_backup_failed{volume="shop_files",process="manager"} 1');
  });

  it('run on a schedule, and retain only good snapshots', async () => {
    await inside('shop_web', 'echo three > /data/a');
    const before = await taskOf('shop_web');
    await deploy('{ schedule: "* * * * * *", method: live, keep: { last: 2 } }');
    await until('a backup', async () =>
      expect(await metrics()).toContain('backup_failed{volume="shop_files",process="manager"} 0'),
    );
    await deploy('{ keep: { last: 2 } }');
    await must('volume', 'wait', 'shop_files');
    const all = JSON.parse((await restic('restic snapshots --json --tag volume=shop_files')).stdout);
    expect(all.map(({ tags }) => tags.includes('good'))).toEqual([true, true]);
    expect(all[1].tags).toContain('method=live');
    expect((await taskOf('shop_web')).id).toBe(before.id);
  });

  it('save a dump only if it is complete, and keep the data in service if it cannot be loaded', async () => {
    await inside('shop_db', 'touch /data/rows');
    expect(await swarmctl('volume', 'backup', 'shop_rows')).toMatchObject(failed('printed nothing'));
    await inside('shop_db', 'echo bad > /data/rows');
    await must('volume', 'backup', 'shop_rows');
    await inside('shop_db', 'seq 500000 > /data/rows; touch /data/broken');
    expect(await swarmctl('volume', 'backup', 'shop_rows')).toMatchObject(failed('exited with code 7: no such table'));
    const listed = await swarmctl('volume', 'backups', '-q', 'shop_rows');
    expect(listed).toMatchObject({
      stdout: expect.stringMatching(/^\w+\n$/),
      stderr: expect.stringContaining('code 7'),
    });
    const before = await taskOf('shop_db');
    expect(await swarmctl('volume', 'restore', 'shop_rows')).toMatchObject(failed('exited with code 1: bad'));
    expect((await taskOf('shop_db')).id).toBe(before.id);
    await inside('shop_db', 'rm /data/broken');
    await must('volume', 'backup', 'shop_rows');
  });

  it.each([
    ['refused', 'printed an error: ERROR:  duplicate key'],
    ['merged', 'printed an error: ERROR:  invalid input'],
    ['misplaced', 'loaded, but not into the volume'],
    ['poison', 'did not stay healthy on the restored data'],
    ['wrong', 'The check command exited with code 1 on the restored data: wrong'],
  ])(
    'keep the service running instead of restoring a dump with the row "%s"',
    { tags: 'release' },
    async (row, error) => {
      await inside('shop_db', `echo ${row} >> /data/rows`);
      await must('volume', 'backup', 'shop_rows');
      await inside('shop_db', 'seq 500000 > /data/rows');
      const before = await taskOf('shop_db');
      expect(await swarmctl('volume', 'restore', 'shop_rows')).toMatchObject(failed(error));
      expect((await taskOf('shop_db')).id).toBe(before.id);
    },
  );

  it('are verified in a copy of the service, beside the live one', { tags: 'release' }, async () => {
    await must('volume', 'backup', 'shop_rows');
    const before = await taskOf('shop_db');
    const passed = await swarmctl('volume', 'verify', 'shop_rows');
    expect(passed).toMatchObject({ code: 0, stderr: expect.stringContaining('health check and the check command') });
    await inside('shop_db', 'mv /data/rows /data/all; echo wrong > /data/rows');
    await must('volume', 'backup', 'shop_rows');
    expect(await swarmctl('volume', 'verify', 'shop_rows')).toMatchObject(failed('on the restored data: wrong'));
    expect((await backups('shop_rows')).at(-1).verified).toBe(false);
    expect(await swarmctl('volume', 'restore', 'shop_rows')).toMatchObject(failed('--snapshot'));
    expect((await swarmctl('status')).stdout).toContain('The last verification of volume shop_rows failed');
    await inside('shop_db', 'mv /data/all /data/rows');
    await must('volume', 'backup', 'shop_rows');
    expect((await taskOf('shop_db')).id).toBe(before.id);
    await until('the cleanup', async () => expect(await docker('volume', 'ls', '-q')).not.toContain('staging'));
  });

  it('stop and start a global service too', { tags: 'release' }, async () => {
    const flags = ['--mode', 'global', '--mount', 'src=spool,dst=/data,volume-pin=true', '--stop-grace-period', '0s'];
    const place = ['--constraint', 'node.hostname==w1', '--update-monitor', '1s'];
    await must('service', 'create', '--name', 'agent', ...flags, ...place, 'skep/web:1', 'sleep', '999');
    await inside('agent', 'echo one > /data/a');
    await must('volume', 'backup', '--method', 'stop', 'spool');
    await inside('agent', 'echo two > /data/a');
    await must('volume', 'restore', 'spool');
    expect(await inside('agent', 'cat /data/a')).toBe('one\n');
    await must('service', 'rm', 'agent');
    await until('the removal', () => must('volume', 'rm', '--yes', 'spool'));
  });

  it('are verified in a copy that uses a mounted folder, but cannot change it or reach its FIFO', {
    tags: 'release',
  }, async () => {
    const folder = `${directory}/run`;
    mkdirSync(folder);
    write('run/settings', 'on');
    execFileSync('mkfifo', [`${folder}/db`]);
    const listener = openSync(`${folder}/db`, constants.O_RDWR | constants.O_NONBLOCK);
    onTestFinished(() => closeSync(listener));
    chownSync(folder, 70, 70);
    const reads = 'grep on /db/settings && echo copy 1<>/db/db';
    const writes = 'echo off >/rw/settings && echo copy 1<>/rw/db && stat -c %u /rw | grep 70';
    await deploy(`{ check: "${reads} && ${writes}" }`, `"${folder}:/db:ro", "${folder}:/rw"`);
    await must('volume', 'verify', 'shop_files');
    await inside('shop_web', 'echo live 1<>/db/db');
    expectIntact('the live file', readFileSync(`${folder}/settings`, 'utf8'), 'on');
    const received = Buffer.alloc(100);
    expectIntact('what the FIFO received', received.toString('utf8', 0, readSync(listener, received)), 'live\n');
    await until('the cleanup', async () => expect(await docker('volume', 'ls', '-q')).not.toContain('staging'));
    await deploy();
  });

  it('obey roles and stacks, and are audited', { tags: 'release' }, async () => {
    for (const [name, ...flags] of [
      ['viewer', 'viewer'],
      ['blog', 'operator', '--stack', 'blog'],
    ]) {
      await must('user', 'create', name, '--role', ...flags, '--output', `${directory}/${name}.tar`);
      await remote('context', 'import', name, `${directory}/${name}.tar`);
    }
    const as = (user, ...args) => remote('--context', user, ...args);
    const id = (await as('viewer', 'volume', 'backups', '-q', 'shop_files')).stdout.slice(0, 64);
    expect(await as('viewer', 'volume', 'backup', 'shop_files')).toMatchObject(failed('needs the operator role'));
    expect((await as('viewer', 'service', 'inspect', 'shop_db')).stdout).toMatch(/"dumpCommand": \[\s*"<redacted>"/);
    expect(await as('blog', 'volume', 'backups', '-q')).toMatchObject({ code: 0, stdout: '' });
    expect(await as('blog', 'volume', 'backup', 'shop_files')).toMatchObject(failed('another stack'));
    expect(await as('blog', 'volume', 'restore', 'shop_files')).toMatchObject(failed('another stack'));
    expect(await as('blog', 'volume', 'verify', 'shop_files')).toMatchObject(failed('another stack'));
    expect(await as('blog', 'volume', 'restore', '--undo', 'shop_files')).toMatchObject(failed('another stack'));
    const theft = await as('blog', 'volume', 'restore', '--from', 'shop_files', '--snapshot', id, 'blog_loot');
    expect(theft).toMatchObject(failed(`has no backup whose ID starts with "${id}"`));
    const records = await fixture.cluster.swarmctlJson(['audit']);
    expect(records).toContainEqual(
      expect.objectContaining({ action: 'backUpVolume', objectName: 'shop_rows', outcome: 'succeeded' }),
    );
    const restores = records.flatMap((one) => (one.action === 'restoreVolume' ? `${one.outcome}: ${one.reason}` : []));
    expect(restores).toContainEqual(expect.stringMatching(/^succeeded: from backup \w+ of volume shop_rows$/));
    expect(restores).toContainEqual(expect.stringMatching(/^denied: The backup of volume "shop_files" belongs to/));
    const logs = ['m1', 'w1'].map((name) => readFileSync(fixture.cluster.node(name).process.logFile, 'utf8'));
    expect(JSON.stringify([records, logs, await must('cluster', 'inspect')])).not.toMatch(/battery|lab-secret/);
  });

  it("save the cluster's state under a passphrase of its own", { tags: 'release' }, async () => {
    const schedule = (secret) =>
      swarmctl(
        'cluster',
        'update',
        '--backup-state-schedule',
        '* * * * * *',
        '--backup-state-passphrase-secret',
        secret,
      );
    expect(await schedule('password')).toMatchObject(failed('which workers receive'));
    expect((await schedule('passphrase')).code).toBe(0);
    await until('a backup', async () =>
      expect(await metrics()).toMatch(/^skep_state_backup_success\w+\{cluster=.* [1-9]/m),
    );
    await must('cluster', 'update', '--backup-state-schedule', '');
    await until('its end', async () => {
      const { code, stderr } = await restic(`restic dump --tag state,good latest cluster.backup > ${directory}/state`);
      expect(code, stderr).toBe(0);
    });
  });

  it('do not count what stayed in a former repository', { tags: 'release' }, async () => {
    const secrets = ['--backup-password-secret', 'password', '--backup-credentials-secret', 's3'];
    const use = (repository) => swarmctl('cluster', 'update', '--backup-repository', repository, ...secrets);
    const saved = async () =>
      (await fixture.cluster.swarmctlJson(['volume', 'ls', '--local'])).filter(
        (one) => one.backedUpAtMs ?? one.verified,
      );
    expect((await use(`${s3.repository}/next`)).stderr).toMatch(
      /^(?=.*Created a new repository).*has no backup of [^\n]*shop_rows/s,
    );
    expect(await saved()).toEqual([]);
    expect(await use(s3.repository)).toMatchObject({ code: 0, stderr: '' });
    expect((await saved()).map(({ name }) => name)).toContain('shop_rows');
  });

  it('restore onto a new cluster from only the repository and its password', { tags: 'release' }, async () => {
    await leaveCluster();
    await until('no data', async () => {
      await docker('rm', '-f', ...(await docker('ps', '-aq')).split('\n').filter(Boolean));
      await docker('volume', 'rm', 'shop_files', 'shop_rows');
      expect(await docker('volume', 'ls', '-q')).not.toMatch(/^shop_(files|rows)$/m);
    });
    const { address } = fixture.cluster.node('m1').host;
    await must('init', '--advertise-addr', address);
    const token = (await must('join-token', 'worker', '--quiet')).trim();
    await fixture.cluster.mustSwarmctl(
      ['join', '--token', token, '--advertise-addr', worker().host.address, address],
      worker(),
    );
    expect((await setRepository()).code).toBe(0);
    await until('the worker', () => must('volume', 'restore', 'shop_files'));
    expect(await swarmctl('volume', 'restore', 'shop_rows')).toMatchObject(failed('Deploy the stack'));
    await deploy();
    await must('volume', 'restore', 'shop_rows');
    expectIntact('the restored file', await inside('shop_web', 'cat /data/a'), 'three\n');
    expectIntact('the restored rows', await inside('shop_db', 'seq 500000 | cmp - /data/rows && echo same'), 'same\n');
    expect(await docker('volume', 'inspect', '-f', '{{.Labels.tier}}', 'shop_files')).toBe('a,b\n');
    expect(await must('service', 'ls')).not.toContain('skep-restore');
  });

  it('bring the former cluster back from its state', { tags: 'release' }, async () => {
    await leaveCluster();
    const flags = [
      '--passphrase-file',
      `${directory}/passphrase`,
      '--advertise-addr',
      fixture.cluster.node('m1').host.address,
    ];
    await must('cluster', 'restore', '--yes', ...flags, `${directory}/state`);
    expect(await must('user', 'ls')).toContain('blog');
  });
});
