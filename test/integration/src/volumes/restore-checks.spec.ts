// What a restore and a verification run on the restored data, and what they make of its result.
import { writeFileSync } from 'node:fs';
import { needsPrograms } from '@skep/testing';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { clusterForFile } from '../cluster-fixture.ts';
import { RCLONE, useS3Repository } from '../s3-server.ts';

const HEALTHY = { healthcheck: { test: ['CMD', 'true'], interval: '1s' } };

describe('restored data', needsPrograms({ rclone: RCLONE }), () => {
  const fixture = clusterForFile('it-restore-checks', { managers: 1, workers: 1 });
  const must = (...args) => fixture.cluster.mustSwarmctl(args);

  /** A stack with the service `db`, which has the volume at /data. */
  async function deploy(stack, policy, service = HEALTHY) {
    const file = `${fixture.cluster.client.directory}/compose.yaml`;
    const db = { image: 'skep/web:1', volumes: ['rows:/data'], deploy: { update_config: { monitor: '1s' } } };
    const volumes = { rows: { 'x-backup': policy } };
    writeFileSync(file, JSON.stringify({ services: { db: { ...db, ...service } }, volumes }));
    await must('stack', 'deploy', '-c', file, stack);
    // Its health checks would slow the later tests down.
    onTestFinished(() => must('stack', 'rm', '--detach', stack));
    return {
      inside: (script) => must('exec', `${stack}_db`, 'sh', '-c', script),
      volume: (...args) => must('volume', ...args, `${stack}_rows`),
      verdicts: async () =>
        (await fixture.cluster.swarmctlJson(['volume', 'backups', `${stack}_rows`])).map(({ verified }) => verified),
    };
  }

  beforeAll(() => useS3Repository(fixture.cluster));

  it('is not dumped again, and has errors in its load only if the user accepts them', async () => {
    const dump = 'cat /data/audit && : >/data/audit';
    const { inside, volume } = await deploy('audit', { dump, restore: 'cat >/data/audit; echo "ERROR:  no role"' });
    await inside('seq 3 >/data/audit');
    await volume('backup');
    await expect(volume('restore')).rejects.toThrow(/printed an error: ERROR: {2}no role.*--allow-incomplete/);
    expect(await inside('cat /data/audit')).toBe('');
    await volume('restore', '--allow-incomplete');
    expect(await inside('cat /data/audit')).toBe('1\n2\n3\n');
  });

  it('from files must pass the check, and goes live without what the copy has written', async () => {
    const check = 'touch /data/checked; test -s /data/orders';
    const { inside, volume } = await deploy('shop', { check });
    await inside(': >/data/orders');
    const empty = (await volume('backup', '--quiet')).trim();
    await inside('seq 2 >/data/orders');
    await expect(volume('restore')).rejects.toThrow(/check command exited with code 1.*--allow-incomplete/);
    await volume('backup');
    await inside('seq 5 >/data/orders');
    await volume('restore');
    expect(await inside('ls /data; cat /data/orders')).toBe('orders\n1\n2\n');
    await volume('restore', '--snapshot', empty, '--allow-incomplete');
    expect(await inside('ls /data; cat /data/orders')).toBe('orders\n');
  });

  it('is loaded again, into an empty volume, while a server without a health check starts', async () => {
    const policy = { dump: 'cat /data/rows', restore: 'cat >>/data/rows && ls /tmp/socket', check: 'ls /tmp/socket' };
    const command = ['sh', '-c', 'sleep 4; touch /tmp/socket; exec web'];
    const { inside, volume } = await deploy('slow', policy, { command, stop_grace_period: '0s' });
    await inside('seq 2 >/data/rows');
    await volume('backup');
    await inside('seq 5 >/data/rows');
    await volume('restore');
    expect(await inside('cat /data/rows')).toBe('1\n2\n');
  });

  it('without any file is neither verified nor rejected', async () => {
    const { volume, verdicts } = await deploy('void', {});
    await volume('backup');
    await expect(volume('verify')).rejects.toThrow('has no files, so there is nothing to verify');
    expect(await verdicts()).toEqual([undefined]);
  });
});
