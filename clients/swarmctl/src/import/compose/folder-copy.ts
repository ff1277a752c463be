// Copies between the server's folders and their volumes, with the server's own rsync. No data leaves that node.
import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import { shellQuote } from '@skep/base';
import {
  ALL_XATTRS,
  exclusionOf,
  type HelperSpec,
  LIVE_CODES,
  READ_CAPABILITIES,
  runHelper,
  WRITE_CAPABILITIES,
} from '@skep/helper-containers';
import { FILL_RECORD_NAME } from '@skep/objects';
import { CliError } from '../../cli/cli-error.ts';
import { escapeLine } from '../../cli/escape.ts';
import { get, type NodeEngine } from '../engines.ts';
import { COPY_BACK, FINAL_PASS, LIST_CHANGES, LIVE_PASS, MEASURE } from './copy-scripts.ts';
import type { FolderCopy } from './record.ts';

/** No time in milliseconds is this large. With the `date` of uutils, 0.5.0 recorded nanoseconds. */
const NANOSECONDS_MIN = 1e17;

export interface Measurement {
  readonly isFile: boolean;
  readonly sizeBytes: number;
  /** What is left to copy, and what the disk of the volumes has to spare. */
  readonly neededBytes: number;
  readonly roomBytes: number;
}

/** Rejects also if the node lacks rsync. */
export async function measureCopy(engine: NodeEngine, copy: FolderCopy): Promise<Measurement> {
  const { DockerRootDir } = await get<{ DockerRootDir: string }>(engine, '/info');
  const spared = copy.spared.map((path) => shellQuote(`--exclude=/old/${path}`));
  const stdout = await run(engine, copy, `set -- ${spared.join(' ')}\n${MEASURE}`, {
    role: 'measure',
    volumes: [],
    binds: [
      { source: copy.source, target: '/old' },
      { source: `${DockerRootDir}/volumes`, target: '/volumes' },
    ],
  });
  const [room, kind, sizeKiB, copiedKiB = 0] = stdout.trim().split(' ');
  const sizeBytes = 1024 * Number(sizeKiB);
  const neededBytes = Math.max(0, sizeBytes - 1024 * Number(copiedKiB));
  return { isFile: kind === 'file', sizeBytes, neededBytes, roomBytes: Number(room) };
}

/** A pass of the copy while Compose's containers still run. */
export async function copyLive(engine: NodeEngine, copy: FolderCopy): Promise<void> {
  await run(engine, copy, LIVE_PASS, { writes: 'volume', tolerated: LIVE_CODES });
}

/** The final pass, once the containers have stopped. Resolves with the node's time at its end. */
export async function copyRest(engine: NodeEngine, copy: FolderCopy, sentDigest = ''): Promise<number> {
  const time = await run(engine, copy, FINAL_PASS, { writes: 'volume', environment: { sent: sentDigest } });
  if (/^\d+\.\d+\n$/.test(time)) return Math.floor(1000 * Number(time));
  throw new CliError('failed', `The "date" of node ${engine.name} does not print nanoseconds. Install GNU coreutils.`);
}

/** Copies the volume back to the old folder. `copiedAtMs` is from `copyRest`. Resolves with the files set aside. */
export async function copyBack(engine: NodeEngine, copy: FolderCopy, copiedAtMs: number): Promise<readonly string[]> {
  const { dir, base: name } = posix.parse(copy.source);
  const places = [
    { source: copy.source, target: '/old' },
    ...(copy.isFile ? [{ source: dir, target: '/beside' }] : []),
  ];
  const binds = places.map((one) => ({ ...one, writable: true }));
  const environment = { name, since: secondsOf(copiedAtMs) };
  const stdout = await run(engine, copy, COPY_BACK, { writes: 'old', binds, environment });
  return stdout
    .split('\0')
    .slice(0, -1)
    .map((one) => copy.source + one);
}

/** Adds a millisecond, because `timeMs` was rounded down. */
function secondsOf(timeMs: number): string {
  return String((timeMs < NANOSECONDS_MIN ? timeMs + 1 : timeMs / 1e6) / 1000);
}

/** The paths within the copy that have changed in the volume since then. */
export async function listChanges(engine: NodeEngine, copy: FolderCopy, sinceMs: number): Promise<readonly string[]> {
  const environment = { since: secondsOf(sinceMs), depth: copy.isFile ? '0' : '1' };
  const stdout = await run(engine, copy, LIST_CHANGES, { role: 'changes', binds: [], environment });
  return stdout.split('\0').slice(0, -1);
}

type RunOptions = Partial<HelperSpec> & { readonly writes?: 'old' | 'volume'; readonly tolerated?: readonly number[] };

async function run(engine: NodeEngine, copy: FolderCopy, script: string, options: RunOptions): Promise<string> {
  const { writes, tolerated = [], environment, ...given } = options;
  const { source, volume, subpath, spared } = copy;
  // With the same ID, a helper ends one that an interrupted import has left running.
  const id = createHash('sha256').update(`${volume}/${subpath}`).digest('hex').slice(0, 16);
  const exclusions = [`--exclude=/${FILL_RECORD_NAME}*`, ...spared.map(exclusionOf)];
  const spec = {
    ...{ operationId: id, role: 'import', programs: ['rsync'], hostUsers: true, isUrgent: script !== LIVE_PASS },
    command: ['sh', '-ec', script, 'import', ...exclusions],
    environment: {
      volume,
      new: posix.join('/volume', subpath),
      mark: `/volume/${FILL_RECORD_NAME}.${id}`,
      ...environment,
    },
    binds: [{ source, target: '/old' }],
    volumes: [{ name: volume, target: '/volume', readOnly: writes !== 'volume' }],
    capabilities: writes ? [...WRITE_CAPABILITIES, ALL_XATTRS] : READ_CAPABILITIES,
    ...given,
  };
  const { exitCode, stdout, stderr } = await runHelper(engine, spec, { signal: new AbortController().signal });
  if (exitCode === 0 || tolerated.includes(exitCode)) return stdout;
  const problem = `Cannot copy between ${source} and the volume ${volume} on node ${engine.name}`;
  throw new CliError('failed', escapeLine(`${problem}: ${stderr.split('\n', 1)[0]}. Check that node's disks.`));
}
