import { loadavg } from 'node:os';
import { parseArgs } from 'node:util';
import { mustRunCommand } from '@skep/testing';
import { BackupSite, REPOSITORY_KINDS, type RepositoryKind } from './backup-site.ts';
import { countOf } from './bench-options.ts';
import { timePause } from './container-pauses.ts';
import { measurePeak } from './host-memory.ts';
import { Table } from './table.ts';
import { startStopwatch } from './turns.ts';
import { writeRandomFiles } from './volume-files.ts';

const SKEP = { name: 'Skep' };
const PLAIN = { name: 'plain tool' };
const SMALL_FILE_BYTES = 100;
const MEGABYTE = 1_000_000;
const NIGHTLY = { stacks: ['a', 'b', 'c', 'd'], serviceCount: 4, megabytes: 20 } as const;
const MOUNTS_MAX = 128;

const OPTIONS = {
  rows: {
    type: 'string',
    default: 'pause-1,pause-8,pause-40,pause-files,backup-tiny,backup-large,restore-tiny,restore-large,nightly',
  },
  rounds: { type: 'string', default: '3' },
  repository: { type: 'string' },
  megabytes: { type: 'string', default: '1100' },
  files: { type: 'string', default: '50000' },
  writing: { type: 'boolean', default: false },
} as const;

interface Run {
  readonly site: BackupSite;
  readonly rounds: number;
  readonly add: (row: string, column: typeof SKEP, value: number, unit: string) => void;
}

type Row = (run: Run) => Promise<void>;

/** What a volume holds. */
interface Content {
  readonly name: string;
  readonly fileCount: number;
  readonly fileBytes: number;
}

const TINY: Content = { name: 'a tiny stack', fileCount: 1, fileBytes: SMALL_FILE_BYTES };

/** Backups and restores through swarmctl, beside plain restic on the same files. */
export async function benchBackups(words: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...words], options: OPTIONS });
  const rounds = countOf('rounds', values.rounds, 1);
  const megabytes = countOf('megabytes', values.megabytes, 1, 20_000);
  const fileCount = countOf('files', values.files, 1, 1_000_000);
  const kinds = REPOSITORY_KINDS.filter((kind) => kind === (values.repository ?? kind));
  if (kinds.length === 0) {
    throw new Error(`Invalid value "${values.repository}" for --repository. Use ${REPOSITORY_KINDS.join(' or ')}.`);
  }
  const rows = values.rows.split(',').map((name) => ({ name, row: rowNamed(name, megabytes, fileCount) }));
  console.log(`\n## Backups\n\nMedians of ${rounds}, with ${(await mustRunCommand(['restic', 'version'])).trim()}.`);
  const table = new Table([SKEP, PLAIN]);
  const measure = async (row: Row, kind: RepositoryKind): Promise<void> => {
    const site = await BackupSite.create(kind, values.writing);
    const add: Run['add'] = (title, ...cell) => table.add(kind === 's3' ? `${title}, to S3` : title, ...cell);
    await row({ site, rounds, add }).finally(() => site.destroy());
  };
  try {
    for (const { name, row } of rows) {
      for (const kind of name.startsWith('pause') ? kinds : kinds.slice(0, 1)) await measure(row, kind);
    }
  } finally {
    console.log(`${table.toString()}\n\nLoad average ${loadavg()[0]?.toFixed(1)}`);
  }
}

function rowNamed(name: string, megabytes: number, fileCount: number): Row {
  const volumeCount = /^pause-(\d+)$/.exec(name)?.[1];
  if (volumeCount !== undefined) return pauseWithVolumes(countOf('rows pause-N', volumeCount, 1, MOUNTS_MAX));
  const large = { name: `${megabytes} MB`, fileCount: megabytes, fileBytes: MEGABYTE };
  const rows = new Map<string, Row>([
    ['pause-files', pauseWithFiles(fileCount)],
    ['backup-tiny', backupOf(TINY)],
    ['backup-large', backupOf(large)],
    ['restore-tiny', restoreOf(TINY)],
    ['restore-large', restoreOf(large)],
    ['nightly', nightly],
  ]);
  const row = rows.get(name);
  if (row === undefined) throw new Error(`Unknown row "${name}". Use pause-N, ${[...rows.keys()].join(', ')}.`);
  return row;
}

function pauseWithVolumes(count: number): Row {
  return async (run) => {
    const paths = await deployShop(run.site, count, TINY);
    const plain = (): Promise<unknown> => run.site.restic(['backup', ...paths]);
    await plain();
    await racePause(run, `${count} small ${count === 1 ? 'volume' : 'volumes'}`, 'restic', plain);
  };
}

function pauseWithFiles(fileCount: number): Row {
  return async (run) => {
    const paths = await deployShop(run.site, 1, { fileCount, fileBytes: SMALL_FILE_BYTES });
    // Without a size or a time to print, find would read the directories alone.
    const scan = (): Promise<unknown> => mustRunCommand(['find', ...paths, '-fprintf', '/dev/null', '%s %T@ %C@ %p']);
    await racePause(run, `${fileCount} files`, 'find', scan);
  };
}

async function racePause(run: Run, what: string, tool: string, plain: () => Promise<unknown>): Promise<void> {
  const { site, rounds, add } = run;
  const title = `Pause with ${what}, beside ${tool}`;
  for (let round = 0; round < rounds; round += 1) {
    add(title, SKEP, await timePause(site.worker.engine, () => site.backUp('shop')), 's');
    add(title, PLAIN, await time(plain), 's');
  }
}

function backupOf(content: Content): Row {
  return async ({ site, rounds, add }) => {
    const paths = await deployShop(site, 1, content);
    for (let round = 0; round <= rounds; round += 1) {
      const title = `${round === 0 ? 'First' : 'Unchanged'} backup of ${content.name}`;
      add(title, SKEP, await time(() => site.backUp('shop')), 's');
      add(title, PLAIN, await time(() => site.restic(['backup', ...paths])), 's');
    }
  };
}

function restoreOf(content: Content): Row {
  return async ({ site, rounds, add }) => {
    const paths = await deployShop(site, 1, content);
    await Promise.all([site.backUp('shop'), site.restic(['backup', ...paths])]);
    const title = `Restore of ${content.name}`;
    for (let round = 0; round < rounds; round += 1) {
      const target = `${site.worker.directory}/restored-${round}`;
      await site.flush();
      add(title, SKEP, await time(() => site.restore('shop')), 's');
      await site.flush();
      add(title, PLAIN, await time(() => site.restic(['restore', 'latest', '--target', target])), 's');
    }
  };
}

async function nightly({ site, rounds, add }: Run): Promise<void> {
  const { stacks, serviceCount, megabytes } = NIGHTLY;
  const paths = (await Promise.all(stacks.map((stack) => site.deploy(stack, serviceCount, 1)))).flat();
  const contenders = [
    { column: SKEP, act: () => Promise.all(stacks.map((stack) => site.backUp(stack))) },
    { column: PLAIN, act: () => site.restic(['backup', ...paths]) },
  ];
  for (let round = 0; round < rounds; round += 1) {
    for (const path of paths) writeRandomFiles(path, 1, megabytes * MEGABYTE);
    await site.flush();
    for (const { column, act } of contenders) {
      const elapsed = await startStopwatch();
      const { extraBytes, resticCount } = await measurePeak(site.hosts, act);
      add('Four stacks at once: time', column, elapsed(), 's');
      add('Four stacks at once: memory above idle', column, extraBytes / MEGABYTE, 'MB');
      add('Four stacks at once: most restics', column, resticCount, '');
    }
  }
}

/** Deploys one service, and returns the paths of its filled volumes. */
async function deployShop(site: BackupSite, volumeCount: number, content: Omit<Content, 'name'>): Promise<string[]> {
  const paths = await site.deploy('shop', 1, volumeCount);
  for (const path of paths) writeRandomFiles(path, content.fileCount, content.fileBytes);
  await site.flush();
  return paths;
}

async function time(act: () => Promise<unknown>): Promise<number> {
  const elapsed = await startStopwatch();
  await act();
  return elapsed();
}
