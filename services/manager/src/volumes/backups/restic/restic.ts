import { createInterface } from 'node:readline';
import type { Writable } from 'node:stream';
import type { RepositorySnapshot } from '@skep/objects';
import { type Helper, type HelperOptions, type HelperSpec, startHelper } from '@skep/helper-containers';
import { timeoutSignal } from '@skep/ports';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import { OperationFailure } from '../../local-volumes/operation-errors.ts';
import type { Repository } from './repository.ts';
import { describeErrors, MISSING_REPOSITORY, parseProgress, parseSnapshots, parseUnreadFile } from './restic-output.ts';
import { CACHE_PATH, GATE_WARNING, WRAPPER_SCRIPT } from './restic-scripts.ts';
import { SilenceWatch } from './silence-watch.ts';

/** restic itself retries an unreachable repository for up to a quarter of an hour. */
const QUERY_SILENCE_MS_MAX = 2 * 60_000;
/** Newer versions repeat a request that has hung for five minutes, and older ones wait for ever. */
const SILENCE_MS_MAX = 10 * 60_000;
/** Failed requests after which a query gives up. */
const QUERY_RETRIES_MAX = 3;
/**
 * restic starts by listing the locks and snapshots, and then loads each. If another run has removed one in between, it
 * retries that load for half a minute and fails, whereas a new start succeeds at once.
 */
const LISTED_FILE = /^Load\(<(lock|snapshot)\//;
const RESTARTS_MAX = 3;
const OUTPUT_BYTES_MAX = 32 * 1024 * 1024;
const ERROR_LINES_MAX = 6;
/** restic saved a snapshot without some of the files. */
const INCOMPLETE = 3;
/** In the engine's data directory, which is on the disk that has room for volumes. */
const CACHE_DIRECTORY = 'skep-restic-cache';

/** restic ran, and failed. */
export class ResticFailure extends OperationFailure {
  readonly stderr: string;

  constructor(message: string, stderr: string) {
    super(message);
    this.stderr = stderr;
  }

  /** It is also what restic says about a repository that it may not read. */
  get mayLackRepository(): boolean {
    return this.stderr.includes(MISSING_REPOSITORY);
  }

  get isLocked(): boolean {
    return this.stderr.includes('repository is already locked');
  }
}

class OutdatedListing extends Error {}

export interface ResticCall extends Pick<HelperSpec, 'volumes' | 'binds' | 'capabilities' | 'isUrgent'> {
  /** Completes the sentence "restic could not …". */
  readonly purpose: string;
  readonly command: readonly string[];
  /** Tells it from an operation's other calls that run at the same time. */
  readonly number?: number;
  /** It transfers little, so it may be silent only briefly, and is urgent. */
  readonly isQuery?: boolean;
  readonly silenceMsMax?: number;
  /** Failed requests after which it gives up. Default: as many as restic allows, or few for a query. */
  readonly retriesMax?: number;
  /** Which files a backup may lack. */
  readonly tolerates?: 'vanished-files' | 'unread-files';
  /** Called if it lacks any. */
  readonly onIncomplete?: () => void;
  /** Writes restic's input. If it rejects, restic is killed before it sees the end. */
  readonly feed?: (stdin: Writable, signal: AbortSignal) => Promise<void>;
  readonly onProgress?: (doneBytes: number, totalBytes: number) => void;
  readonly onWritten?: (bytes: number) => void;
  /** Sees each other line of its output at once. */
  readonly onLine?: (line: string) => void;
}

/** The host name of a node's restic, which it writes into its locks. */
export function lockHolderOf(nodeId: string): string {
  return `skep-${nodeId}`;
}

/** The restic of one node, run in helper containers. */
export class Restic {
  readonly engine: NodeEngine;
  readonly repository: Repository;
  readonly options: Pick<HelperOptions, 'signal' | 'confirm' | 'awaitNode'> & { readonly onActivity?: () => void };
  private readonly operationId: string;
  private dataRoot: string | undefined;

  constructor(engine: NodeEngine, repository: Repository, operationId: string, options: Restic['options']) {
    this.engine = engine;
    this.repository = repository;
    this.operationId = operationId;
    this.options = options;
  }

  /** The lines of its output, without those on progress. Rejects with ResticFailure, or as a helper does. */
  async run(call: ResticCall): Promise<readonly string[]> {
    for (let restarts = 0; ; restarts += 1) {
      try {
        return await this.runOnce(call, restarts < RESTARTS_MAX);
      } catch (error) {
        if (!(error instanceof OutdatedListing)) throw error;
      }
    }
  }

  private async runOnce(call: ResticCall, mayRestart: boolean): Promise<readonly string[]> {
    const abandoned = new AbortController();
    const recent: string[] = [];
    const giveUp = (why: string): void => abandoned.abort(this.failure(call, [...recent.slice(-1), why].join('\n')));
    let retriesLeft = call.retriesMax ?? (call.isQuery === true ? QUERY_RETRIES_MAX : Number.POSITIVE_INFINITY);
    const unread = { vanished: 0, others: 0 };
    const onErrorLine = (line: string): boolean => {
      const file = call.tolerates && parseUnreadFile(line);
      if (file !== undefined) unread[file.hasVanished ? 'vanished' : 'others'] += 1;
      if (file?.hasVanished === true || line.includes(GATE_WARNING)) return true;
      if (!line.includes('retrying after')) return false;
      if (mayRestart && LISTED_FILE.test(line)) abandoned.abort(new OutdatedListing());
      recent[0] = line.replace(/ returned error, retrying after [^:]*/, '');
      retriesLeft -= 1;
      if (retriesLeft === 0) giveUp('');
      return true;
    };
    const signal = AbortSignal.any([this.options.signal, abandoned.signal]);
    try {
      const helper = await this.start(call, { signal, onErrorLine });
      const fed = (call.feed?.(helper.stdin, signal) ?? Promise.resolve()).then(
        () => void helper.stdin.end(),
        (error: unknown) => abandoned.abort(error),
      );
      const lines = await readLines(helper, call, () => giveUp('it printed too much'));
      const { exitCode, stderr } = await helper.exited;
      const isTolerated = call.tolerates === 'unread-files' || (unread.vanished > 0 && unread.others === 0);
      if (exitCode !== 0 && !(exitCode === INCOMPLETE && isTolerated)) throw this.failure(call, stderr);
      if (exitCode === INCOMPLETE) call.onIncomplete?.();
      await fed;
      signal.throwIfAborted();
      return lines;
    } finally {
      abandoned.abort();
    }
  }

  /** The helper's `exited` rejects with ResticFailure if restic falls silent. */
  async start(call: ResticCall, options: Partial<HelperOptions>): Promise<Helper> {
    const { isQuery, silenceMsMax: limitMs = isQuery === true ? QUERY_SILENCE_MS_MAX : SILENCE_MS_MAX } = call;
    const spec = await this.specOf(call);
    const silent = new AbortController();
    const watch = new SilenceWatch({
      limitMs,
      onSilence: () => silent.abort(this.failure(call, `no answer within ${limitMs / 60_000} minutes`)),
      onActivity: this.options.onActivity,
      onWritten: call.onWritten,
    });
    try {
      const helper = await startHelper(this.engine, spec, {
        ...this.options,
        ...options,
        signal: AbortSignal.any([options.signal ?? this.options.signal, silent.signal]),
        onErrorLine: (line) => watch.take(line) || options.onErrorLine?.(line) === true,
      });
      watch.output = helper.stdout;
      void Promise.allSettled([helper.exited]).then(() => watch.end());
      return helper;
    } catch (error) {
      watch.end();
      throw error;
    }
  }

  private async specOf(call: ResticCall): Promise<HelperSpec> {
    const { command, number, volumes = [], capabilities = [], isQuery = false, isUrgent = isQuery } = call;
    const { environment, binds, isDirectory } = this.repository;
    const signal = AbortSignal.any([this.options.signal, timeoutSignal(QUERY_SILENCE_MS_MAX)]);
    this.dataRoot ??= (await this.engine.json<{ DockerRootDir: string }>({ path: '/info', signal })).DockerRootDir;
    const cache = { source: `${this.dataRoot}/${CACHE_DIRECTORY}`, target: CACHE_PATH, isCreated: true };
    return {
      operationId: this.operationId,
      role: number === undefined ? 'restic' : `restic-${number}`,
      command: ['sh', '-c', WRAPPER_SCRIPT, 'sh', ...command],
      programs: ['restic'],
      environment,
      volumes,
      binds: [...binds, ...(call.binds ?? []), cache],
      capabilities: [...new Set([...capabilities, ...(isDirectory ? ['DAC_OVERRIDE'] : [])])],
      hostNetwork: true,
      hostname: lockHolderOf(this.engine.nodeId),
      isUrgent,
    };
  }

  failure({ purpose }: Pick<ResticCall, 'purpose'>, stderr: string): OperationFailure {
    // Not a ResticFailure, because another node may well succeed.
    if (stderr.includes('unsupported repository version')) {
      return new OperationFailure(
        `The restic of node ${this.engine.name} is too old for the format of the repository. ` +
          'Install restic 0.14 or later there.',
      );
    }
    const reason = this.repository.redact(describeErrors(stderr.split('\n').slice(-ERROR_LINES_MAX)));
    const problem = `restic on node ${this.engine.name} could not ${purpose}: ${reason}.`;
    return new ResticFailure(
      `${problem} Check the node, and the repository ${this.repository.address} and its secrets.`,
      stderr,
    );
  }

  /** All snapshots, because restic reads all of them to select any. It takes no lock, so it can run at any time. */
  async snapshots(): Promise<readonly RepositorySnapshot[]> {
    const command = ['restic', 'snapshots', '--json', '--no-lock', '--quiet', '--cleanup-cache'];
    const call = { purpose: 'read the repository', command, isQuery: true };
    const snapshots = (await this.run(call)).map(parseSnapshots).find((one) => one !== undefined);
    if (snapshots === undefined) throw this.failure(call, 'it printed no list of snapshots');
    return snapshots;
  }

  /** As `snapshots`. If there is no repository, it creates one and returns undefined. */
  async open(): Promise<readonly RepositorySnapshot[] | undefined> {
    try {
      return await this.snapshots();
    } catch (error) {
      if (!(error instanceof ResticFailure && error.mayLackRepository)) throw error;
      await this.run({ purpose: 'open or create the repository', command: ['restic', 'init'], isQuery: true });
      return undefined;
    }
  }
}

async function readLines({ stdout }: Helper, call: ResticCall, overflow: () => void): Promise<readonly string[]> {
  const lines: string[] = [];
  let sizeBytes = 0;
  const reader = createInterface({ input: stdout });
  stdout.on('data', ({ length }: Buffer) => {
    if ((sizeBytes += length) > OUTPUT_BYTES_MAX) overflow();
  });
  for await (const line of reader) {
    const progress = line.startsWith('{') ? parseProgress(line) : undefined;
    if (progress === undefined) {
      lines.push(line);
      call.onLine?.(line);
    } else {
      sizeBytes -= Buffer.byteLength(line);
      call.onProgress?.(...progress);
    }
  }
  return lines;
}
