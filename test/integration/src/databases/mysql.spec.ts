// The built-in recipes, with real servers behind an entrypoint like the official ones, and without a health check.
import { writeFileSync } from 'node:fs';
import { eventually, needsPrograms, skipUnless } from '@skep/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { expectIntact } from '../losses.ts';
import { RCLONE, useS3Repository } from '../s3-server.ts';
import { buildMariadbImage, buildMysqlImage, mariadbRoot, mysqlPrograms } from './mysql-images.ts';

const MARIADB_ROOT = await mariadbRoot();
const MYSQL = await mysqlPrograms();

const DATABASES = [
  {
    database: 'mariadb',
    needs: skipUnless(MARIADB_ROOT !== undefined, "Needs Debian's packages of MariaDB."),
    buildImage: () => buildMariadbImage(MARIADB_ROOT),
    password: String.raw`it's "a" \new $one`,
    defaultRole: 'set default role readers for clerk',
  },
  {
    database: 'mysql',
    needs: needsPrograms(MYSQL),
    buildImage: () => buildMysqlImage(MYSQL.mysqld, MYSQL.mysql),
    // This image puts a password into SQL as it is.
    password: 'a "new" $one',
    defaultRole: 'set default role readers to clerk',
  },
];

const INIT_SCRIPT = `
create table notes (id int primary key, body blob);
insert into notes values (1, 'seeded'), (2, 'deleted later');
create database removed;
create user removed;`;

/** The views' definer has grants on single tables only, and one of those tables is gone. */
const CHANGES = `
drop database removed;
drop user removed;
update notes set body = 0x00ff0d0a5c27 where id = 1;
delete from notes where id = 2;
create table gone (id int);
create user author account lock;
grant select on gone to author;
grant select, trigger on notes to author;
drop table gone;
create definer = author view bodies as select hex(body) body from notes;
grant select on bodies to author;
create definer = author trigger stamp before insert on notes for each row set @stamped = 1;
create procedure tidy() delete from notes;
create event nightly on schedule every 1 day starts '2037-01-01' do call tidy();
create database "old-shop \`2";
create definer = author view "old-shop \`2".report as select body from shop.bodies;
create role readers;
grant select on "old-shop \`2".* to readers;
create user clerk identified by 'own';
grant readers to clerk;`;

const CONTENTS = `
select id, hex(body) from notes;
show databases;
select user, host from mysql.user order by 1, 2;
show grants for clerk;
select trigger_name, definer from information_schema.triggers where trigger_schema = 'shop';
select routine_name from information_schema.routines where routine_schema = 'shop';
select event_name, status from information_schema.events;`;

describe('the recipe', needsPrograms({ rclone: RCLONE }), () => {
  const fixture = clusterForFile('it-mysql', { managers: 1, workers: 2 });
  const must = (...args) => fixture.cluster.mustSwarmctl(args);

  beforeAll(() => useS3Repository(fixture.cluster));

  for (const { database, needs, buildImage, password, defaultRole } of DATABASES) {
    describe(`for ${database}`, needs, () => {
      const [service, volume] = [`${database}_db`, `${database}_data`];
      const nodeOfDatabase = async () => (await fixture.workerOf((await fixture.running(service, 1))[0])).name;
      let image = '';
      let contents = '';

      /** Over TCP, which the temporary server does not offer. */
      async function sql(user, secret, statements) {
        const client = `MYSQL_PWD=$1 ${database} --host=127.0.0.1 --user="$2" --skip-column-names <<<"$0"`;
        const input = `set sql_mode = 'ANSI_QUOTES';\n${statements}`;
        return (await must('exec', service, 'bash', '-c', client, input, secret, user)).trim();
      }

      const untilLogin = (secret) =>
        eventually(async () => (await sql('root', secret, 'select 1')) === '1', {
          timeoutMs: SETTLE_TIMEOUT_MS,
          what: 'a login',
        });

      async function deploy(secret) {
        const { directory } = fixture.cluster.client;
        const prefix = database.toUpperCase();
        writeFileSync(`${directory}/init.sql`, INIT_SCRIPT);
        writeFileSync(`${directory}/root_password`, `${secret}\n`);
        writeFileSync(`${directory}/password`, `${secret} too\n`);
        writeFileSync(
          `${directory}/compose.yaml`,
          `
services:
  db:
    image: ${image}
    environment:
      ${prefix}_ROOT_PASSWORD_FILE: /run/secrets/root_password
      ${prefix}_DATABASE: shop
      ${prefix}_USER: shop
      ${prefix}_PASSWORD_FILE: /run/secrets/password
    secrets: [root_password, password]
    configs: [{ source: init, target: /docker-entrypoint-initdb.d/init.sql }]
    volumes: [data:/var/lib/mysql]
    deploy: { update_config: { monitor: 1s } }
volumes:
  data:
    x-backup: { database: ${database} }
secrets: { root_password: { file: ./root_password }, password: { file: ./password } }
configs: { init: { file: ./init.sql } }`,
        );
        await must('stack', 'deploy', '-c', `${directory}/compose.yaml`, database);
      }

      beforeAll(async () => {
        const built = await buildImage();
        await fixture.cluster.lab.importImage(built);
        image = built.reference;
      });

      it('backs up every database and account, and verifies that', async () => {
        await deploy('first');
        await untilLogin('first');
        await sql('root', 'first', `use shop;${CHANGES}${defaultRole}`);
        contents = await sql('root', 'first', `use shop;${CONTENTS}`);
        await must('volume', 'backup', volume);
        await must('volume', 'verify', volume);
      });

      it('refuses a backup while the variable has another password than the server', async () => {
        const literal = password.replaceAll(/['\\]/g, String.raw`\$&`);
        await sql(
          'root',
          'first',
          `insert into shop.notes values (3, 'later');
          alter user root@localhost identified by '${literal}', root identified by '${literal}',
            shop identified by '${literal} too'`,
        );
        await expect(must('volume', 'backup', volume)).rejects.toThrow(/Access denied.*_ROOT_PASSWORD_FILE/s);
      });

      it('restores on another node, over what the init script creates, and keeps the present passwords', async () => {
        await deploy(password);
        const other = (await nodeOfDatabase()) === 'w1' ? 'w2' : 'w1';
        await must('volume', 'restore', '--node', other, volume);
        expect(await nodeOfDatabase()).toBe(other);
        await untilLogin(password);
        expectIntact('the databases', await sql('root', password, `use shop;${CONTENTS}`), contents);
        expectIntact("a role's view", await sql('clerk', 'own', 'select * from "old-shop `2".report'), '00FF0D0A5C27');
        expect(await sql('shop', `${password} too`, 'select count(*) from shop.notes')).toBe('1');
        await expect(sql('root', 'first', 'select 1')).rejects.toThrow('Access denied');
        if (database !== 'mariadb') return;
        const healthCheck = ['mariadb', '--defaults-extra-file=/var/lib/mysql/.my-healthcheck.cnf', '-e', 'do 0'];
        await must('exec', service, ...healthCheck);
        await sql('root', password, "alter user shop identified by 'newer than its variable'");
        await must('volume', 'backup', volume);
        await must('volume', 'restore', volume);
        await untilLogin(password);
        expect(await sql('shop', 'newer than its variable', 'select 1')).toBe('1');
      });
    });
  }
});
