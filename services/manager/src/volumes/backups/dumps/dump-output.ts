import type { Task } from '@skep/contracts';
import { fullTaskName } from '@skep/objects';
import { tasksMounting } from '@skep/scheduling';
import { Interruption, OperationFailure } from '../../local-volumes/operation-errors.ts';
import type { OperationRun } from '../../local-volumes/operations/operation-run.ts';
import { HEAD_BYTES, isEmptyDump } from './empty-dump.ts';
import { pipeHintFor, withPipefail } from '../commands/pipefail.ts';
import { commandsOf } from '../recipes/policy-commands.ts';
import { type DumpEnd, DumpEndCheck } from './dump-end-check.ts';
import { TrailedCommand } from '../commands/trailed-command.ts';
import { whyNotReady } from '../commands/task-commands.ts';
import { execInContainer } from '../commands/task-exec.ts';
import type { ServicePolicy } from '../policies/volume-policies.ts';

/** Covers a restart or an update of the service. */
const TASK_WAIT_MS_MAX = 60_000;
const TASK_POLL_MS = 250;
/** The engine's exit codes for a program that it could not start. */
const NOT_STARTED: readonly (number | undefined)[] = [126, 127];

/** A running task of the service that has the volume, once its recipe finds it ready. */
export async function findDumpTask(
  run: OperationRun,
  volume: string,
  { service, policy }: ServicePolicy,
): Promise<Task> {
  const find = (): Task | undefined =>
    tasksMounting(run.view, volume, run.operation.sourceNodeId).find(
      (task) => task.serviceId === service.id && task.status.state === 'running' && task.desiredState === 'running',
    );
  await run.waitUntil(() => find() !== undefined, TASK_WAIT_MS_MAX, TASK_POLL_MS);
  const task = find();
  if (task === undefined) {
    throw new OperationFailure(
      `The service "${service.spec.annotations.name}" has no running task for the dump command. ` +
        `Start it, or run "swarmctl volume backup --method stop ${volume}".`,
    );
  }
  const { recipe } = commandsOf(policy);
  const problem = recipe && (await whyNotReady(run, task, recipe, TASK_WAIT_MS_MAX));
  if (problem === undefined) return task;
  throw new OperationFailure(`The database in task ${fullTaskName(task)} ${problem}`);
}

/** The output of a dump command. Throws at its end unless it is complete, not empty, and the command succeeded. */
export async function* dumpOutput(
  run: OperationRun,
  task: Task,
  command: readonly string[],
  signal: AbortSignal,
): AsyncGenerator<Buffer, DumpEnd | undefined> {
  const trailed = new TrailedCommand(withPipefail(command));
  const failure = (problem: string): Error =>
    new OperationFailure(`The dump command in task ${fullTaskName(task)} ${problem}`);
  const engine = run.context.pool.engine(task.nodeId);
  const exec = await execInContainer(engine, task.status.container?.containerId ?? '', trailed.command, signal);
  const check = new DumpEndCheck();
  let head = Buffer.alloc(0);
  let end: DumpEnd | undefined;
  try {
    for await (const chunk of trailed.output(exec.stdout.iterator({ destroyOnReturn: false }))) {
      if (head.length < HEAD_BYTES) head = Buffer.concat([head, chunk.subarray(0, HEAD_BYTES)]);
      run.reportActivity();
      await check.write(chunk);
      yield chunk;
    }
    end = await check.conclude();
    // The shell now exits, after the last of the error output.
    exec.stdin.end();
    const loss = await exec.ended;
    if (trailed.exitCode === undefined) {
      if (loss !== undefined || !NOT_STARTED.includes(await exec.exitCode()))
        throw loss ?? new Interruption('the dump was cut off');
      throw failure('needs /bin/sh. Add a shell to the image, or choose another method.');
    }
  } finally {
    check.destroy();
    exec.stdin.destroy();
  }
  const isEmpty = isEmptyDump(head);
  if (trailed.exitCode === 0 && !isEmpty && end !== 'cut') return end;
  const output = head.length === 0 ? 'nothing' : isEmpty ? 'an empty archive' : 'a dump that lacks its end';
  const problem = trailed.exitCode === 0 ? `printed ${output}` : `exited with code ${trailed.exitCode}`;
  const errors = run.quote(exec.errors().replace(/\.$/, ''));
  throw failure(`${problem}${errors && `: ${errors}`}. Try it with "swarmctl exec".${pipeHintFor(command)}`);
}
