// Restore commands that exit with 0, whatever they have loaded.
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
const PG_RESTORE = `${PREFIX}/bin/pg_restore -U postgres -d postgres`;
/** The managers cannot tell what this runs. */
const opaque = (script) => `eval "$$(echo ${Buffer.from(script).toString('base64')} | base64 -d)"`;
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

  /** The live data then has one row more than the backup. */
  async function backUp(policy) {
    await deploy(policy);
    await sql(`drop table if exists notes, sessions; create table sessions as select 1 as id;
      create table notes as select md5(id::text) from generate_series(1, 500) id; create policy own on notes`);
    await must('volume', 'backup', VOLUME);
    await sql("insert into notes values ('later')");
  }

  async function expectRefusal(problem) {
    const { code, stderr } = await restore();
    expect(stderr).toMatch(problem);
    expect([code, await sql('select count(*) from notes')]).toEqual([1, '501']);
  }

  beforeAll(() => useS3Repository(fixture.cluster));

  it('fails if hidden errors lose an object, unless the user accepts that', async () => {
    await backUp({ dump: `${PG_DUMP} --clean`, restore: `sed 's/^CREATE POLICY/x&/' | ${PSQL} 2>/dev/null` });
    await expectRefusal(/left out the policy public.notes own, and may hide its errors.*--allow-incomplete/);
    const accepted = await restore('--allow-incomplete');
    expect(accepted).toMatchObject({ code: 0, stderr: expect.stringContaining('left out the policy') });
    expect(await sql('select count(*) from notes')).toBe('500');
  });

  it('only warns if hidden errors lose nothing but the privileges of a role', async () => {
    await deploy({ dump: `${PG_DUMP} -Fc`, restore: `${PG_RESTORE} --clean 2>/dev/null || true` });
    await sql('create role reader; grant select on notes to reader');
    await must('volume', 'backup', VOLUME);
    const { code, stderr } = await restore();
    expect(stderr).toContain('these roles: reader.');
    expect(stderr).not.toMatch(/part of the dump|compared/);
    expect(stderr).toContain('values may be wrong');
    expect(code).toBe(0);
  });

  it('fails if an unknown program loads nothing, whatever the format', async () => {
    await backUp({ dump: `${PG_DUMP} | base64`, restore: opaque(`${PSQL} >/dev/null 2>&1; cat >/dev/null`) });
    await expectRefusal(/loaded nothing, so the result lacks \d+ of \d+ bytes/);
    await expect(must('volume', 'verify', VOLUME)).rejects.toThrow('loaded nothing');
  });

  it('fails if an unknown program loses a part of the rows', async () => {
    await backUp({ dump: PG_DUMP, restore: opaque(`sed '/^COPY public.notes/{n;d}' | ${PSQL}`) });
    await expectRefusal('left out 1 of 500 rows in public.notes, and loads through a program that may hide errors');
  });

  it('fails if the load stops before the first row', async () => {
    await backUp({ dump: PG_DUMP, restore: `sed '/^COPY/,$$d' | ${PSQL}` });
    await expectRefusal('loaded no row, and left out 500 of 500 rows in public.notes');
  });

  it('names the rows that a command leaves out without an error', async () => {
    await backUp({ dump: `${PG_DUMP} --clean`, restore: `${PSQL} && ${PSQL} -c 'truncate sessions'` });
    const { code, stderr } = await restore();
    expect(stderr).toContain('lacks a part of the dump: 1 of 1 rows in public.sessions.');
    expect([code, await sql('select count(*) from notes')]).toEqual([0, '500']);
  });

  it('says so if the dump command needs the network', async () => {
    await deploy({ dump: `${PG_DUMP} -h db`, restore: PSQL });
    const { code, stderr } = await restore();
    expect(stderr).toMatch(/has not compared the restored content with the dump.*exited with code 1/);
    expect(code).toBe(0);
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
