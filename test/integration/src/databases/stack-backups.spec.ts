// An application with PostgreSQL on one node and uploads on another, which is saved and restored as a whole.
import { writeFileSync } from 'node:fs';
import { eventually, needsPrograms } from '@skep/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { expectIntact } from '../losses.ts';
import { RCLONE, useS3Repository } from '../s3-server.ts';
import { buildPostgresImage, postgresProgram } from '@skep/testing/databases';

const PROGRAMS = { 'postgres 15': await postgresProgram(15), rclone: RCLONE };

/** Each migration fails if it runs twice, and each web server exits unless it finds its own version's table. */
const RELEASES = {
  1: { MIGRATION: 'create table notes (file text, title text)', COLUMNS: '2' },
  2: { MIGRATION: 'alter table notes drop column title', COLUMNS: '1' },
};

const COMPOSE_FILE = `
x-client: &client
  image: postgres:15
  environment: { PGHOST: db, PGUSER: postgres, PGPASSWORD: secret }
  init: true
services:
  db:
    image: postgres:15
    environment: { POSTGRES_PASSWORD: secret }
    volumes: [pgdata:/var/lib/postgresql/data]
    healthcheck: { test: [CMD, pg_isready, -h, 127.0.0.1], interval: 1s, start_period: 2m }
    deploy: { placement: { constraints: [node.labels.db == yes] }, update_config: { monitor: 1s } }
  migrate:
    <<: *client
    command: [psql, -c, "\${MIGRATION}"]
    depends_on: { db: { condition: service_healthy } }
  web:
    <<: *client
    command:
      - sh
      - -ec
      - |
        found=$$(psql -Atc "select count(*) from information_schema.columns where table_name = 'notes'")
        [ "$$found" = \${COLUMNS} ]
        exec httpd -f -p 80 -h /uploads
    volumes: [uploads:/uploads]
    depends_on: { db: { condition: service_healthy }, migrate: { condition: service_completed_successfully } }
    deploy: { placement: { constraints: [node.hostname == w2] }, update_config: { monitor: 1s } }
volumes:
  pgdata:
    x-backup: { database: postgres }
  uploads:
`;

describe('the backups of a whole stack', needsPrograms(PROGRAMS), () => {
  const fixture = clusterForFile('it-stack-backups', { managers: 1, workers: 2 });
  const must = (...args) => fixture.cluster.mustSwarmctl(args);
  const inWeb = async (script, stack = 'shop') => (await must('exec', `${stack}_web`, 'sh', '-ec', script)).trim();
  /** Every row, with the upload that it names. */
  const contents = (stack) =>
    inWeb(
      'psql -Atc "table notes" | while IFS="|" read -r file rest; do echo "$rest=$(cat /uploads/$file)"; done',
      stack,
    );
  const addNote = (name) =>
    inWeb(`echo upload-${name} > /uploads/${name}; psql -c "insert into notes values ('${name}', 'title-${name}')"`);
  const SAVED = 'title-a=upload-a\ntitle-b=upload-b';

  function deploy(release, stack, ...flags) {
    const file = `${fixture.cluster.client.directory}/compose.yaml`;
    writeFileSync(file, COMPOSE_FILE);
    return fixture.cluster.mustSwarmctl(['stack', 'deploy', ...flags, '-c', file, stack], undefined, RELEASES[release]);
  }

  async function expectNoFailedTask(stack) {
    const tasks = await Promise.all(['web', 'migrate'].map((name) => fixture.tasks(`${stack}_${name}`)));
    expect(tasks.flat().filter(({ status }) => status.state === 'failed')).toEqual([]);
  }

  beforeAll(async () => {
    const { cluster } = fixture;
    await Promise.all([
      useS3Repository(cluster),
      buildPostgresImage(15).then((image) => cluster.lab.importImage(image)),
    ]);
    await must('node', 'update', '--label-add', 'db=yes', 'w1');
    await deploy(1, 'shop');
    await addNote('a');
    await addNote('b');
  });

  it('takes back a release whose migration has dropped a column, with every row and file', async () => {
    await deploy(2, 'shop', '--backup');
    await inWeb('echo overwritten > /uploads/a');
    expect(await contents()).toBe('=overwritten\n=upload-b');

    await must('stack', 'rollback', '--with-data', '--yes', 'shop');
    expectIntact('the rows and files', await contents(), SAVED);
    await expectNoFailedTask('shop');
    expect(await must('stack', 'history', 'shop')).toMatch(/rollback to 1 with the data of backup \w{8}/);
  });

  it('undoes that, with the revision that ran on the replaced data', { tags: 'release' }, async () => {
    await must('stack', 'restore', '--undo', '--yes', 'shop');
    expectIntact('the replaced data', await contents(), '=overwritten\n=upload-b');
    await must('stack', 'restore', '--undo', '--yes', 'shop');
    expectIntact('the restored data', await contents(), SAVED);
    await expectNoFailedTask('shop');
  });

  it('verifies each part', async () => {
    await must('stack', 'verify', 'shop');
    expect(await must('stack', 'backups', 'shop')).toMatch(/release 2 +pgdata, uploads .* yes\n/);
  });

  it('fills another stack, and removes that with its volumes', { tags: 'release' }, async () => {
    await deploy(1, 'staging');
    await must('stack', 'restore', '--from', 'shop', '--yes', 'staging');
    expectIntact("the other stack's data", await contents('staging'), SAVED);
    await must('stack', 'rm', '--volumes', '--yes', 'staging');
    expect(await must('volume', 'ls')).not.toContain('staging');
  });

  it("restores the stack after the loss of the database's node", async () => {
    await addNote('c');
    await must('stack', 'backup', 'shop');
    await addNote('d');
    const lost = fixture.cluster.workers.find(({ name }) => name === 'w1');
    await lost.kill();
    await fixture.cluster.lab.crash(lost.host);
    await must('node', 'update', '--label-add', 'db=yes', 'w2');
    await eventually(async () => expect(await must('why', 'shop_db')).toContain('which is down'), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'the loss of the node',
    });

    await must('stack', 'restore', '--yes', 'shop');
    expectIntact('the rows and files', await contents(), `${SAVED}\ntitle-c=upload-c`);
    expect(await inWeb('ls /uploads')).toBe('a\nb\nc');
  });
});
