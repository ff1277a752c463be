// Stand-ins for the public images that the tutorial names, because a test can pull none. They hold the real programs,
// from conda-forge, and follow the public images' conventions as far as the tutorial uses them.
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { buildTestImage, condaForgeProgram, mustRunCommand, needsPrograms } from '@skep/testing';
import { POSTGRES } from '../postgres-service.ts';

const BUN = await condaForgeProgram('bun', 'bun', { ignoresPath: true });

export const NEEDS_PROGRAMS = needsPrograms({ postgres: POSTGRES, bun: BUN });

const START_POSTGRES = `#!/bin/sh -e
chown postgres $PGDATA; chmod 700 $PGDATA
if [ ! -s $PGDATA/PG_VERSION ]; then
  su postgres -c "initdb --no-locale --username $POSTGRES_USER --pwfile $POSTGRES_PASSWORD_FILE"
  echo 'host all all all scram-sha-256' >> $PGDATA/pg_hba.conf
  echo "create database $POSTGRES_USER" | su postgres -c 'postgres --single postgres'
fi
exec su postgres -c 'exec postgres -h 0.0.0.0'
`;

/** Adds a conda environment, and the system's libraries that its program loads, to an archive. */
const ADD_PROGRAM = `prefix=$(dirname $(dirname $1))
tar --delete --file $0 etc/passwd etc/group
tar --append --file $0 --directory $2 etc/passwd etc/group bin/start
tar --append --file $0 --exclude include --exclude man --exclude doc --exclude '*.a' --exclude conda-meta $prefix
tar --append --file $0 --dereference $(ldd $1 | grep -o '\\s/lib[^ ]*' | sort --unique)`;

/** Writes the images into a directory, and returns the script that imports them where it is mounted. */
export async function buildTutorialImages(directory: string, mountedAt: string): Promise<string> {
  const { archive } = await buildTestImage();
  const extras = `${directory}/extras`;
  for (const folder of ['etc', 'bin']) mkdirSync(`${extras}/${folder}`, { recursive: true });
  writeFileSync(
    `${extras}/etc/passwd`,
    'root:x:0:0::/root:/bin/sh\npostgres:x:999:999::/tmp:/bin/sh\nbun:x:1000:1000::/tmp:/bin/sh\n',
  );
  writeFileSync(`${extras}/etc/group`, 'root:x:0:\npostgres:x:999:\nbun:x:1000:\n');
  writeFileSync(`${extras}/bin/start`, START_POSTGRES, { mode: 0o755 });
  const build = async (reference: string, program = '', ...changes: string[]): Promise<string> => {
    const file = `${path.basename(program)}.tar`;
    writeFileSync(`${directory}/${file}`, archive);
    await mustRunCommand(['sh', '-ec', ADD_PROGRAM, `${directory}/${file}`, program, extras]);
    const flags = [`ENV PATH=/bin:${path.dirname(program)}`, ...changes].map((change) => `-c '${change}'`);
    return `docker import ${flags.join(' ')} ${mountedAt}/${file} ${reference}`;
  };
  const data = '/var/lib/postgresql/data';
  const imports = await Promise.all([
    build('postgres:17-trixie', POSTGRES, `ENV PGDATA=${data}`, `VOLUME ${data}`, 'STOPSIGNAL SIGINT', 'CMD ["start"]'),
    build('oven/bun:1-alpine', BUN),
  ]);
  return imports.join('\n');
}
