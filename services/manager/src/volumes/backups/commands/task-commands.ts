// Commands of a policy whose exit code is all that counts.
import { mustExist } from '@skep/base';
import type { Task } from '@skep/contracts';
import { DockerError } from '@skep/docker-api';
import { Interruption, OperationFailure } from '../../local-volumes/operation-errors.ts';
import type { OperationRun } from '../../local-volumes/operations/operation-run.ts';
import { waitEagerly } from './eager-wait.ts';
import { withPipefail } from './pipefail.ts';
import type { Recipe } from '../recipes/recipe.ts';
import { execInContainer } from './task-exec.ts';

const COMMAND_MS_MAX = 30 * 60_000;
const EXIT_POLL_MS = 50;
const READY_POLL_MS = 500;
const NOT_YET = 1;
/** The exit code of a command that is killed with its container. */
const KILLED = 137;

interface CommandResult {
  readonly exitCode: number;
  /** The end of the error output, without a full stop. */
  readonly errors: string;
}

interface Repetition {
  readonly isFinal: (exitCode: number) => boolean;
  readonly limitMs: number;
  readonly periodMs: number;
}

/** Runs a command until its exit code is final or the time is up, and at least once. Returns the last result. */
export async function repeatInTask(
  run: OperationRun,
  task: Task,
  command: readonly string[],
  { isFinal, limitMs, periodMs }: Repetition,
): Promise<CommandResult> {
  let last: CommandResult | undefined;
  const isDone = async (): Promise<boolean> => isFinal((last = await runInTask(run, task, command)).exitCode);
  await waitEagerly(run, isDone, limitMs, periodMs);
  return mustExist(last, "a command's result");
}

async function runInTask(run: OperationRun, task: Task, command: readonly string[]): Promise<CommandResult> {
  const engine = run.context.pool.engine(task.nodeId);
  const id = task.status.container?.containerId ?? '';
  const exec = await execInContainer(engine, id, withPipefail(command), run.signal).catch((error: unknown) => {
    if (!(error instanceof DockerError && error.status === 409)) throw error;
  });
  if (exec === undefined) return { exitCode: KILLED, errors: 'the container is not running' };
  let loss: Interruption | undefined;
  let hasEnded = false;
  void exec.ended.then((reason) => ([loss, hasEnded] = [reason, true]));
  exec.stdout.resume();
  exec.stdin.end();
  try {
    const isOver = async (): Promise<boolean> =>
      hasEnded && (loss !== undefined || (await exec.exitCode()) !== undefined);
    if (!(await waitEagerly(run, isOver, COMMAND_MS_MAX, EXIT_POLL_MS))) {
      throw new OperationFailure(`A check did not end within ${COMMAND_MS_MAX / 60_000} minutes. Shorten it.`);
    }
    const exitCode = await exec.exitCode();
    if (exitCode === undefined) throw new Interruption('the connection to a check was lost');
    return { exitCode, errors: exec.errors().replace(/\.$/, '') };
  } finally {
    exec.stdin.destroy();
  }
}

/** Waits for the recipe's server. Undefined once it is ready, and otherwise a text that continues "The database". */
export async function whyNotReady(
  run: OperationRun,
  task: Task,
  { ready }: Recipe,
  limitMs: number,
): Promise<string | undefined> {
  const isFinal = (code: number): boolean => code !== NOT_YET;
  const last = await repeatInTask(run, task, ready, { isFinal, limitMs, periodMs: READY_POLL_MS });
  if (last.exitCode === 0) return undefined;
  const errors = last.errors && `: ${run.quote(last.errors)}`;
  if (last.exitCode === NOT_YET) return `was not ready within ${limitMs / 60_000} min${errors}.`;
  return `cannot be used${errors || '. Check that "database" in x-backup matches its image'}.`;
}
