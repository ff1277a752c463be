// The built-in recipe, with real servers behind an entrypoint like the official one, and without a health check.
import { writeFileSync } from 'node:fs';
import { eventually, needsPrograms } from '@skep/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { expectIntact } from '../losses.ts';
import { RCLONE, useS3Repository } from '../s3-server.ts';
import { buildPostgresImage, postgresProgram } from '@skep/testing/databases';

const VOLUME = 'shop_pgdata';
const PROGRAMS = { 'postgres 15': await postgresProgram(15), 'postgres 18': await postgresProgram(18), rclone: RCLONE };

const INIT_SCRIPT = String.raw`
create extension citext;
create table notes (body citext primary key);
insert into notes values ('seeded'), ('deleted later');
create role removed;
create database removed owner removed;
\connect postgres
create table removed ();
grant select on removed to removed;
\connect template1
create table inherited ();`;

/** The rows look like the lines that the restore edits. A role other than the first superuser grants a role. */
const CHANGES = String.raw`
delete from notes where body = 'deleted later';
insert into notes values ('CREATE ROLE shop;'), ('GRANT a TO b GRANTED BY c;'), ('\connect x'), ('ERROR:  none');
select lo_from_bytea(4242, 'large');
create role admin superuser;
create role readers;
create role "o'neil" login password 'own';
set role admin;
grant readers to "o'neil";
reset role;
create database "old-shop 2" encoding 'LATIN1' locale 'C' template template0;
\connect "old-shop 2"
create table towns as select U&'K\00F6ln' as name;
create view lengths as select octet_length(name) from towns;
grant select on lengths to readers;
alter database "old-shop 2" set default_transaction_read_only = on;
\connect postgres
drop table removed;
drop database removed;
drop role removed;
alter database postgres set work_mem = '7MB';`;

const CONTENTS = String.raw`
select body from notes order by body;
select lo_get(4242);
select datname, pg_encoding_to_char(encoding) from pg_database order by 1;
select rolname, rolsuper from pg_roles where rolname !~ '^pg_' order by 1;
select setconfig from pg_db_role_setting order by 1;
\connect postgres
select tablename from pg_tables where schemaname = 'public';
\connect template1
select tablename from pg_tables where schemaname = 'public';`;

describe('the recipe for PostgreSQL', needsPrograms(PROGRAMS), () => {
  const fixture = clusterForFile('it-postgres', { managers: 1, workers: 2 });
  const must = (...args) => fixture.cluster.mustSwarmctl(args);
  const nodeOfDatabase = async () => fixture.workerOf((await fixture.running('shop_db', 1))[0]);
  let contents = '';

  /** Logs in with a password, which the loopback address asks for too. */
  async function sql(input, { password = 'second', user = 'shop', database = 'shop' } = {}) {
    const psql = 'PGPASSWORD=$1 psql -XAtqw -v ON_ERROR_STOP=1 -h 127.0.0.1 -U "$2" "$3" <<<"$0"';
    return (await must('exec', 'shop_db', 'bash', '-c', psql, input, password, user, database)).trim();
  }

  /** The temporary server has no address. */
  const untilLogin = (password) =>
    eventually(async () => (await sql('select 1', { password })) === '1', {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'a login',
    });

  async function deploy(major, password, more = '') {
    const { directory } = fixture.cluster.client;
    writeFileSync(`${directory}/init.sql`, INIT_SCRIPT);
    writeFileSync(`${directory}/db_password`, `${password}\n`);
    writeFileSync(
      `${directory}/compose.yaml`,
      `
services:
  db:
    image: postgres:${major}
    environment:
      POSTGRES_USER: shop
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
      POSTGRES_INITDB_ARGS: --auth=scram-sha-256
    secrets: [db_password]
    configs: [{ source: init, target: /docker-entrypoint-initdb.d/init.sql }]
    volumes: [pgdata:/var/lib/postgresql${major < 18 ? '/data' : ''}]
    ${more}
    deploy: { update_config: { monitor: 1s } }
volumes:
  pgdata:
    x-backup: { database: postgres }
secrets: { db_password: { file: ./db_password } }
configs: { init: { file: ./init.sql } }`,
    );
    await must('stack', 'deploy', '-c', `${directory}/compose.yaml`, 'shop');
  }

  async function expectRestored() {
    await untilLogin('second');
    expectIntact('the databases', await sql(CONTENTS), contents);
    const reader = { user: "o'neil", password: 'own', database: 'old-shop 2' };
    expectIntact("another role's view", await sql('table lengths', reader), '4');
  }

  beforeAll(async () => {
    const addImage = async (major) => fixture.cluster.lab.importImage(await buildPostgresImage(major));
    await Promise.all([useS3Repository(fixture.cluster), addImage(15), addImage(18)]);
  });

  it('backs up every database and role, and verifies that', async () => {
    await deploy(15, 'first');
    await untilLogin('first');
    await sql(CHANGES, { password: 'first' });
    contents = await sql(CONTENTS, { password: 'first' });
    await must('volume', 'backup', VOLUME);
    await must('volume', 'verify', VOLUME);
  });

  it('restores on another node, over what the init script creates, and keeps the present password', async () => {
    await sql("insert into notes values ('later'); alter role shop password 'second'", { password: 'first' });
    await deploy(15, 'second');
    const other = (await nodeOfDatabase()).name === 'w1' ? 'w2' : 'w1';
    await must('volume', 'restore', '--node', other, VOLUME);
    expect((await nodeOfDatabase()).name).toBe(other);
    await expectRestored();
    await expect(sql('select 1', { password: 'first' })).rejects.toThrow('password authentication failed');
  });

  it('upgrades to a newer major version by a backup and a restore', async () => {
    await must('volume', 'backup', VOLUME);
    await must('service', 'scale', 'shop_db=0');
    await deploy(18, 'second');
    await must('volume', 'restore', VOLUME);
    await must('service', 'scale', 'shop_db=1');
    await expectRestored();
    expect(await sql('show server_version')).toMatch(/^18\./);
  });

  it('goes back to the data of the former version', async () => {
    await must('service', 'scale', 'shop_db=0');
    await must('volume', 'restore', '--undo', VOLUME);
    await deploy(15, 'second');
    await must('service', 'scale', 'shop_db=1');
    await expectRestored();
  });

  it('keeps a password and settings that only the server has, with a health check that reads a table', async () => {
    await sql(`create table later (); alter system set max_connections = 77;
      copy (values ('host all "o''neil" all reject'), ('host all all all md5'), ('local all all trust'))
        to '/var/lib/postgresql/data/pg_hba.conf';
      alter role shop password 'third'; select pg_reload_conf()`);
    await deploy(15, 'second', "healthcheck: { test: psql -U shop -c 'table later', interval: 1s, retries: 2 }");
    await must('volume', 'backup', VOLUME);
    await must('volume', 'restore', VOLUME);
    expect(await sql('show max_connections', { password: 'third' })).toBe('77');
    await expect(sql('select 1')).rejects.toThrow('password authentication failed');
    await expect(sql('select 1', { user: "o'neil", password: 'own' })).rejects.toThrow('rejects connection');
  });
});
