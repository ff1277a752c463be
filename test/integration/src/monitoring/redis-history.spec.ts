import { writeFileSync } from 'node:fs';
import { eventually, needsPrograms, runCommand } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { clusterForFile } from '../cluster-fixture.ts';
import { REDIS_CLI, REDIS_SERVER } from '../redis-image.ts';

describe('a cluster with its archive in Redis', needsPrograms({ redis: REDIS_SERVER }), () => {
  const fixture = clusterForFile('it-redis-history', { managers: 2, workers: 1 });
  const must = (line, on) => fixture.cluster.mustSwarmctl(line.split(' '), on);
  const attempt = (line, on) => fixture.cluster.swarmctl(line.split(' '), on);
  const soon = (what, check) => eventually(check, { timeoutMs: 60_000, what, intervalMs: 500 });
  const lines = (count) => Array.from({ length: count }, (_, index) => `${index + 1}\n`).join('');
  const runCounter = (name, count) =>
    fixture.cluster.mustSwarmctl([
      ...`service create --detach --name ${name} skep/web:1 sh -c`.split(' '),
      `trap exit TERM; seq ${count}; sleep 3600 & wait`,
    ]);
  let redis;

  it('takes an address and a password only if they work', async () => {
    const { client } = fixture.cluster;
    const [follower] = await fixture.followers();
    const settings = ['--requirepass', 'hunter2', '--dir', client.directory];
    redis = await client.spawn([REDIS_SERVER, ...settings]);
    await soon('Redis starts', () => redis.logTail().includes('Ready to accept'));
    for (const [name, content] of Object.entries({ right: 'hunter2\n', wrong: 'other' })) {
      writeFileSync(`${client.directory}/${name}`, content);
      await must(`secret create ${name} ${client.directory}/${name}`);
    }
    const url = `redis://${client.address}`;
    for (const [flags, code, problem] of [
      [`redis://:hunter2@${client.address}`, 2, /--archive-password-secret/],
      [`${url}:6380`, 1, /ECONNREFUSED.*Nothing was changed/],
      [`${url} --archive-password-secret wrong`, 1, /WRONGPASS.*Nothing was changed/],
    ]) {
      const refusal = await attempt(`cluster update --archive ${flags}`, follower);
      expect(refusal).toMatchObject({ code, stderr: expect.stringMatching(problem) });
      expect(refusal.stderr).not.toContain('hunter2');
    }
    await must(`cluster update --archive ${url} --archive-password-secret right --archive-max-size 64MiB`, follower);
    expect((await attempt('secret rm right')).stderr).toContain('in use by the archive');
    const info = await must('info', follower);
    expect(info).toContain(`${url}, up to 64MiB for 720h`);
    expect(info).not.toContain('Archive error');
  });

  it("keeps the setting through Docker's update of the swarm", async () => {
    const socket = (await fixture.leader()).dockerApiSocketPath;
    const curl = (...args) => runCommand(['curl', '-sS', '--fail-with-body', '--unix-socket', socket, ...args]);
    const { Spec, Version } = JSON.parse((await curl('http://docker/swarm')).stdout);
    const body = JSON.stringify({ ...Spec, Orchestration: { TaskHistoryRetentionLimit: 3 } });
    await curl('--json', body, `http://docker/swarm/update?version=${Version.Index}`);
    expect(await must('info')).toMatch(/3 per slot[^]*redis:\/\//);
  });

  it('has the full log of a removed service on every manager', async () => {
    await runCounter('long', 3000);
    await fixture.running('long', 1);
    await must('service rm long');
    await soon('the container goes', async () => (await fixture.cluster.workers[0].host.engine.list([])).length === 0);
    for (const manager of fixture.cluster.managers) {
      await soon('the log', async () => expect(await must('service logs --raw long', manager)).toBe(lines(3000)));
    }
  });

  it('deploys while Redis is frozen, counts what is dropped, and catches up', async () => {
    const leader = await fixture.leader();
    const dropped = async () => {
      const { body } = await leader.host.probe().get(`http://${leader.metricsAddress}/metrics`);
      return Number(/^skep_archive_dropped_total\{.*kind="logs".*\} (\d+)/m.exec(body)[1]);
    };
    expect(await dropped()).toBe(0);
    redis.signal('SIGSTOP');
    await Promise.all([runCounter('lost', 10), runCounter('kept', 2000)]);
    await Promise.all([fixture.running('lost', 1), fixture.running('kept', 1)]);
    await must('service rm lost');
    await soon('the metric rises', async () => expect(await dropped()).toBe(10));
    const [inspection, logs] = await Promise.all([
      must('cluster inspect --pretty'),
      attempt('service logs --raw lost'),
    ]);
    expect(inspection).toMatch(/Archive error.*no answer/);
    expect(logs).toMatchObject({ stdout: lines(10), stderr: expect.stringContaining('archive is unavailable') });

    redis.signal('SIGCONT');
    const [task] = await fixture.runningTasks('kept');
    const key = `skep:{${JSON.parse(await must('info --format json')).cluster.id}}:logs:${task.id}`;
    const length = () => fixture.cluster.client.exec([REDIS_CLI, '-a', 'hunter2', 'xlen', key]);
    await soon('the log arrives', async () => expect((await length()).stdout).toBe('2000\n'));
    expect(await must('info')).not.toContain('Archive error');
  });

  it('returns to the embedded archive while Redis is down', async () => {
    await redis.kill();
    expect(await must('info')).toMatch(/Archive error.*ECONNREFUSED/);
    await must('cluster update --archive embedded');
    expect(await must('info')).not.toContain('redis://');
    await must('secret rm right');
    expect(await attempt('service logs --raw long')).toMatchObject({
      stdout: lines(3000).slice(lines(2000).length),
      stderr: '',
    });
  });
});
