// Restore commands that exit with 0, whatever they have loaded. The manager's load-comparison.spec.ts has the cases.
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { needsPrograms } from '@skep/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile } from '../cluster-fixture.ts';
import { DB_SERVICE, POSTGRES, PREFIX } from '../postgres-service.ts';
import { REDIS_CLI, REDIS_SERVER } from '../redis-image.ts';
import { RCLONE, useS3Repository } from '../s3-server.ts';

const VOLUME = 'shop_pgdata';
const PG_DUMP = `${PREFIX}/bin/pg_dump -U postgres`;
const PSQL = `${PREFIX}/bin/psql -U postgres`;
const PROGRAMS = { postgres: POSTGRES, 'redis-server': REDIS_SERVER, rclone: RCLONE };

describe('the load of a dump', needsPrograms(PROGRAMS), () => {
  const fixture = clusterForFile('it-dump-loads', { managers: 1, workers: 1 });
  const swarmctl = (...args) => fixture.cluster.swarmctl(args);
  const must = (...args) => fixture.cluster.mustSwarmctl(args);
  const sql = async (statement) => (await must('exec', 'shop_db', ...PSQL.split(' '), '-XAtc', statement)).trim();
  const restore = (...flags) => swarmctl('volume', 'restore', '--quiet', ...flags, VOLUME);

  async function deploy(policy, services = DB_SERVICE, stack = 'shop') {
    const file = `${fixture.cluster.client.directory}/compose.yaml`;
    writeFileSync(file, `services:${services}\nvolumes: { pgdata: { x-backup: ${JSON.stringify(policy)} } }`);
    await must('stack', 'deploy', '-c', file, stack);
  }

  beforeAll(() => useS3Repository(fixture.cluster));

  it('fails if hidden errors lose an object, unless the user accepts that', async () => {
    await deploy({ dump: `${PG_DUMP} --clean`, restore: `sed 's/^CREATE POLICY/x&/' | ${PSQL} 2>/dev/null` });
    await sql('create table notes as select md5(id::text) from generate_series(1, 500) id; create policy own on notes');
    await must('volume', 'backup', VOLUME);
    await sql("insert into notes values ('later')");
    const { code, stderr } = await restore();
    expect(stderr).toMatch(/left out the policy public.notes own, and may hide its errors.*--allow-incomplete/);
    expect([code, await sql('select count(*) from notes')]).toEqual([1, '501']);
    const accepted = await restore('--allow-incomplete');
    expect(accepted).toMatchObject({ code: 0, stderr: expect.stringContaining('left out the policy') });
    expect(await sql('select count(*) from notes')).toBe('500');
    await expect(must('volume', 'verify', VOLUME)).rejects.toThrow('left out the policy');
  });

  it('fails if Redis ignores the restored snapshot, until its advice is followed', async () => {
    const prefix = path.resolve(REDIS_SERVER, '../..');
    const services = `
  db:
    image: skep/web:1
    command: [${REDIS_SERVER}, --dir, /data, --appendonly, "yes", --save, ""]
    healthcheck: { test: [CMD, ${REDIS_CLI}, ping], interval: 1s }
    volumes: ["pgdata:/data", "${prefix}:${prefix}:ro", "/lib:/lib:ro", "/lib64:/lib64:ro"]
    deploy: { update_config: { monitor: 1s } }`;
    const redis = async (...args) => (await must('exec', 'cache_db', REDIS_CLI, ...args)).trim();
    const policy = { dump: 'tar c -C /data dump.rdb', restore: 'cd /data && tar x' };
    await deploy(policy, services, 'cache');
    await redis('eval', 'for i = 1, 100 do redis.call("set", "key" .. i, i) end', '0');
    await redis('save');
    await must('volume', 'backup', 'cache_pgdata');
    await redis('set', 'later', '1');
    await expect(must('volume', 'restore', 'cache_pgdata')).rejects.toThrow('Redis reads its append-only file');
    expect(await redis('dbsize')).toBe('101');
    await deploy(
      { ...policy, restore: `${policy.restore} && cp dump.rdb appendonlydir/*.base.rdb` },
      services,
      'cache',
    );
    await must('volume', 'restore', 'cache_pgdata');
    expect(await redis('dbsize')).toBe('100');
  });
});
