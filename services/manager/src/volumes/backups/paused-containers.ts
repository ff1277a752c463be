import { timeoutSignal } from '@skep/ports';
import type { NodeEngine } from '../../engines/pool/node-engine.ts';
import { Interruption } from '../local-volumes/operation-errors.ts';
import type { OperationRun } from '../local-volumes/operations/operation-run.ts';
import { BACKUP_STATE } from '../local-volumes/operations/operation-state.ts';
import { takeStopTurn } from '../local-volumes/operations/stop-turn.ts';

const ANSWER_DEADLINE_MS = 30_000;

/** Does the work while every container with the operation's volumes is paused. */
export async function whilePaused<T>(run: OperationRun, work: () => Promise<T>): Promise<T> {
  const { sourceNodeId, volumes } = run.operation;
  const engine = run.context.pool.engine(sourceNodeId);
  const users = async (): Promise<string[]> =>
    (await run.node(sourceNodeId).usersOf(volumes)).map(({ id }) => id).sort();
  await takeStopTurn(run, 'pause');
  const before = await users();
  // One that somebody else has paused stays paused.
  const paused = await Promise.all(before.map((id) => isPaused(engine, id)));
  const ids = before.filter((_, index) => paused[index] !== true);
  // Recorded first, so that the next leader can unpause them.
  await run.save({ phase: 'final-copy', parameters: BACKUP_STATE.write({ pausedIds: ids }) });
  try {
    for (const id of ids) await post(engine, id, 'pause');
    const result = await work();
    const stillPaused = await Promise.all(before.map((id) => isPaused(engine, id)));
    if (stillPaused.every(Boolean) && (await users()).join() === before.join()) return result;
    throw new Interruption('a container ran with the volume during the copy');
  } finally {
    // If this fails, the next attempt or the cleanup does it.
    await unpauseUsers(run).catch(() => undefined);
  }
}

/** Needs neither leadership nor a live operation. */
export async function unpauseUsers(run: OperationRun): Promise<void> {
  const { sourceNodeId } = run.operation;
  const ids = BACKUP_STATE.read(run.operation).pausedIds;
  if (ids.length === 0 || run.view.get('node', sourceNodeId) === undefined) return;
  const engine = run.context.pool.engine(sourceNodeId);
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
