import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { condaForgeProgram, LAB_CACHE, mustRunCommand, type TestImage, withFileLock } from '@skep/testing';
import { buildDatabaseImage, type DatabaseImageOptions } from '@skep/testing/databases';

const DOWNLOAD_TIMEOUT_MS = 10 * 60_000;
const MARIADB_CACHE = `${LAB_CACHE}/mariadb`;
const DATA = '/var/lib/mysql';

/** No package counts as installed, so every library is downloaded. The C library must stay the one of the loader. */
const UNPACK_MARIADB = `
mkdir -p archives/partial root
touch status
download() {
  apt-get install -qq --download-only --no-install-recommends -o "Dir::State::status=$PWD/status" -o "Dir::Cache=$PWD" \
    -o Debug::NoLocking=1 mariadb-server-core mariadb-client
}
download || { apt-get update -qq; download; }
rm archives/libc6_*
for archive in archives/*.deb; do dpkg-deb --extract "$archive" root; done
rm -r archives`;

/** Debian's packages, unpacked because an installation would start a server. Undefined on another system. */
export async function mariadbRoot(): Promise<string | undefined> {
  if (!existsSync('/etc/debian_version')) return undefined;
  // Written last: an interrupted download starts over.
  const complete = `${MARIADB_CACHE}/complete`;
  const unpack = async (): Promise<void> => {
    if (existsSync(complete)) return;
    rmSync(MARIADB_CACHE, { recursive: true, force: true });
    mkdirSync(MARIADB_CACHE, { recursive: true });
    await mustRunCommand(['bash', '-ec', UNPACK_MARIADB], { cwd: MARIADB_CACHE, timeoutMs: DOWNLOAD_TIMEOUT_MS });
    writeFileSync(complete, '');
  };
  await withFileLock(`${MARIADB_CACHE}.lock`, unpack, DOWNLOAD_TIMEOUT_MS);
  return `${MARIADB_CACHE}/root`;
}

/** The paths of the server and the client, for `needsPrograms`. */
export async function mysqlPrograms(): Promise<Readonly<Record<'mysqld' | 'mysql', string | undefined>>> {
  return {
    mysqld: await condaForgeProgram('mysqld', 'mysql-server=8.4', { ignoresPath: true }),
    mysql: await condaForgeProgram('mysql', 'mysql-client=8.4', { ignoresPath: true }),
  };
}

/** Like the official images from version 11, it has no command whose name begins with "mysql". */
export function buildMariadbImage(root: string, reference = 'mariadb:lts'): Promise<TestImage> {
  const programs = ['mariadb', 'mariadb-dump', 'mariadb-install-db', 'my_print_defaults'];
  const messages = existsSync(`${root}/usr/share/mariadb`) ? '/usr/share/mariadb' : '/usr/share/mysql';
  return buildDatabaseImage({
    ...commonOptions('mariadbd'),
    reference,
    root,
    contents: ['/usr/sbin/mariadbd', ...programs.map((name) => `/usr/bin/${name}`), messages],
  });
}

export function buildMysqlImage(mysqld: string, mysql: string, reference = 'mysql:8.4'): Promise<TestImage> {
  const [server, client] = [path.resolve(mysqld, '../..'), path.dirname(mysql)];
  return buildDatabaseImage({
    ...commonOptions('mysqld'),
    reference,
    contents: [mysqld, `${server}/share/mysql/english`, mysql, `${client}/mysqldump`],
    programDirectory: `${server}/bin:${client}`,
  });
}

function commonOptions(server: string): Pick<DatabaseImageOptions, 'user' | 'directories' | 'entrypoint' | 'changes'> {
  return {
    user: 'mysql',
    directories: [DATA, '/run/mysqld'],
    entrypoint: readFileSync(`${import.meta.dirname}/mysql-entrypoint.sh`, 'utf8'),
    changes: [`VOLUME ${DATA}`, 'EXPOSE 3306', `CMD ["${server}"]`],
  };
}
