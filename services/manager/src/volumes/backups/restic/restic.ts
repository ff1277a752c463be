import { createInterface } from 'node:readline';
import type { Writable } from 'node:stream';
import type { RepositorySnapshot } from '@skep/objects';
import { type Helper, type HelperOptions, type HelperSpec, startHelper } from '@skep/helper-containers';
import { timeoutSignal } from '@skep/ports';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import { OperationFailure } from '../../local-volumes/operation-errors.ts';
import type { Repository } from './repository.ts';
import { describeErrors, MISSING_REPOSITORY, parseProgress, parseSnapshots, parseUnreadFile } from './restic-output.ts';

/** restic itself retries an unreachable repository for up to a quarter of an hour. */
const QUERY_DEADLINE_MS = 120_000;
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
const CACHE_PATH = '/cache';
/** On a disk that is nearly full, the cache stays in memory. */
const WITH_CACHE = `
room=$(($(stat -f -c '%a * %S' ${CACHE_PATH} || echo 0)))
[ $room -lt ${256 * 1024 ** 2} ] || export RESTIC_CACHE_DIR=${CACHE_PATH}
exec "$@"`;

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

export interface ResticCall extends Pick<HelperSpec, 'volumes' | 'capabilities' | 'isUrgent'> {
  /** Completes the sentence "restic could not …". */
  readonly purpose: string;
  readonly command: readonly string[];
  /** It transfers little, so it gets a short deadline, and is urgent. */
  readonly isQuery?: boolean;
  /** Failed requests after which it gives up. Default: as many as restic allows, or few for a query. */
  readonly retriesMax?: number;
  /** Which files a backup may lack. */
  readonly tolerates?: 'vanished-files' | 'unread-files';
  /** Writes restic's input. If it rejects, restic is killed before it sees the end. */
  readonly feed?: (stdin: Writable, signal: AbortSignal) => Promise<void>;
  readonly onProgress?: (doneBytes: number, totalBytes: number) => void;
}

/** The restic of one node, run in helper containers. */
export class Restic {
  readonly engine: NodeEngine;
  readonly repository: Repository;
  readonly options: Pick<HelperOptions, 'signal' | 'confirm' | 'awaitNode'>;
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
      if (file?.hasVanished === true) return true;
      if (!line.includes('retrying after')) return false;
      if (mayRestart && LISTED_FILE.test(line)) abandoned.abort(new OutdatedListing());
      recent[0] = line.replace(/ returned error, retrying after [^:]*/, '');
      retriesLeft -= 1;
      if (retriesLeft === 0) giveUp('');
      return true;
    };
    const silence = `no answer within ${QUERY_DEADLINE_MS / 1000} s`;
    const timer = call.isQuery === true ? setTimeout(giveUp, QUERY_DEADLINE_MS, silence) : undefined;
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
      await fed;
      signal.throwIfAborted();
      return lines;
    } finally {
      clearTimeout(timer);
      abandoned.abort();
    }
  }

  async start(
    { command, volumes = [], capabilities = [], isQuery = false, isUrgent = isQuery }: ResticCall,
    options: Partial<HelperOptions>,
  ): Promise<Helper> {
    const { environment, binds, isDirectory } = this.repository;
    const signal = AbortSignal.any([this.options.signal, timeoutSignal(QUERY_DEADLINE_MS)]);
    this.dataRoot ??= (await this.engine.json<{ DockerRootDir: string }>({ path: '/info', signal })).DockerRootDir;
    const cache = { source: `${this.dataRoot}/${CACHE_DIRECTORY}`, target: CACHE_PATH, isCreated: true };
    const spec: HelperSpec = {
      operationId: this.operationId,
      role: 'restic',
      command: ['sh', '-c', WITH_CACHE, 'sh', ...command],
      programs: ['restic'],
      environment,
      volumes,
      binds: [...binds, cache],
      capabilities: [...new Set([...capabilities, ...(isDirectory ? ['DAC_OVERRIDE'] : [])])],
      hostNetwork: true,
      isUrgent,
    };
    return startHelper(this.engine, spec, { ...this.options, ...options });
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
    if (progress === undefined) lines.push(line);
    else {
      sizeBytes -= Buffer.byteLength(line);
      call.onProgress?.(...progress);
    }
  }
  return lines;
}
