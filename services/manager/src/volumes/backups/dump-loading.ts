import { finished } from 'node:stream/promises';
import type { Task, VolumeSnapshot } from '@skep/contracts';
import { timeoutSignal } from '@skep/ports';
import { Interruption, OperationFailure } from '../local-volumes/operation-errors.ts';
import type { OperationRun } from '../local-volumes/operations/operation-run.ts';
import { STAGING_STATE } from '../local-volumes/operations/operation-state.ts';
import { FailureReports } from './ignored-failures.ts';
import type { Inventory } from './inventory/inventory.ts';
import { InventoryReader } from './inventory/inventory-reader.ts';
import { LostRows } from './lost-rows.ts';
import { toDataCommand } from './policy-command.ts';
import type { Doubt, Loss } from './postgres-errors.ts';
import { TrailedCommand, writeChunk } from './trailed-command.ts';
import type { Restic } from './restic/restic.ts';
import { DUMP_FILE } from './restic/snapshot-writer.ts';
import { execInContainer, type TaskExec } from './task-exec.ts';

const LOAD_DEADLINE_MS = 48 * 3_600_000;
const EXIT_WAIT_MS_MAX = 30_000;
const OVERRIDE = ' To accept the loss instead, restore with "--allow-incomplete".';
const UNCHANGED = 'The live data has not changed.';
const NOT_THE_LOADER = ' Do not do that for the command that loads the dump.';

/** A restore command that has exited with 0. */
export interface Load {
  /** Of the dump. */
  readonly inventory: Inventory;
  /** The text of the command, and of the scripts that it runs. */
  readonly source: string;
  readonly durationMs: number;
  readonly doubt: Doubt | undefined;
}

/** Feeds a dump to a restore command. Resolves if all of it was sent and the command succeeded. */
export async function loadDump(
  run: OperationRun,
  restic: Restic,
  { dump, task, command }: { readonly dump: VolumeSnapshot; readonly task: Task; readonly command: readonly string[] },
): Promise<Load> {
  const startedAtMs = run.context.clock.monotonicMs();
  const over = new AbortController();
  const signal = AbortSignal.any([run.signal, over.signal, timeoutSignal(LOAD_DEADLINE_MS)]);
  const reader = new InventoryReader();
  try {
    const { words, environment, hint, source } = await toDataCommand(run, task, command, signal);
    const reports = new FailureReports();
    const lostRows = new LostRows(source);
    const exec = await execInContainer(restic.engine, task.status.container?.containerId ?? '', words, signal, {
      environment,
      onErrorLine: (line) => {
        lostRows.read(line);
        return reports.take(line);
      },
    });
    exec.stdout.on('data', (chunk: Buffer) => lostRows.write(chunk));
    const isComplete = await sendDump(run, restic, { dump, exec, reader }, signal);
    exec.stdin.end();
    const loss = await exec.ended;
    await finished(exec.stdout);
    signal.throwIfAborted();
    await run.waitUntil(async () => loss !== undefined || (await exec.exitCode()) !== undefined, EXIT_WAIT_MS_MAX);
    const exitCode = await exec.exitCode();
    if (exitCode === undefined) throw loss ?? new Interruption('the restore command lost its input');
    if (exitCode === 0 && loss !== undefined) throw loss;
    if (exitCode === 0 && isComplete && reports.first === undefined) {
      const lost = lostRows.conclude(dump.sizeBytes);
      if (lost !== undefined) await refuseLoss(run, lost);
      const durationMs = run.context.clock.monotonicMs() - startedAtMs;
      const inventory = await reader.conclude();
      return { inventory, source, durationMs, doubt: lostRows.doubtOf(inventory.format) };
    }
    const hidden = reports.first ? `ignored the ${run.quote(reports.first)}` : 'did not read the whole dump';
    const advice = reports.first ? ' If that failure is expected, end that command with "|| true".' : hint;
    const remedy = `Either the dump is damaged, or the command in x-backup is wrong. Check both.${advice}`;
    const problem = describe(run, exitCode === 0 ? hidden : `exited with code ${exitCode}`, exec.errors());
    throw new OperationFailure(`${problem} ${UNCHANGED} ${remedy}${advice && NOT_THE_LOADER}`);
  } finally {
    over.abort();
    reader.destroy();
  }
}

/** Fails the operation, or only notes the loss if the user has accepted one. */
export async function refuseLoss(run: OperationRun, { problem, error = '', remedy }: Loss): Promise<void> {
  const text = describe(run, problem, error);
  if (STAGING_STATE.read(run.operation).allowsIncomplete) return run.save({ notes: [text] });
  const override = run.operation.verifies === true ? '' : OVERRIDE;
  throw new OperationFailure(`${text} ${UNCHANGED} ${remedy}, deploy, and try again.${override}`);
}

function describe(run: OperationRun, problem: string, output: string): string {
  const errors = run.quote(output.replace(/[.;]$/, ''));
  return `The restore command ${problem}${errors && `: ${errors}`}.`;
}

/** False if the command stopped reading. */
async function sendDump(
  run: OperationRun,
  restic: Restic,
  { dump, exec, reader }: { readonly dump: VolumeSnapshot; readonly exec: TaskExec; readonly reader: InventoryReader },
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
    await reader.write(chunk);
    sentBytes += chunk.length;
    run.report(sentBytes, sizeBytes);
  }
  helper.stdin.end();
  const { stderr } = await helper.exited;
  if (trailed.exitCode === 0 && sentBytes === sizeBytes) return true;
  throw restic.failure(call, stderr || `it gave ${sentBytes} of ${sizeBytes} bytes`);
}
