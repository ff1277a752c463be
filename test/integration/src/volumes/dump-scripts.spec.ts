// A dump command that is a script file, and what is left of it after a cancellation.
import { writeFileSync } from 'node:fs';
import { eventually, needsPrograms } from '@skep/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, containerOf, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { DB_SERVICE, POSTGRES, PREFIX } from '../postgres-service.ts';
import { RCLONE, useS3Repository } from '../s3-server.ts';

const VOLUME = 'shop_pgdata';
const PG_DUMP = `${PREFIX}/bin/pg_dump -U postgres`;
const PSQL = [`${PREFIX}/bin/psql`, '-U', 'postgres', '-XAtc'];
const COMPOSE_FILE = `
services:${DB_SERVICE}
volumes:
  pgdata:
    x-backup: { dump: sh /dump.sh, restore: cat }
`;

describe('a dump script beside PostgreSQL', needsPrograms({ postgres: POSTGRES, rclone: RCLONE }), () => {
  const fixture = clusterForFile('it-dump-scripts', { managers: 1, workers: 1 });
  const must = (...args) => fixture.cluster.mustSwarmctl(args);
  const until = (what, check) => eventually(check, { timeoutMs: SETTLE_TIMEOUT_MS, what });
  let container;

  async function docker(...args) {
    const { host } = fixture.cluster.node('w1');
    const result = await host.exec(['docker', '-H', `unix://${host.dockerSocket}`, ...args]);
    expect(result).toMatchObject({ code: 0 });
    return result.stdout + result.stderr;
  }
  const inside = (script, ...args) => docker('exec', container, 'sh', '-c', script, ...args);
  const sql = (statement) => docker('exec', container, ...PSQL, statement);
  const setScript = (script) => inside('rm -f /started; printf %s "$0" > /dump.sh', script);

  beforeAll(async () => {
    const { client } = fixture.cluster;
    await useS3Repository(fixture.cluster);
    writeFileSync(`${client.directory}/compose.yaml`, COMPOSE_FILE);
    await must('stack', 'deploy', '-c', `${client.directory}/compose.yaml`, 'shop');
    container = containerOf((await fixture.running('shop_db', 1))[0]);
    expect(await inside('cat /proc/1/comm')).toBe('postgres\n');
  });

  it("fails if the error output is hidden, and PostgreSQL's own format is cut off", async () => {
    await sql('create table rows as select generate_series(1, 100000) as id');
    await setScript(`${PG_DUMP} -Fc -Z0`);
    await must('volume', 'backup', VOLUME);
    await setScript(`exec 2>/dev/null; ${PG_DUMP} -Fc -Z0 | head -c 300000 || true`);
    await expect(must('volume', 'backup', VOLUME)).rejects.toThrow('a dump that lacks its end');
  });

  it('is not taken for a running dump by its own script', async () => {
    await setScript(`! ps -o args | grep -q 'pg_dum[p]' && ${PG_DUMP}`);
    await must('volume', 'backup', VOLUME);
  });

  it("does not repeat the command that a shell quotes after a kill, or that command's password", async () => {
    const notice = '/dump.sh: line 3:  8090 Killed        PGPASSWORD=hunter2 dump <<EOF\nhunter2\nEOF';
    await setScript(`echo '${notice}' >&2; exit 137`);
    await expect(must('volume', 'backup', VOLUME)).rejects.toThrow(/code 137: \/dump.sh: line 3: +8090 Killed\. Try/);
  });

  it.each([
    ['that retries', 'until tail -f /dev/null; do sleep 1; done', /^\S+ +(sh \/dump|tail)/m],
    ['that never sleeps', 'while :; do tail -f /dev/null; done', /^[^TZ]\S* +(sh \/dump|tail)/m],
  ])('is cancelled in a loop %s, and the server stays up', async (_, loop, left) => {
    await setScript(`touch /started; ${loop}`);
    await must('volume', 'backup', '--detach', VOLUME);
    await until('the script', () => inside('test -e /started'));
    await must('volume', 'cancel', VOLUME);
    await until('the end of the script', async () => expect(await inside('ps -o stat,args')).not.toMatch(left));
    await inside(`${PREFIX}/bin/pg_isready`);
    expect(await docker('logs', container)).not.toContain('terminated by signal');
  });

  it.each([
    ['that traps the signal and retries', `trap : TERM; until ${PG_DUMP}; do :; done`],
    ['whose parent has exited', `(${PG_DUMP} | cat &); sleep 500`],
  ])('leaves no session behind if a blocked dump %s is cancelled', async (_, script) => {
    const count = async (condition) => Number(await sql(`select count(*) from pg_stat_activity where ${condition}`));
    const dumps = () => count("application_name = 'pg_dump'");
    await docker('exec', '-d', container, ...PSQL, 'begin; lock rows; select pg_sleep(300)');
    await until('the lock', async () => expect(await count("wait_event = 'PgSleep'")).toBe(1));
    await setScript(script);
    await must('volume', 'backup', '--detach', VOLUME);
    await until('the dump', async () => expect(await count("wait_event_type = 'Lock'")).toBe(1));
    await must('volume', 'cancel', VOLUME);
    await until('the end of the script', async () => {
      expect(await inside('ps -o stat,args')).not.toMatch(/^[^TZ]\S* +(sh \/dump|\S*pg_dump)/m);
      expect(await dumps()).toBe(0);
    });
    await sql("select pg_terminate_backend(pid, 10000) from pg_stat_activity where wait_event = 'PgSleep'");
    expect(await docker('logs', container)).not.toContain('terminated by signal');
  });
});
