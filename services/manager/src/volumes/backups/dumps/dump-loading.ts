import { finished } from 'node:stream/promises';
import type { Task, VolumeSnapshot } from '@skep/contracts';
import { ErrorLines } from '@skep/helper-containers';
import { timeoutSignal } from '@skep/ports';
import { Interruption, OperationFailure } from '../../local-volumes/operation-errors.ts';
import type { OperationRun } from '../../local-volumes/operations/operation-run.ts';
import { STAGING_STATE } from '../../local-volumes/operations/operation-state.ts';
import { isLoadError } from './load-errors.ts';
import { pipeHintFor, withPipefail } from '../commands/pipefail.ts';
import { TrailedCommand, writeChunk } from '../commands/trailed-command.ts';
import type { Restic } from '../restic/restic.ts';
import { DUMP_FILE } from '../restic/snapshot-writer.ts';
import { execInContainer, type TaskExec } from '../commands/task-exec.ts';

const LOAD_DEADLINE_MS = 48 * 3_600_000;
const EXIT_WAIT_MS_MAX = 30_000;
const UNCHANGED = 'The live data has not changed.';

/** Feeds a dump to a restore command. Resolves if all of it was sent and the command succeeded. */
export async function loadDump(
  run: OperationRun,
  restic: Restic,
  { dump, task, command }: { readonly dump: VolumeSnapshot; readonly task: Task; readonly command: readonly string[] },
): Promise<void> {
  const over = new AbortController();
  const signal = AbortSignal.any([run.signal, over.signal, timeoutSignal(LOAD_DEADLINE_MS)]);
  let refusal: string | undefined;
  const onErrorLine = (line: string): boolean => {
    if (refusal === undefined && isLoadError(line)) refusal = line;
    return false;
  };
  try {
    const id = task.status.container?.containerId ?? '';
    const exec = await execInContainer(restic.engine, id, withPipefail(command), signal, onErrorLine);
    // With 2>&1, the errors are in the output.
    const output = new ErrorLines(onErrorLine);
    exec.stdout.on('data', (chunk: Buffer) => output.write(chunk));
    const isComplete = await sendDump(run, restic, { dump, exec }, signal);
    exec.stdin.end();
    const loss = await exec.ended;
    await finished(exec.stdout);
    output.end();
    signal.throwIfAborted();
    await run.waitUntil(async () => loss !== undefined || (await exec.exitCode()) !== undefined, EXIT_WAIT_MS_MAX);
    const exitCode = await exec.exitCode();
    if (exitCode === undefined) throw loss ?? new Interruption('the restore command lost its input');
    if (exitCode === 0 && loss !== undefined) throw loss;
    // This also reads a last line that has no line break.
    const errors = exec.errors();
    if (exitCode !== 0 || !isComplete) {
      const problem = exitCode === 0 ? 'did not read the whole dump' : `exited with code ${exitCode}`;
      const remedy = `Either the dump is damaged, or x-backup does not suit it. Check both.${pipeHintFor(command)}`;
      throw new OperationFailure(`${describe(run, problem, errors)} ${UNCHANGED} ${remedy}`);
    }
    if (refusal !== undefined) await failUnlessAccepted(run, describe(run, 'printed an error', refusal));
  } finally {
    over.abort();
  }
}

/** Throws OperationFailure, or only notes the problem if the user has allowed an incomplete restore. */
export async function failUnlessAccepted(run: OperationRun, problem: string): Promise<void> {
  if (STAGING_STATE.read(run.operation).allowsIncomplete) return run.save({ notes: [problem] });
  const override = run.operation.verifies === true ? '' : ' To restore all the same, add "--allow-incomplete".';
  throw new OperationFailure(`${problem} ${UNCHANGED}${override}`);
}

function describe(run: OperationRun, problem: string, output: string): string {
  const errors = run.quote(output.replace(/[.;]$/, ''));
  return `The restore command ${problem}${errors && `: ${errors}`}.`;
}

/** False if the command stopped reading. */
async function sendDump(
  run: OperationRun,
  restic: Restic,
  { dump, exec }: { readonly dump: VolumeSnapshot; readonly exec: TaskExec },
  signal: AbortSignal,
): Promise<boolean> {
  const { id: snapshotId, sizeBytes } = dump;
  const flags = ['--no-lock', ...(run.operation.verifies === true ? ['--no-cache'] : [])];
  const trailed = new TrailedCommand(['restic', 'dump', ...flags, snapshotId, `/${DUMP_FILE}`]);
  const call = { purpose: 'read the dump', command: trailed.command };
  const helper = await restic.start(call, { signal });
  const exited = new AbortController();
  void exec.ended.then(() => exited.abort());
  let sentBytes = 0;
  for await (const chunk of trailed.output(helper.stdout.iterator({ destroyOnReturn: false }))) {
    if (!(await writeChunk(exec.stdin, chunk, exited.signal))) return false;
    sentBytes += chunk.length;
    run.report(sentBytes, sizeBytes);
  }
  helper.stdin.end();
  const { stderr } = await helper.exited;
  if (trailed.exitCode === 0 && sentBytes === sizeBytes) return true;
  throw restic.failure(call, stderr || `it gave ${sentBytes} of ${sizeBytes} bytes`);
}
