import {
  type Archive,
  type ArchiveBatch,
  type ArchivedTask,
  type ArchivedTaskQuery,
  type ArchiveEntry,
  type ArchivePosition,
  type ArchiveRange,
  type ArchiveStream,
  isFullRead,
} from '@skep/ports';
import type { RedisTarget } from './client.ts';
import { RedisConnection } from './connection.ts';
import { APPEND, CHECK, READ } from './scripts.ts';

export interface RedisArchiveOptions extends RedisTarget {
  readonly clusterId: string;
  readonly ageMsMax: number;
  readonly sizeBytesMax: number;
}

/** Events and audit records each have this share of the size to themselves, so that no flood of output evicts them. */
const RECORD_SHARE = 1 / 8;
/** One command handles this much, so that it holds up neither Redis nor this process. */
const COMMAND_ENTRIES_MAX = 500;
const COMMAND_BYTES_MAX = 1024 * 1024;
/** After the size limit is lowered, appends share the work of trimming. */
const EXTRA_TRIMS_MAX = 8;

type Argument = string | number | Buffer;
type StreamEntry = readonly [id: Buffer, fields: readonly Buffer[]];

/** The archive in Redis Streams. It connects on first use, and has no timer while no call is in progress. */
export class RedisArchive implements Archive {
  readonly keepsFullLogs = true;
  private readonly options: RedisArchiveOptions;
  private readonly connection: RedisConnection;
  private readonly prefix: string;

  constructor(options: RedisArchiveOptions) {
    this.options = options;
    this.connection = new RedisConnection(options);
    this.prefix = prefixOf(options.clusterId);
  }

  async append(batches: readonly ArchiveBatch[], signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    for (const streams of toCommands(batches)) {
      let isOver = await this.appendAndTrim(streams, signal);
      for (let round = 0; isOver && round < EXTRA_TRIMS_MAX; round += 1) isOver = await this.appendAndTrim([], signal);
    }
  }

  async read(stream: ArchiveStream, range: ArchiveRange, signal: AbortSignal): Promise<readonly ArchiveEntry[]> {
    const key = this.prefix + nameOf(stream);
    const found: ArchiveEntry[] = [];
    let { after, before, bytesMax: bytesLeft = Infinity } = range;
    // Redis refuses a range that ends before its first possible ID.
    while (!isFullRead(found, range) && before?.join('-') !== '0-0') {
      const [low, high] = [boundOf(after, '-'), boundOf(before, '+')];
      const command = range.newestFirst === true ? ['XREVRANGE', high, low] : ['XRANGE', low, high];
      const limit = Math.min(range.limit, COMMAND_ENTRIES_MAX);
      const bytesMax = Math.min(bytesLeft, COMMAND_BYTES_MAX);
      const args = [READ, 1, key, ...command, limit, bytesMax];
      const page = await this.connection.run((client) => client.callBuffer('eval', args), signal);
      const entries = (page as readonly StreamEntry[]).map(toEntry);
      // Only an append trims, so an idle archive still holds entries that have expired.
      for (const entry of entries.filter(({ atMs }) => atMs >= Date.now() - this.options.ageMsMax)) {
        found.push(entry);
        bytesLeft -= entry.data.length;
      }
      if (!isFullRead(entries, { limit, bytesMax })) break;
      if (range.newestFirst === true) before = entries.at(-1)?.position;
      else after = entries.at(-1)?.position;
    }
    return found.slice(0, range.limit);
  }

  async findTasks(query: ArchivedTaskQuery, signal: AbortSignal): Promise<readonly ArchivedTask[]> {
    const starts =
      'service' in query
        ? [`service ${query.service} `, `name ${query.service.toLowerCase()} `]
        : [`task ${query.taskIdPrefix}`];
    const found = new Map<string, ArchivedTask>();
    for (const start of starts) {
      for await (const task of this.indexedTasks(start, signal)) found.set(task.taskId, task);
    }
    return [...found.values()];
  }

  async close(): Promise<void> {
    this.connection.close();
  }

  /** True if the archive is still too large. */
  private async appendAndTrim(streams: readonly Argument[], signal: AbortSignal): Promise<boolean> {
    const { ageMsMax, sizeBytesMax } = this.options;
    const share = Math.floor(sizeBytesMax * RECORD_SHARE);
    const limits = [Date.now(), ageMsMax, share, share, sizeBytesMax - 2 * share];
    const args = [APPEND, 1, this.prefix, ...limits, ...streams];
    return (await this.connection.run((client) => client.call('eval', args), signal)) === 1;
  }

  private async *indexedTasks(start: string, signal: AbortSignal): AsyncGenerator<ArchivedTask> {
    const end = Buffer.concat([Buffer.from(`(${start}`), Buffer.from([0xff])]);
    for (let from = `[${start}`; ; ) {
      const page = await this.connection.run(
        (client) => client.zrangebylex(`${this.prefix}task-index`, from, end, 'LIMIT', 0, COMMAND_ENTRIES_MAX),
        signal,
      );
      if (page.length === 0) return;
      const names = page.map((entry) => `logs:${entry.slice(entry.lastIndexOf(' ') + 1)}`);
      const tasks = await this.connection.run((client) => client.hmget(`${this.prefix}tasks`, ...names), signal);
      for (const json of tasks) if (json !== null) yield JSON.parse(json) as ArchivedTask;
      if (page.length < COMMAND_ENTRIES_MAX) return;
      from = `(${page.at(-1) ?? ''}`;
    }
  }
}

/** Rejects with an RpcError that says why, unless a new connection can write to the archive's keys. */
export async function checkRedis(options: RedisArchiveOptions, signal: AbortSignal): Promise<void> {
  const connection = new RedisConnection(options);
  try {
    await connection.run((client) => client.eval(CHECK, 1, `${prefixOf(options.clusterId)}check`), signal);
  } finally {
    connection.close();
  }
}

/** The braces put all keys into one hash slot, which a script needs under Redis Cluster. */
function prefixOf(clusterId: string): string {
  return `skep:{${clusterId}}:`;
}

function poolOf({ kind }: ArchiveStream): string {
  return kind.startsWith('series-') ? 'series' : kind;
}

function nameOf(stream: ArchiveStream): string {
  return stream.kind === 'logs' ? `logs:${stream.task.taskId}` : stream.kind;
}

function boundOf(position: ArchivePosition | undefined, open: '-' | '+'): string {
  return position === undefined ? open : `(${position.join('-')}`;
}

function toEntry([id, [, at, , data = Buffer.alloc(0)]]: StreamEntry): ArchiveEntry {
  const [major = 0, minor = 0] = id.toString().split('-').map(Number);
  return { position: [major, minor], atMs: Number(at?.toString()), data };
}

/** The streams' arguments for APPEND, divided into commands of bounded size. */
function* toCommands(batches: readonly ArchiveBatch[]): Generator<readonly Argument[]> {
  let command = { args: [] as Argument[], entries: 0, bytes: 0 };
  for (const { stream, entries } of batches) {
    let countAt: number | undefined;
    for (const { position, atMs, data } of entries) {
      const { args } = command;
      countAt ??= args.push(poolOf(stream), nameOf(stream), 'task' in stream ? JSON.stringify(stream.task) : '', 0) - 1;
      args.push(position.join('-'), atMs, Buffer.from(data.buffer, data.byteOffset, data.byteLength));
      args[countAt] = Number(args[countAt]) + 1;
      command.entries += 1;
      command.bytes += data.byteLength;
      if (command.entries < COMMAND_ENTRIES_MAX && command.bytes < COMMAND_BYTES_MAX) continue;
      yield args;
      command = { args: [], entries: 0, bytes: 0 };
      countAt = undefined;
    }
  }
  if (command.entries > 0) yield command.args;
}
