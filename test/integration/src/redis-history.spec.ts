import { writeFileSync } from 'node:fs';
import { eventually, runCommand } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { clusterForFile, SETTLE_TIMEOUT_MS } from './cluster-fixture.ts';
import { REDIS_SERVER } from './redis/redis-image.ts';

describe.skipIf(REDIS_SERVER === '')('a cluster with its archive in Redis', () => {
  const fixture = clusterForFile('it-redis-history', { managers: 2, workers: 1 });
  const must = (line, on) => fixture.cluster.mustSwarmctl(line.split(' '), on);
  const attempt = (line, on) => fixture.cluster.swarmctl(line.split(' '), on);
  const soon = (what, check) => eventually(check, { timeoutMs: SETTLE_TIMEOUT_MS, what, intervalMs: 500 });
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

  it('reports a frozen Redis, and returns to the embedded archive', async () => {
    redis.signal('SIGSTOP');
    expect(await must('cluster inspect --pretty')).toMatch(/Archive error.*no answer/);
    await must('cluster update --archive embedded');
    expect(await must('info')).not.toContain('redis://');
    await must('secret rm right');
  });
});
