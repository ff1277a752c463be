import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import {
  type Archive,
  type ArchiveBatch,
  type ArchivedTask,
  type ArchivedTaskQuery,
  type ArchiveEntry,
  type ArchiveRange,
  type ArchiveStream,
  type Logger,
  LogStoreError,
} from '@skep/ports';
import { UNFINISHED_ENDING } from '../file-names.ts';
import { KeyRing } from '../key-ring.ts';
import { readSealedJson, writeSealedJson } from '../sealed-json.ts';
import { DATA_KEY_BYTES } from '../sealing.ts';
import { SegmentSet, type SegmentSetOptions } from './segment-set.ts';

const KEYS_FILE = 'keys.json';

export interface EmbeddedArchiveOptions extends SegmentSetOptions {
  /** The manager's current data keys. They encrypt the archive's own keys. */
  readonly dataKeys: () => Promise<KeyRing>;
  /** For the kinds of stream that expire before `ageMsMax`. */
  readonly shorterAgesMs?: Readonly<Partial<Record<ArchiveStream['kind'], number>>>;
  readonly logger: Pick<Logger, 'warn'>;
}

/** A task whose output is stored, and the time of its last line. */
export interface StoredOutput {
  readonly taskId: string;
  readonly atMs: number;
}

interface Contents {
  readonly sets: Readonly<Record<ArchiveStream['kind'], SegmentSet>>;
  keys: KeyRing;
}

/** The archive on a manager's disk. The first call loads it, and calls run one at a time. */
export class EmbeddedArchive implements Archive {
  readonly keepsFullLogs = false;
  private readonly options: EmbeddedArchiveOptions;
  private readonly closed = new AbortController();
  private contents: Contents | undefined;
  private queue: Promise<unknown> = Promise.resolve();

  constructor(options: EmbeddedArchiveOptions) {
    this.options = options;
  }

  /** Also deletes what has expired, even without batches. */
  append(batches: readonly ArchiveBatch[], signal: AbortSignal): Promise<void> {
    return this.enqueue(signal, async ({ sets, keys }) => {
      try {
        for (const batch of batches) await sets[batch.stream.kind].append(batch, keys.current);
      } finally {
        for (const set of Object.values(sets)) await set.trim();
      }
    });
  }

  read(stream: ArchiveStream, range: ArchiveRange, signal: AbortSignal): Promise<readonly ArchiveEntry[]> {
    return this.enqueue(signal, ({ sets }) => sets[stream.kind].read(stream, range));
  }

  findTasks(query: ArchivedTaskQuery, signal: AbortSignal): Promise<readonly ArchivedTask[]> {
    return this.enqueue(signal, ({ sets: { logs } }) => {
      const exact = 'taskIdPrefix' in query ? logs.streams.get(query.taskIdPrefix) : undefined;
      const tasks: ArchivedTask[] = [];
      for (const chunks of exact === undefined ? logs.streams.values() : [exact]) {
        const stream = chunks.at(-1)?.stream;
        if (stream?.kind === 'logs' && matches(stream.task, query)) tasks.push(stream.task);
      }
      return tasks;
    });
  }

  /** Lists outputs in the order in which they were stored. Start with cursor 0, and continue with the returned one. */
  listOutputs(
    cursor: number,
    limit: number,
    signal: AbortSignal,
  ): Promise<{ readonly outputs: readonly StoredOutput[]; readonly cursor: number }> {
    return this.enqueue(signal, ({ sets: { logs } }) => {
      const page = logs.chunksFrom(cursor, limit);
      const outputs = page.chunks.flatMap(({ stream, newestAtMs }) =>
        stream.kind === 'logs' ? [{ taskId: stream.task.taskId, atMs: newestAtMs }] : [],
      );
      return { outputs, cursor: page.cursor };
    });
  }

  /** Those of another archive's outputs that this one lacks, except for any that it would have deleted by now. */
  findMissing(outputs: readonly StoredOutput[], signal: AbortSignal): Promise<readonly StoredOutput[]> {
    return this.enqueue(signal, ({ sets: { logs } }) => {
      const { horizonAtMs } = logs;
      return outputs.filter(({ taskId, atMs }) => atMs > horizonAtMs && !logs.streams.has(taskId));
    });
  }

  /** Encrypts everything again, with a new key under the current data key. Call it when the data key has changed. */
  rotateKey(): Promise<void> {
    return this.enqueue(this.closed.signal, (contents) => this.rotate(contents));
  }

  async close(): Promise<void> {
    this.closed.abort(new Error('The archive is closed.'));
    await this.queue;
  }

  private enqueue<T>(signal: AbortSignal, act: (contents: Contents) => T | Promise<T>): Promise<T> {
    const result = this.queue.then(async () => {
      signal.throwIfAborted();
      this.closed.signal.throwIfAborted();
      this.contents ??= await this.load();
      return act(this.contents);
    });
    this.queue = result.catch(() => undefined);
    return result;
  }

  private async load(): Promise<Contents> {
    const { fileSystem, directory, logger, ageMsMax, shorterAgesMs } = this.options;
    await fileSystem.makeDirectory(directory);
    const names = await fileSystem.list(directory);
    for (const name of names) if (name.endsWith(UNFINISHED_ENDING)) await fileSystem.remove(join(directory, name));
    const saved = await this.readKeys();
    const keys = saved?.keys ?? KeyRing.of(randomBytes(DATA_KEY_BYTES));
    const setOf = (kind: ArchiveStream['kind']): SegmentSet =>
      new SegmentSet(kind, { ...this.options, ageMsMax: shorterAgesMs?.[kind] ?? ageMsMax });
    const contents = {
      keys,
      sets: {
        events: setOf('events'),
        audit: setOf('audit'),
        logs: setOf('logs'),
        'series-hour': setOf('series-hour'),
        'series-day': setOf('series-day'),
        'series-week': setOf('series-week'),
      },
    };
    for (const set of Object.values(contents.sets)) {
      const files = await set.load(names, keys);
      if (files.length > 0) logger.warn('archive-files-unreadable', { directory, files });
    }
    if (saved === undefined) await this.saveKeys(keys);
    else if (!saved.isCurrent) await this.rotate(contents);
    return contents;
  }

  private async rotate(contents: Contents): Promise<void> {
    const keys = contents.keys.renewed(randomBytes(DATA_KEY_BYTES));
    await this.saveKeys(keys);
    contents.keys = keys;
    for (const set of Object.values(contents.sets)) await set.reseal(keys.current);
    contents.keys = keys.keeping([]);
    await this.saveKeys(contents.keys);
  }

  /** Undefined when the file is missing or damaged. `isCurrent` is false after an interrupted rotation. */
  private async readKeys(): Promise<{ readonly keys: KeyRing; readonly isCurrent: boolean } | undefined> {
    const { fileSystem, directory, dataKeys } = this.options;
    const ring = await dataKeys();
    const saved = await readSealedJson<unknown>(fileSystem, join(directory, KEYS_FILE), ring).catch(
      (error: unknown) => {
        if (error instanceof LogStoreError && error.code === 'corrupt') return undefined;
        throw error;
      },
    );
    if (saved === undefined || !Array.isArray(saved.value)) return undefined;
    const [current, ...earlier] = saved.value.map((key) => Buffer.from(String(key), 'hex'));
    if (current === undefined) return undefined;
    return { keys: KeyRing.of(current, earlier), isCurrent: saved.isSealedWithCurrent && earlier.length === 0 };
  }

  private async saveKeys(keys: KeyRing): Promise<void> {
    const { fileSystem, directory, dataKeys } = this.options;
    const value = keys.dataKeys.map((key) => Buffer.from(key).toString('hex'));
    await writeSealedJson(fileSystem, join(directory, KEYS_FILE), (await dataKeys()).current, value);
  }
}

function matches({ taskId, serviceId, serviceName }: ArchivedTask, query: ArchivedTaskQuery): boolean {
  if ('taskIdPrefix' in query) return taskId.startsWith(query.taskIdPrefix);
  return serviceId === query.service || serviceName.toLowerCase() === query.service.toLowerCase();
}
