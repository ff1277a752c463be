import { readFileSync } from 'node:fs';
import path from 'node:path';
import { ROOT } from '../cluster/releases.ts';
import { condaForgeProgram } from '../lab/conda-forge.ts';
import type { TestImage } from '../lab/test-image.ts';
import { buildDatabaseImage } from './database-image.ts';

const PROGRAMS = ['postgres', 'initdb', 'psql', 'pg_ctl', 'pg_dump', 'pg_dumpall', 'pg_isready', 'pg_restore'];
/** What the server loads while it runs. Other modules would bring large libraries along. */
const MODULES = ['plpgsql', 'dict_snowball', 'citext', 'utf8_and_iso8859_1'];

/** The server of a major version; undefined when it cannot be had, and the tests are skipped. */
export function postgresProgram(major: number): Promise<string | undefined> {
  return condaForgeProgram('postgres', `postgresql=${major}`, { ignoresPath: true });
}

/** A look-alike of the official image, with the layout of its version. Its socket is in /tmp. */
export async function buildPostgresImage(major: number): Promise<TestImage> {
  const prefix = path.resolve((await postgresProgram(major)) ?? '/', '../..');
  const volume = major < 18 ? '/var/lib/postgresql/data' : '/var/lib/postgresql';
  return buildDatabaseImage({
    reference: `postgres:${major}`,
    contents: [
      ...PROGRAMS.map((program) => `bin/${program}`),
      ...MODULES.map((module) => `lib/${module}.so`),
      ...['postgres*', '*.sample', '*.sql', '*.txt', 'extension', 'timezonesets', 'tsearch_data', 'zoneinfo'].map(
        (pattern) => `share/${pattern}`,
      ),
    ].map((pattern) => `${prefix}/${pattern}`),
    programDirectory: `${prefix}/bin`,
    user: 'postgres',
    directories: [volume],
    entrypoint: readFileSync(`${ROOT}/libs/testing/src/databases/postgres-entrypoint.sh`, 'utf8'),
    changes: [
      'ENV LANG=C.UTF-8',
      `ENV PG_MAJOR=${major}`,
      `ENV PGDATA=${major < 18 ? volume : `${volume}/${major}/docker`}`,
      `VOLUME ${volume}`,
      'EXPOSE 5432',
      'CMD ["postgres"]',
    ],
  });
}
