// A restore command can exit with 0, and print nothing, after it has lost data. So the restored data is dumped again,
// and compared with the dump that was loaded.
import type { Service, Task } from '@skep/contracts';
import { timeoutSignal } from '@skep/ports';
import { OperationFailure } from '../local-volumes/operation-errors.ts';
import type { OperationRun } from '../local-volumes/operations/operation-run.ts';
import type { VolumeNode } from '../local-volumes/volume-node.ts';
import { type Load, refuseLoss } from './dump-loading.ts';
import { DumpFailure, dumpOutput } from './dump-output.ts';
import type { Inventory } from './inventory/inventory.ts';
import { InventoryReader } from './inventory/inventory-reader.ts';
import type { Loss } from './postgres-errors.ts';
import { finishScratchTask, startScratchService, stopScratchService } from './scratch-service.ts';
import { hasStagedData, isIgnoredByRedis } from './staged-files.ts';
import type { ServicePolicy } from './volume-policies.ts';

/** A dump is faster than its load. One that takes much longer waits for something that the copy lacks. */
const DUMP_TIME_FACTOR = 5;
const DUMP_MS_MIN = 60_000;
/** For a server without a health check to accept connections. */
const READY_WAIT_MS_MAX = 10_000;
const READY_POLL_MS = 2_000;
const SHOWN_ITEMS_MAX = 3;
const NO_DATABASE = /Unknown database '|database "[^"]*" does not exist|unable to open database "/;
const DROPS_ROLES = /--no-(owner|acl|privileges)|pg_restore[^\n;|]*\s-[a-zA-Z]{0,3}[Ox]/;
const CORRECT = 'Correct the restore command in x-backup';
const IGNORED_BY_REDIS: Loss = {
  problem: 'loaded nothing, because Redis reads its append-only file and ignores the restored snapshot',
  remedy:
    'End the restore command in x-backup with "&& cp dump.rdb appendonlydir/*.base.rdb" in the data directory ' +
    '(before Redis 7, to "appendonly.aof")',
};

/** What the dump command printed in a copy of the service. */
interface Redump {
  readonly inventory: Inventory;
  /** Continues "The dump command". */
  readonly failure?: string;
}

/** Stops `task`, a copy that has started on the loaded data. */
export async function compareLoad(run: OperationRun, task: Task, loader: ServicePolicy, load: Load): Promise<void> {
  const restored = await dumpWhenReady(run, task, loader, load);
  await finishScratchTask(run, task);
  await stopScratchService(run);
  if (load.inventory.format === undefined && (await isIgnoredByRedis(run))) return refuseLoss(run, IGNORED_BY_REDIS);
  const { inventory, failure } = restored;
  const missing = load.inventory.missingFrom(inventory);
  if (missing.length > 0 && failure !== undefined) return judgeFailedDump(run, load, failure);
  if (missing.length > 0) await judgeDifference(run, loader, load, inventory);
  await noteRoles(run, load, inventory);
  if (!load.inventory.isItemizedLike(inventory)) {
    const sizes = `The dump has ${load.inventory.sizeBytes} bytes, and one of the restored data ${inventory.sizeBytes}`;
    const advice = missing.length > 0 ? '. That is less, so check the data' : '';
    return noteUncompared(run, load, `it cannot read this format. ${sizes}${advice}`);
  }
  if (load.doubt?.isHidden !== true) return;
  const risk = `Skep has counted rows and objects, but values may be wrong: the restore command ${load.doubt.problem}`;
  await run.save({ notes: [`${risk}. ${load.doubt.remedy}.`] });
}

/** `reason` continues "because". */
export function noteUncompared(run: OperationRun, { doubt }: Load, reason: string): Promise<void> {
  const risk = doubt ? ` Data may be missing: the restore command ${doubt.problem}. ${doubt.remedy}.` : '';
  return run.save({ notes: [`Skep has not compared the restored content with the dump, because ${reason}.${risk}`] });
}

async function judgeFailedDump(run: OperationRun, load: Load, failure: string): Promise<void> {
  if (NO_DATABASE.test(failure)) return refuseLoss(run, { problem: 'did not create the database', remedy: CORRECT });
  if (!(await hasStagedData(run))) return refuseLoss(run, { problem: 'left the volume empty', remedy: CORRECT });
  const causes = 'Either data is missing, or that command needs the network. Check the data';
  await noteUncompared(run, load, `the dump command, in a copy of the service, ${failure}. ${causes}`);
}

/** If the loader has reported no error, the command or the server has removed the data. That is only named. */
async function judgeDifference(
  run: OperationRun,
  loader: ServicePolicy,
  load: Load,
  restored: Inventory,
): Promise<void> {
  const { inventory, doubt } = load;
  const lack = run.quote(summarize(inventory.missingFrom(restored)));
  const lacksObjects = inventory.objectsMissingFrom(restored).length > 0;
  if (doubt !== undefined && (doubt.isHidden || lacksObjects)) {
    return refuseLoss(run, { problem: `left out ${lack}, and ${doubt.problem}`, remedy: doubt.remedy });
  }
  if (lacksObjects && inventory.hasRows && !restored.hasRows) {
    return refuseLoss(run, { problem: `loaded no row, and left out ${lack}`, remedy: CORRECT });
  }
  if (await isLikeNew(run, restored, loader, load)) {
    return refuseLoss(run, { problem: `loaded nothing, so the result lacks ${lack}`, remedy: CORRECT });
  }
  // Sizes also differ after a good load, so the result only gives both.
  if (!inventory.isItemizedLike(restored)) return;
  const causes = 'the restore command leaves that out on purpose, it has expired, or the dump command has changed';
  await run.save({ notes: [`The restored data lacks a part of the dump: ${lack}. It is lost, unless ${causes}.`] });
}

/** MySQL loads an object without the account that it runs as, and reports no error until the object is used. */
export async function noteDefiners(run: OperationRun, { spec }: Service, { inventory, source }: Load): Promise<void> {
  const known = new Set(['root', ...[source, ...spec.task.container.env].join(' ').split(/[^\w.-]+/)]);
  const accounts = [...inventory.definers].filter((account) => !known.has(account));
  if (accounts.length === 0) return;
  const problem = 'Views, triggers or routines in the dump run as accounts that it does not contain';
  await run.save({ notes: [`${problem}: ${run.quote(summarize(accounts))}. Create those that the server lacks.`] });
}

async function noteRoles(run: OperationRun, { inventory, source }: Load, restored: Inventory): Promise<void> {
  const roles = [...inventory.roles].filter((role) => !restored.roles.has(role));
  if (roles.length === 0 || !inventory.isItemizedLike(restored) || DROPS_ROLES.test(source)) return;
  const problem = 'The restored data lacks the ownership and privileges that the dump gives to these roles';
  await run.save({ notes: [`${problem}: ${run.quote(summarize(roles))}. Grant those that you need.`] });
}

function summarize(items: readonly string[]): string {
  const more = items.length - SHOWN_ITEMS_MAX;
  return `${items.slice(0, SHOWN_ITEMS_MAX).join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
}

/** Whether the data has nothing that the service does not create on an empty volume. */
async function isLikeNew(run: OperationRun, restored: Inventory, loader: ServicePolicy, load: Load): Promise<boolean> {
  try {
    const task = await startScratchService(run, loader.service, 'blank');
    const { inventory, failure } = await dumpWhenReady(run, task, loader, load);
    return failure === undefined && restored.missingFrom(inventory).length === 0;
  } catch (error) {
    if (error instanceof OperationFailure) return false;
    throw error;
  } finally {
    await stopScratchService(run);
  }
}

async function dumpWhenReady(run: OperationRun, task: Task, loader: ServicePolicy, load: Load): Promise<Redump> {
  const limitMs = Math.max(DUMP_MS_MIN, load.durationMs * DUMP_TIME_FACTOR);
  const attempt = (): Promise<Redump> => dumpCopy(run, task, loader.policy.dumpCommand, limitMs);
  const state = await stateOf(run, task);
  let redump: Redump | undefined;
  const isFinal = async (): Promise<boolean> => {
    redump = await attempt();
    return redump.failure === undefined || state?.hasHealthCheck !== false;
  };
  await run.waitUntil(isFinal, READY_WAIT_MS_MAX, READY_POLL_MS);
  return redump ?? attempt();
}

async function dumpCopy(run: OperationRun, task: Task, command: readonly string[], limitMs: number): Promise<Redump> {
  const deadline = timeoutSignal(limitMs);
  const reader = new InventoryReader();
  run.reportWait('a dump of the restored data, to compare it');
  try {
    const signal = AbortSignal.any([run.signal, deadline]);
    for await (const chunk of dumpOutput(run, task, command, signal)) await reader.write(chunk);
    return { inventory: await reader.conclude() };
  } catch (error) {
    const late = deadline.aborted ? `did not end within ${Math.round(limitMs / 1_000)} s` : undefined;
    const failure = error instanceof DumpFailure ? error.problem : (late ?? (await describeExit(run, task)));
    if (failure === undefined) throw error;
    return { inventory: await reader.conclude(), failure };
  } finally {
    reader.destroy();
    run.reportWait(undefined);
  }
}

/** Undefined unless the copy has exited by itself. */
async function describeExit(run: OperationRun, task: Task): Promise<string | undefined> {
  const hasExited = !run.hasMissedNode() && (await stateOf(run, task))?.isRunning === false;
  return hasExited ? 'was cut off by the exit of that copy' : undefined;
}

function stateOf(run: OperationRun, { nodeId, status }: Task): ReturnType<VolumeNode['stateOf']> {
  return run.node(nodeId).stateOf(status.container?.containerId ?? '');
}
