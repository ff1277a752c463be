import { timeoutSignal } from '@skep/ports';
import { LIVE_CODES, MARKED_CODES } from './copy-rule.ts';
import type { Helper, HelperExit, HelperOptions } from './helper-container.ts';
import { Interruption, OperationFailure } from './helper-errors.ts';
import { ALL_XATTRS, type HelperSpec, READ_CAPABILITIES, WRITE_CAPABILITIES } from './helper-spec.ts';
import {
  BROKEN_STREAM,
  type CopyPass,
  DIFFERENCE_LINE,
  MARK_LINE,
  PROGRESS_LINE,
  READY_LINE,
  receiverCommand,
  SIZE_LINE,
  senderCommand,
  VOLUMES_PATH,
} from './node-copy-scripts.ts';

export type { CopyPass };

/** rsync's exit codes for a socket's error, a broken stream, a signal and silence, and a shell's for SIGPIPE. */
const BROKEN_CODES: readonly number[] = [10, BROKEN_STREAM, 20, 30, 141];
const ERROR_LINES_MAX = 3;
/** How long the sender gets to say why the receiver has failed. Behind a dead link it would notice nothing. */
const LAST_WORDS_MS = 5_000;

/** One node's side of a copy. */
export interface CopyEnd {
  readonly nodeName: string;
  /** Both sides name theirs in the same order. */
  readonly volumes: readonly string[];
  start(spec: Omit<HelperSpec, 'operationId'>, options: Pick<HelperOptions, 'signal' | 'onErrorLine'>): Promise<Helper>;
}

export interface NodeCopy {
  readonly source: CopyEnd;
  readonly target: CopyEnd;
  /** Connects the `LINK_PIPES` of the two containers. Without it, or after false, this process relays the bytes. */
  readonly link?: ((senderId: string, receiverId: string) => Promise<boolean>) | undefined;
  /** Called for as long as the copy advances. The total is known in a live pass without a mark, and is otherwise 0. */
  readonly onProgress: (doneBytes: number, totalBytes: number) => void;
}

export interface CopyResult {
  /** The `since` of the next pass. */
  readonly mark: number;
  /** The first file that a comparison found to differ. */
  readonly difference?: string;
}

/**
 * Makes the target's volumes equal to the source's, and sends only what differs. It can be repeated after any failure.
 * Rejects with Interruption if the connection breaks, and otherwise as `Helper.exited` does.
 */
export async function copyBetweenNodes(copy: NodeCopy, pass: CopyPass): Promise<CopyResult> {
  const seen: { mark?: number; difference?: string } = {};
  let totalBytes = 0;
  let readyCount = 0;
  const ready = Promise.withResolvers<void>();
  const onErrorLine = (line: string): boolean => {
    if (line === READY_LINE) readyCount += 1;
    else if (line.startsWith(MARK_LINE)) seen.mark ??= Number(line.slice(MARK_LINE.length)) || pass.since;
    else if (line.startsWith(SIZE_LINE)) totalBytes = Number.parseInt(line.slice(SIZE_LINE.length), 10) || 0;
    else if (line.startsWith(DIFFERENCE_LINE)) seen.difference ??= line.slice(DIFFERENCE_LINE.length);
    else if (PROGRESS_LINE.test(line)) copy.onProgress(Number.parseInt(line, 10), totalBytes);
    else return false;
    if (readyCount === 2) ready.resolve();
    return true;
  };
  const over = new AbortController();
  const [sending, receiving] = startHelpers(copy, pass, { signal: over.signal, onErrorLine });
  const [sent, received] = [sending.then(({ exited }) => exited), receiving.then(({ exited }) => exited)];
  const connected = Promise.all([sending, receiving]).then(async ([sender, receiver]) => {
    const { link } = copy;
    const areReady = (): Promise<boolean> =>
      Promise.race([ready.promise.then(() => true), Promise.race([sent, received]).then(() => false)]);
    const isLinked = link !== undefined && (await areReady()) && (await link(sender.containerId, receiver.containerId));
    connect(sender, receiver, isLinked);
    connect(receiver, sender, isLinked);
  });
  try {
    const exits = Promise.race([Promise.all([sent, received]), giveUpSender(received)]);
    const [results] = await Promise.all([exits, connected]);
    mustSucceed(copy, pass, results);
    const isMarked = results.every(({ exitCode }) => MARKED_CODES.includes(exitCode));
    return { ...seen, mark: isMarked ? (seen.mark ?? pass.since) : pass.since };
  } catch (error) {
    over.abort(error);
    await Promise.allSettled([sent, received]);
    throw error;
  }
}

function startHelpers(
  { source, target }: NodeCopy,
  pass: CopyPass,
  options: Parameters<CopyEnd['start']>[1],
): readonly [Promise<Helper>, Promise<Helper>] {
  const start = async (end: CopyEnd, role: string, command: readonly string[]): Promise<Helper> => {
    const readOnly = end === source || pass.mode === 'compare';
    const volumes = end.volumes.map((name, index) => ({ name, target: `${VOLUMES_PATH}/${index}`, readOnly }));
    const capabilities = [...(end === source ? READ_CAPABILITIES : WRITE_CAPABILITIES), ALL_XATTRS];
    return end.start({ role: `${role}-${pass.mode}`, programs: ['rsync'], command, volumes, capabilities }, options);
  };
  return [
    start(source, 'send', senderCommand(pass)),
    start(target, 'receive', receiverCommand(pass, target.volumes.length)),
  ];
}

/** What a relayed side still sends after the other has ended is dropped, so that it can end too. */
function connect(from: Helper, to: Helper, isLinked: boolean): void {
  to.stdin.write(isLinked ? 'linked\n' : 'relayed\n');
  if (isLinked) return void from.stdout.resume();
  from.stdout.pipe(to.stdin);
  const drop = (): void => void from.stdout.unpipe(to.stdin).resume();
  to.exited.then(drop, drop);
}

/** Resolves with the receiver's exit alone, some time after it has failed. Otherwise it never resolves. */
async function giveUpSender(received: Promise<HelperExit>): Promise<readonly HelperExit[]> {
  const exit = await received;
  return new Promise((resolve) => {
    if (!LIVE_CODES.includes(exit.exitCode))
      timeoutSignal(LAST_WORDS_MS).addEventListener('abort', () => resolve([exit]));
  });
}

function mustSucceed({ source, target }: NodeCopy, { mode }: CopyPass, exits: readonly HelperExit[]): void {
  const codes = exits.map(({ exitCode }) => exitCode).filter((code) => code !== 0);
  const failures = codes.filter((code) => mode !== 'live' || !LIVE_CODES.includes(code));
  if (failures.length === 0) return;
  const lines = new Set(exits.flatMap(({ stderr }) => stderr.split('\n').filter(Boolean).slice(0, ERROR_LINES_MAX)));
  const nodes = `from node ${source.nodeName} to node ${target.nodeName}`;
  const problem = `rsync failed ${nodes} with exit code ${failures.at(-1)}: ${[...lines].join('; ')}`;
  if (failures.every((code) => BROKEN_CODES.includes(code))) throw new Interruption(problem);
  throw new OperationFailure(`${problem}. Check the free space and the file systems of both nodes.`);
}
