import {
  ALL_XATTRS,
  type Helper,
  type HelperExit,
  type HelperVolume,
  PARTIAL_CODES,
  READ_CAPABILITIES,
  WRITE_CAPABILITIES,
} from '@skep/helper-containers';
import { Interruption, OperationFailure } from '../operation-errors.ts';
import type { OperationRun } from '../operations/operation-run.ts';
import { stagingNameOf } from '../operations/staging.ts';
import {
  DIFFERENCE_LINE,
  MARK_LINE,
  type Pass,
  PROGRESS_LINE,
  receiverCommand,
  SIZE_LINE,
  senderCommand,
  VOLUMES_PATH,
} from './rsync-commands.ts';

/** Exit codes of rsync. */
const BROKEN_STREAM_CODES: readonly number[] = [10, 12, 20, 30];
const ERROR_LINES_MAX = 3;

export interface PassResult {
  /** False if a live pass left out some files. */
  readonly isComplete: boolean;
  /** The mark of a live pass over the tree. */
  readonly mark?: number;
  /** The first file that a comparison found to differ. */
  readonly difference?: string;
}

/** Runs rsync from the operation's volumes to its staging volumes, relaying the bytes with back-pressure. */
export async function runPass(run: OperationRun, pass: Pass): Promise<PassResult> {
  const { operation } = run;
  const { volumes, sourceNodeId, targetNodeId } = operation;
  const mounts = (nameOf: (volume: string) => string, readOnly: boolean): HelperVolume[] =>
    volumes.map((volume, index) => ({ name: nameOf(volume), target: `${VOLUMES_PATH}/${index}`, readOnly }));
  const seen: { mark?: number; difference?: string } = {};
  let totalBytes = 0;
  const onErrorLine = (line: string): boolean => {
    if (line.startsWith(MARK_LINE)) seen.mark ??= Number(line.slice(MARK_LINE.length));
    else if (line.startsWith(SIZE_LINE)) totalBytes = Number.parseInt(line.slice(SIZE_LINE.length), 10) || 0;
    else if (line.startsWith(DIFFERENCE_LINE)) seen.difference ??= line.slice(DIFFERENCE_LINE.length);
    else if (PROGRESS_LINE.test(line)) run.report(Number.parseInt(line, 10), totalBytes);
    else return false;
    return true;
  };
  const failed = new AbortController();
  const options = { signal: failed.signal, onErrorLine };
  const sending = run.startHelper(
    sourceNodeId,
    {
      role: `send-${pass.kind}`,
      programs: ['rsync'],
      command: senderCommand(pass),
      volumes: mounts((volume) => volume, true),
      capabilities: [...READ_CAPABILITIES, ALL_XATTRS],
    },
    options,
  );
  const receiving = run.startHelper(
    targetNodeId,
    {
      role: `receive-${pass.kind}`,
      programs: ['rsync'],
      command: receiverCommand(pass, volumes.length),
      volumes: mounts((volume) => stagingNameOf(operation, volume), pass.mode === 'compare'),
      capabilities: [...WRITE_CAPABILITIES, ALL_XATTRS],
    },
    options,
  );
  const exits = [sending, receiving].map(async (helper) => (await helper).exited);
  try {
    const connected = Promise.all([sending, receiving]).then(([sender, receiver]) => {
      connect(sender, receiver);
      connect(receiver, sender);
      for (const { stdout } of [sender, receiver]) stdout.on('data', () => run.reportActivity());
    });
    const [results] = await Promise.all([Promise.all(exits), connected]);
    return { ...seen, isComplete: judge(run, pass, results) };
  } catch (error) {
    failed.abort(error);
    await Promise.allSettled(exits);
    throw error;
  }
}

/** What one side still sends after the other has ended is dropped, so that it can end too. */
function connect(from: Helper, to: Helper): void {
  from.stdout.pipe(to.stdin);
  const drop = (): void => void from.stdout.unpipe(to.stdin).resume();
  to.exited.then(drop, drop);
}

function judge(run: OperationRun, pass: Pass, exits: readonly HelperExit[]): boolean {
  const codes = exits.map(({ exitCode }) => exitCode).filter((code) => code !== 0);
  if (codes.length === 0) return true;
  if (pass.mode === 'live' && codes.every((code) => PARTIAL_CODES.includes(code))) return false;
  const { sourceNodeId, targetNodeId } = run.operation;
  const lines = new Set(exits.flatMap(({ stderr }) => stderr.split('\n').filter(Boolean).slice(0, ERROR_LINES_MAX)));
  const nodes = `from node ${run.node(sourceNodeId).name} to node ${run.node(targetNodeId).name}`;
  const problem = `rsync failed ${nodes} with exit code ${codes.at(-1)}: ${[...lines].join('; ')}`;
  if (codes.every((code) => BROKEN_STREAM_CODES.includes(code))) throw new Interruption(problem);
  throw new OperationFailure(`${problem}. Check the free space and the file systems of both nodes.`);
}
