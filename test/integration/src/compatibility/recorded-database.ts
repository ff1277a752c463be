import { writeFileSync } from 'node:fs';
import { eventually } from '@skep/testing';
import { buildPostgresImage } from '@skep/testing/databases';
import type { RecordedCluster } from './recorded-cluster.ts';
import { json, type Swarmctl, TIMEOUT_MS } from './workload.ts';

/** Releases from this feature level on are recorded with a stack's backup, which has the dump of a recipe. */
export const DATABASE_LEVEL = 12;
export const WIKI = 'wiki';
export const POSTGRES_MAJOR = 15;
export const PAGE = 'dumped by the release';
export const UPLOAD = 'saved with the dump';

const compose = (edition: string): string => `
x-quick: &quick { deploy: { update_config: { monitor: 500ms } } }
services:
  db:
    <<: *quick
    image: postgres:${POSTGRES_MAJOR}
    environment: { POSTGRES_HOST_AUTH_METHOD: trust }
    volumes: ["pages:/var/lib/postgresql/data"]
  app:
    <<: *quick
    image: skep/web:1
    stop_grace_period: 0s
    environment: { EDITION: ${edition} }
    volumes: ["uploads:/uploads"]
volumes: { pages: { x-backup: { database: postgres } }, uploads: {} }
`;

export async function installPostgres({ lab }: RecordedCluster): Promise<void> {
  await lab.importImage(await buildPostgresImage(POSTGRES_MAJOR));
}

/** Waits for the server. It asks at its address, which the temporary server of a first start lacks. */
export function sql(swarmctl: Swarmctl, command: string): Promise<string> {
  const psql = ['exec', 'wiki_db.1', 'psql', '-h', '127.0.0.1', '-U', 'postgres', '-XAtqc', command];
  return eventually(() => swarmctl(...psql), { timeoutMs: TIMEOUT_MS, what: 'the database' });
}

/** Backs up the first revision of WIKI with its two volumes, and then deploys a second. */
export async function createDatabase(cluster: RecordedCluster): Promise<void> {
  const swarmctl = cluster.swarmctlOn(cluster.manager);
  const file = `${cluster.manager.host.directory}/wiki.yml`;
  const deploy = (edition: string): Promise<string> => {
    writeFileSync(file, compose(edition));
    return swarmctl('stack', 'deploy', '--no-resolve-image', '-c', file, WIKI);
  };
  await installPostgres(cluster);
  await deploy('first');
  await sql(swarmctl, `create table pages as select '${PAGE}' as body`);
  await swarmctl('exec', 'wiki_app.1', 'sh', '-c', `printf '${UPLOAD}' > /uploads/file`);
  await swarmctl('stack', 'backup', WIKI);
  await deploy('second');
}

export async function describeDatabase(swarmctl: Swarmctl): Promise<Record<string, unknown>> {
  return {
    backups: await json(swarmctl, `stack backups ${WIKI}`),
    revisions: await json(swarmctl, `stack history ${WIKI}`),
  };
}
