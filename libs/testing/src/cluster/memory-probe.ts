import { existsSync, readFileSync, rmSync } from 'node:fs';
import { eventually } from '../lab/eventually.ts';

const ANSWER_TIMEOUT_MS = 60_000;
const MIB = 1024 * 1024;

export interface MemoryUse {
  /** Anonymous resident memory before the collection. It includes garbage, and free space that the process keeps. */
  readonly residentMib: number;
  /** The same after the collection. With `compacts`, the heap's free space is no part of it. */
  readonly retainedMib: number;
  /** JavaScript objects and compiled code that survive a full garbage collection. */
  readonly heapMib: number;
  /** Buffers outside the heap that survive it. */
  readonly externalMib: number;
}

/** The second collection frees what the finalizers of the first have released. */
const PRELOAD = `
import { renameSync, writeFileSync } from 'node:fs';
const options = { type: 'major', execution: 'sync', flavor: process.env.MEMORY_PROBE_FLAVOR };
process.on('SIGUSR2', () => {
  gc(options);
  setTimeout(() => {
    gc(options);
    const file = process.env.MEMORY_PROBE_DIRECTORY + '/memory-' + process.pid;
    writeFileSync(file + '.new', JSON.stringify(process.memoryUsage()));
    renameSync(file + '.new', file);
  }, 100);
});`;

/** Measures the live memory of a built program. Its metrics cannot show a slow leak, because they count garbage too. */
export class MemoryProbe {
  /** A process must be started with these variables. Otherwise `measure` kills it. */
  readonly environment: Readonly<Record<string, string>>;
  readonly #directory: string;

  constructor(directory: string, { compacts = false }: { readonly compacts?: boolean } = {}) {
    this.#directory = directory;
    this.environment = {
      NODE_OPTIONS: `--expose-gc --import=data:text/javascript,${encodeURIComponent(PRELOAD)}`,
      MEMORY_PROBE_DIRECTORY: directory,
      MEMORY_PROBE_FLAVOR: compacts ? 'last-resort' : 'regular',
    };
  }

  async measure(pid: number): Promise<MemoryUse> {
    const residentMib = readResidentMib(pid);
    const file = `${this.#directory}/memory-${pid}`;
    rmSync(file, { force: true });
    process.kill(pid, 'SIGUSR2');
    await eventually(() => existsSync(file), { what: `the memory of process ${pid}`, timeoutMs: ANSWER_TIMEOUT_MS });
    const { heapUsed, external } = JSON.parse(readFileSync(file, 'utf8')) as NodeJS.MemoryUsage;
    return { residentMib, retainedMib: readResidentMib(pid), heapMib: toMib(heapUsed), externalMib: toMib(external) };
  }
}

function readResidentMib(pid: number): number {
  const [, kibibytes] = /^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
  return toMib(Number(kibibytes) * 1024);
}

function toMib(bytes: number): number {
  return Math.round((10 * bytes) / MIB) / 10;
}
