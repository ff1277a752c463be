import { mkdirSync, writeFileSync } from 'node:fs';
import { buildTestImage, eventually, LabCluster, needsPrograms, releasedProgram, runCommand } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { expectNoLostRequest } from '../losses.ts';
import { DB_SERVICE, POSTGRES, PREFIX, PROGRAM_MOUNTS } from '../postgres-service.ts';

const PSQL = `${PREFIX}/bin/psql -h db -U postgres -XAt -v ON_ERROR_STOP=1`;

const COMPOSE_FILE = `
services:${DB_SERVICE}
  migrate:
    build: .
    command: >
      sh -ec '${PSQL} -c "create table if not exists runs (release text)"
      -c "insert into runs values ($$RELEASE)" -f /migration.sql'
    restart: "no"
    volumes: [${PROGRAM_MOUNTS}]
    depends_on: { db: { condition: service_healthy } }
    deploy: { update_config: { monitor: 1s } }
  web:
    build: .
    ports: ["8080:80"]
    secrets: [motto]
    volumes: [${PROGRAM_MOUNTS}]
    healthcheck: { test: [CMD, healthy], interval: 1s, start_period: 1m }
    depends_on: { migrate: { condition: service_completed_successfully } }
    deploy:
      replicas: 2
      restart_policy: { delay: 200ms }
      update_config: { order: start-first, monitor: 1s }
      rollback_config: { order: start-first, monitor: 1s }
secrets:
  motto: { file: motto.txt }
volumes:
  pgdata:
`;

/** Every request reads the database. */
const PAGE = `#!/bin/sh -e
notes=$(${PSQL} -c 'select count(*) from notes')
printf 'Content-Type: text/plain\\r\\n\\r\\nrelease %s, %s, %s notes' "$RELEASE" "$(cat /run/secrets/motto)" "$notes"
`;

let cluster;
let load;
const directory = () => `${cluster.client.directory}/notes`;
const url = () => `http://${cluster.workers[0].host.address}:8080/cgi-bin/notes`;
const page = async () => (await cluster.client.probe().get(url(), { timeoutMs: 30_000 })).body;

/** Runs a stack command in the project's folder, without a file or a name. */
function stack(verb, ...args) {
  const flags = ['deploy', 'plan'].includes(verb) ? ['--no-resolve-image'] : [];
  return runCommand([releasedProgram('swarmctl'), 'stack', verb, ...flags, ...args], {
    cwd: directory(),
    env: { SKEP_HOST: `unix://${cluster.managers[0].socketPath}` },
    timeoutMs: 300_000,
  });
}

function writeRelease(release, { sql = '', command = 'exec web' } = {}) {
  const base = 'FROM skep/web:1\nCOPY notes /www/cgi-bin/\nCOPY migration.sql /';
  writeFileSync(`${directory()}/Dockerfile`, `${base}\nENV RELEASE=${release}\nCMD ${command}\n`);
  writeFileSync(`${directory()}/migration.sql`, sql);
}

async function history() {
  const revisions = JSON.parse((await stack('history', '--format', 'json')).stdout);
  return revisions.map(({ number, cause, state }) => `${number} ${cause} ${state}`);
}

const untilNewest = (expected) =>
  eventually(async () => expect((await history())[0]).toBe(expected), {
    what: expected,
    timeoutMs: 2 * SETTLE_TIMEOUT_MS,
    intervalMs: 1_000,
  });

/** The releases whose migration has run, in order. */
async function migrationRuns() {
  const address = `host=${cluster.workers[0].host.address} user=postgres`;
  const { stdout } = await cluster.client.exec([`${PREFIX}/bin/psql`, address, '-XAtc', 'select * from runs']);
  return stdout.trim().split('\n').join(' ');
}

// Each step changes the stack for the next.
describe('an application with a database and a migration', needsPrograms({ postgres: POSTGRES }), () => {
  beforeAll(async () => {
    const images = [await buildTestImage()];
    cluster = await LabCluster.create({ name: 'it-releasing', managerCount: 1, workerCount: 2, images });
    mkdirSync(directory());
    writeFileSync(`${directory()}/compose.yaml`, COMPOSE_FILE);
    writeFileSync(`${directory()}/notes`, PAGE, { mode: 0o755 });
    writeFileSync(`${directory()}/motto.txt`, 'old motto');
    writeRelease(1, { sql: 'create table notes (id int)' });
    expect(await stack('deploy', '--build')).toMatchObject({ code: 0 });
    expect(await page()).toBe('release 1, old motto, 0 notes');
    load = await cluster.client.probe().startLoad(url(), { concurrency: 1, intervalMs: 100, timeoutMs: 30_000 });
  });

  afterAll(() => cluster?.destroy());

  it('takes a good release, as its plan says', async () => {
    writeRelease(2, { sql: 'insert into notes values (1)' });
    const plan = await stack('plan', '--build');
    expect(plan).toMatchObject({ code: 1, stdout: expect.stringContaining('notes_web: updated, restarts 2 tasks') });
    expect(await stack('deploy', '--build')).toMatchObject({ code: 0 });
    expect(await page()).toBe('release 2, old motto, 1 notes');
    expect((await stack('services')).stdout).toMatch(/notes_migrate.*complete/i);
  });

  it('keeps serving after a failed migration, says why, and goes back with one command', async () => {
    writeRelease(3, { sql: 'alter table missing add done bool' });
    const { code, stderr } = await stack('deploy', '--build');
    expect(code).toBe(3);
    expect(stderr).toMatch(/notes_migrate[^]*relation "missing" does not exist[^]*swarmctl stack rollback notes/);
    expect(stderr).not.toContain('keeps trying');
    expect(await stack('rollback')).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('volumes is not rolled'),
    });
    expect([await page(), await migrationRuns()]).toEqual(['release 2, old motto, 1 notes', '1 2 3']);
  });

  it('goes back by itself from a release that crashes, though the client has gone', async () => {
    writeRelease(4, { command: 'exit 1' });
    expect(await stack('deploy', '--build', '--rollback-on-failure', '--detach')).toMatchObject({ code: 0 });
    await untilNewest('6 rollback succeeded');
    expect([await page(), await migrationRuns()]).toEqual(['release 2, old motto, 1 notes', '1 2 3 4']);
  });

  it('gets its image and secret back in a rollback, which a deploy without --build does not undo', async () => {
    writeRelease(5, { sql: 'insert into notes values (2)' });
    writeFileSync(`${directory()}/motto.txt`, 'new motto');
    expect(await stack('deploy', '--build')).toMatchObject({ code: 0 });
    expect(await page()).toBe('release 5, new motto, 2 notes');
    expect(await stack('rollback')).toMatchObject({ code: 0 });
    expect(await page()).toBe('release 2, old motto, 2 notes');
    writeFileSync(`${directory()}/motto.txt`, 'old motto');
    expect(await stack('deploy')).toMatchObject({ code: 0, stderr: expect.stringContaining('rolled back') });
    expect([await page(), await migrationRuns()]).toEqual(['release 2, old motto, 2 notes', '1 2 3 4 5']);
  });

  it('has all of that in its history and its logs, and has lost no request', async () => {
    await untilNewest('8 rollback succeeded');
    const earlier = (await history()).filter((row) => row.includes('deploy')).join(', ');
    expect(earlier).toBe(
      '7 deploy succeeded, 5 deploy failed, 3 deploy failed, 2 deploy succeeded, 1 deploy succeeded',
    );
    expect((await stack('history')).stdout).toMatch(/^7 .* web: .*secrets[^]*^2 .* migrate, web: image build-\w+$/m);
    expect((await stack('history', '--revision', '7')).stdout).toMatch(/^(?![^]*new motto)[^]*motto\.txt/);
    expect((await stack('logs')).stdout).toMatch(/notes_db.*Success[^]*notes_migrate.*INSERT 0 1/);
    expectNoLostRequest(await load.stop({ atLeast: 100 }));
  });
});
