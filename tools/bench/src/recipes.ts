import { cpSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { CURRENT_RELEASE, eventually, Lab, mustRunCommand } from '@skep/testing';
import { buildPostgresImage } from '@skep/testing/databases';
import { countOf } from './bench-options.ts';
import { releaseOn, Skep } from './orchestrators.ts';
import { projectOf, writeStack } from './stack-file.ts';
import { Table } from './table.ts';
import { startStopwatch } from './turns.ts';

const TIMEOUT_MS = 30 * 60_000;
const PASSWORD = 'a password';
const ROWS_PER_MEBIBYTE = 5_120;
const [SKEP, PLAIN, WITH_RESTIC] = [{ name: 'Skep' }, { name: 'the plain tool' }, { name: 'the tool with restic' }];

/** A row has about 200 bytes in a dump, of which a third are hexadecimal hashes. */
const fill = (rowCount: number): string => `create table orders as
  select n as id, n % 1000 as customer, timestamp '2020-01-01' + n * interval '1 s' as placed, md5(n::text) as token,
    md5((-n)::text) || repeat(' lorem ipsum', 9) as note from generate_series(1, ${rowCount}) n;
  alter table orders add primary key (id); create index on orders (customer)`;

/** `stack backup` and `stack restore` with the recipe for PostgreSQL, beside pg_dumpall and psql on the same node. */
export async function benchRecipes(words: readonly string[]): Promise<void> {
  const options = { megabytes: { type: 'string', default: '189' }, rounds: { type: 'string', default: '3' } } as const;
  const { values } = parseArgs({ args: [...words], options });
  const rowCount = countOf('megabytes', values.megabytes, 1, 10_000) * ROWS_PER_MEBIBYTE;
  const rounds = countOf('rounds', values.rounds, 1);
  const image = await buildPostgresImage(18);
  const lab = await Lab.create({
    name: `bench-${process.pid}`,
    hosts: [{ name: 'n1', engine: true }],
    images: [image],
  });
  try {
    const host = lab.host('n1');
    cpSync(CURRENT_RELEASE, releaseOn(host), { recursive: true });
    const skep = new Skep('Skep', [host]);
    await skep.start(1);
    await deploy(skep, image.reference);
    await shellOn(skep, `docker exec ${DATABASE} psql -U postgres -c "${fill(rowCount)}" -c 'vacuum' -c checkpoint`);
    const table = new Table([SKEP, PLAIN, WITH_RESTIC]);
    for (let round = 0; round < rounds; round += 1) {
      await timeRound(skep, image.reference, table, round);
      const count = await shellOn(skep, `docker exec ${DATABASE} psql -U postgres -Atc 'select count(*) from orders'`);
      if (Number(count) !== rowCount) throw new Error(`the restored table has ${count.trim()} of ${rowCount} rows`);
    }
    const mebibytes = (statSync(`${host.directory}/dump`).size / 2 ** 20).toFixed(0);
    console.log(`\n## A recipe\n\nA dump of ${mebibytes} MiB, median of ${rounds} rounds.\n${table.toString()}`);
  } finally {
    await lab.destroy();
  }
}

const DATABASE = '$(docker ps --quiet --filter name=shop_db)';

function shellOn({ leader }: Skep, script: string): Promise<string> {
  const env = { DOCKER_HOST: `unix://${leader.dockerSocket}`, RESTIC_PASSWORD: PASSWORD, RESTIC_CACHE_DIR: 'cache' };
  const command = ['bash', '-eo', 'pipefail', '-c', script];
  return mustRunCommand(command, { cwd: leader.directory, env, timeoutMs: TIMEOUT_MS });
}

/** The entrypoint's temporary server has no address. */
async function untilReady(skep: Skep, container: string): Promise<void> {
  const ask = (): Promise<string> => shellOn(skep, `docker exec ${container} pg_isready -h 127.0.0.1`);
  await eventually(ask, { timeoutMs: 60_000, what: 'PostgreSQL accepts connections' });
}

async function deploy(skep: Skep, image: string): Promise<void> {
  const db = { image, environment: { POSTGRES_PASSWORD: PASSWORD }, volumes: ['data:/var/lib/postgresql'] };
  const command = writeStack(skep, { db });
  const volumes = { data: { 'x-backup': { database: 'postgres' } } };
  writeFileSync(`${projectOf(skep)}/compose.yaml`, JSON.stringify({ services: { db }, volumes }));
  writeFileSync(`${projectOf(skep)}/password`, PASSWORD);
  await skep.run('secret', 'create', 'password', `${projectOf(skep)}/password`);
  await skep.run(...command);
  await untilReady(skep, DATABASE);
}

/** Each round has new repositories, so that restic finds none of the data there. */
async function timeRound(skep: Skep, image: string, table: Table, round: number): Promise<void> {
  const time = async (row: string, column: typeof SKEP, script: string): Promise<void> => {
    await shellOn(skep, 'sync -f .');
    const elapsed = await startStopwatch();
    await shellOn(skep, script);
    table.add(row, column, elapsed(), 's');
  };
  const repository = `${skep.leader.directory}/repository-${round}`;
  await shellOn(skep, `restic init -r plain && cp -a plain ${repository}`);
  await skep.run('cluster', 'update', '--backup-repository', repository, '--backup-password-secret', 'password');
  const dump = `docker exec ${DATABASE} pg_dumpall -U postgres`;
  await time('backup', PLAIN, `${dump} >dump; sync dump`);
  await time('backup', WITH_RESTIC, `${dump} | restic backup -r plain --stdin`);
  await time('backup', SKEP, `${skep.client.join(' ')} stack backup shop`);
  const load = 'docker exec --interactive plain psql -U postgres';
  const loads = [
    [PLAIN, `${load} <dump`],
    [WITH_RESTIC, `restic dump -r plain latest stdin | ${load}`],
  ] as const;
  for (const [column, script] of loads) {
    await shellOn(skep, `docker run --detach --name plain --network none --env POSTGRES_PASSWORD=plain ${image}`);
    await untilReady(skep, 'plain');
    await time('restore', column, script);
    await shellOn(skep, 'docker rm --force --volumes plain');
  }
  await time('restore', SKEP, `${skep.client.join(' ')} stack restore --yes shop`);
  await untilReady(skep, DATABASE);
  rmSync(`${skep.leader.directory}/plain`, { recursive: true });
}
