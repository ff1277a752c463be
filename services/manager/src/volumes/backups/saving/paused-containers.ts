import { deepEqual } from '@skep/objects';
import { timeoutSignal } from '@skep/ports';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import { Interruption } from '../../local-volumes/operation-errors.ts';
import { allSettled, type OperationGroup } from '../../local-volumes/operations/operation-group.ts';
import type { OperationRun } from '../../local-volumes/operations/operation-run.ts';
import { BACKUP_STATE } from '../../local-volumes/operations/operation-state.ts';

const ANSWER_DEADLINE_MS = 30_000;

/** Does the work while every container with the volumes of these parts is paused. It must be their turn. */
export async function whilePaused<T>(
  group: OperationGroup,
  parts: readonly OperationRun[],
  work: () => Promise<T>,
): Promise<T> {
  const found = new Map(await group.each(async (run) => [run, await usersOf(run)] as const, parts));
  // One that somebody else has paused stays paused. So does one that another part pauses.
  const running = [...found].flatMap(([run, users]) =>
    users.flatMap(({ id, paused }) => (paused ? [] : [[id, run] as const])),
  );
  const pausers = new Map(running);
  const idsOf = (run: OperationRun): string[] => [...pausers.keys()].filter((id) => pausers.get(id) === run);
  // Recorded first, so that the next leader can unpause them.
  await group.save((run) => ({ phase: 'final-copy', parameters: BACKUP_STATE.write({ pausedIds: idsOf(run) }) }));
  try {
    await group.each((run) => allSettled(idsOf(run).map((id) => post(engineOf(run), id, 'pause'))), parts);
    const result = await work();
    await group.each(async (run) => {
      const expected = found.get(run)?.map(({ id }) => ({ id, paused: true }));
      if (!deepEqual(await usersOf(run), expected))
        throw new Interruption('a container ran with the volume during the copy');
    }, parts);
    return result;
  } finally {
    // If this fails, the next attempt or the cleanup does it.
    await Promise.allSettled(parts.map(unpauseUsers));
  }
}

async function usersOf(run: OperationRun): Promise<readonly { readonly id: string; readonly paused: boolean }[]> {
  const { sourceNodeId, volumes } = run.operation;
  const ids = (await run.node(sourceNodeId).usersOf(volumes)).map(({ id }) => id).sort();
  return Promise.all(ids.map(async (id) => ({ id, paused: await isPaused(engineOf(run), id) })));
}

function engineOf({ context, operation }: OperationRun): NodeEngine {
  return context.pool.engine(operation.sourceNodeId);
}

/** Unpauses the containers that the backup paused. Needs neither leadership nor a live operation. */
export async function unpauseUsers(run: OperationRun): Promise<void> {
  const { sourceNodeId } = run.operation;
  const ids = BACKUP_STATE.read(run.operation).pausedIds;
  if (ids.length === 0 || run.view.get('node', sourceNodeId) === undefined) return;
  const engine = engineOf(run);
  await Promise.all(
    ids.map(async (id) => {
      if (await isPaused(engine, id)) await post(engine, id, 'unpause');
    }),
  );
}

async function isPaused(engine: NodeEngine, id: string): Promise<boolean> {
  const request = { path: `/containers/${id}/json`, signal: timeoutSignal(ANSWER_DEADLINE_MS) };
  return (await engine.find<{ State: { Paused: boolean } }>(request))?.State.Paused === true;
}

async function post(engine: NodeEngine, id: string, verb: 'pause' | 'unpause'): Promise<void> {
  await engine.find({
    method: 'POST',
    path: `/containers/${id}/${verb}`,
    signal: timeoutSignal(ANSWER_DEADLINE_MS),
  });
}
