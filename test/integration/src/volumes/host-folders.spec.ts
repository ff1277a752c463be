// A project that is deployed on its only node, so that its folders are host paths.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { eventually, needsPrograms, useLocalRepository } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { buildPostgresImage, postgresProgram } from '@skep/testing/databases';
import { expectIntact } from '../losses.ts';

const PROGRAMS = { 'postgres 15': await postgresProgram(15) };

/** The database's folder lies inside the web server's, which exits on a file named "poison". */
const composeFile = (root) => `
services:
  db:
    image: postgres:15
    environment: { POSTGRES_PASSWORD: secret }
    volumes:
      - { type: bind, source: ${root}/site/db, target: /var/lib/postgresql/data, x-backup: { database: postgres } }
    healthcheck: { test: [CMD, pg_isready, -h, 127.0.0.1], interval: 1s, start_period: 2m }
    deploy: { update_config: { monitor: 1s } }
  web:
    image: postgres:15
    environment: { PGHOST: db, PGUSER: postgres, PGPASSWORD: secret, VERSION: "\${VERSION}" }
    command: [sh, -ec, "[ ! -e /site/poison ]; exec sleep 9999"]
    init: true
    volumes: ["${root}/site:/site"]
    depends_on: { db: { condition: service_healthy } }
    deploy: { update_config: { monitor: 1s } }
`;

describe('the restore of host folders', needsPrograms(PROGRAMS), () => {
  const fixture = clusterForFile('it-host-folders', { managers: 1, workers: 1 });
  const root = mkdtempSync(`${tmpdir()}/skep-folders-`);
  afterAll(() => rmSync(root, { recursive: true }));
  const must = (...args) => fixture.cluster.mustSwarmctl(args);
  const inWeb = async (script) => (await must('exec', 'shop_web', 'sh', '-ec', script)).trim();
  const contents = () => inWeb('psql -Atc "table notes"; grep -H "" /site/*.txt');
  const deploy = (VERSION, ...flags) =>
    fixture.cluster.mustSwarmctl(['stack', 'deploy', ...flags, '-c', `${root}/compose.yaml`, 'shop'], undefined, {
      VERSION,
    });
  const restore = (...flags) => fixture.cluster.swarmctl(['stack', 'restore', '--yes', ...flags, 'shop']);

  beforeAll(async () => {
    mkdirSync(`${root}/site/db`, { recursive: true });
    await fixture.cluster.lab.importImage(await buildPostgresImage(15));
    await useLocalRepository(fixture.cluster, `${root}/repository`);
    // An inner folder has a pin of its own only if it came first.
    for (const text of [composeFile(root).split('  web:')[0], composeFile(root)]) {
      writeFileSync(`${root}/compose.yaml`, text);
      await deploy('1');
    }
    await inWeb(`psql -c "create table notes as select 'a' as title"; echo first > /site/a.txt`);
  });

  it('takes back a release with the rows and files, and undoes that', async () => {
    await deploy('2', '--backup');
    await inWeb(`psql -c "update notes set title = 'b'"; rm /site/a.txt; echo second > /site/b.txt`);

    await must('stack', 'rollback', '--with-data', '--yes', 'shop');
    expectIntact('the restored data', await contents(), 'a\n/site/a.txt:first');
    expect(readFileSync(`${root}/site/a.txt`, 'utf8')).toBe('first\n');
    await must('stack', 'restore', '--undo', '--yes', 'shop');
    expectIntact('the replaced data', await contents(), 'b\n/site/b.txt:second');
  });

  it('puts the former files back if the restored ones break the stack', async () => {
    await inWeb('touch /site/poison');
    await must('stack', 'backup', 'shop');
    await inWeb(`rm /site/poison; psql -c "update notes set title = 'c'"`);
    expect(await restore('--timeout', '20s')).toMatchObject({ code: 1, stderr: expect.stringContaining('are back') });
    expectIntact('the former data', await contents(), 'c\n/site/b.txt:second');
  });

  it("stops nothing while another's container writes there, and fills a folder that was deleted", async () => {
    await must('stack', 'backup', 'shop');
    const { engine } = fixture.cluster.node('w1').host;
    const [{ id }] = await fixture.running('shop_web', 1);
    const body = { Image: 'postgres:15', Entrypoint: ['sleep', '9999'], HostConfig: { Binds: [`${root}/site:/site`] } };
    await engine.json('POST', '/containers/create?name=other', body);
    await engine.json('POST', '/containers/other/start');
    expect(await restore()).toMatchObject({ code: 1, stderr: expect.stringContaining('the container other') });
    expect(await fixture.running('shop_web', 1)).toMatchObject([{ id }]);

    await engine.json('DELETE', '/containers/other?force=1');
    rmSync(`${root}/site`, { recursive: true });
    await expect(must('stack', 'backup', 'shop')).rejects.toThrow(/The folder \S+ is gone from node w1/);
    expect(await restore()).toMatchObject({ code: 0 });
    expectIntact('the deleted data', await contents(), 'c\n/site/b.txt:second');
  });

  it('keeps the backups of a database whose folder was deleted, and that has started empty', async () => {
    const backups = async () => (await must('stack', 'backups', 'shop')).match(/^\w{8}(?= )/gm);
    const before = await backups();
    rmSync(`${root}/site/db`, { recursive: true });
    mkdirSync(`${root}/site/db`);
    await must('service', 'update', '--force', 'shop_db');
    writeFileSync(`${root}/compose.yaml`, `${composeFile(root)}x-backup: { keep: { last: 1 } }`);
    await deploy('2');
    await must('stack', 'backup', 'shop');
    await must('stack', 'backup', 'shop');
    // Of the two new backups, the first expires.
    await eventually(async () => expect(await backups()).toHaveLength(before.length + 1), {
      timeoutMs: SETTLE_TIMEOUT_MS,
      what: 'the expiry',
    });
    expect(await backups()).toEqual(expect.arrayContaining(before));
  });
});
