import type { PoolAnswers } from '../../engines/pool/engine-pool.ts';
import type { NodeEngine } from '../../engines/pool/node-engine.ts';
import { type OperationCall, withDeadline } from './operation-call.ts';

const PING_DEADLINE_MS = 5_000;
const WORK_DEADLINE_MS = 60 * 60_000;

type Ask<T> = (engine: NodeEngine, signal: AbortSignal) => Promise<T>;

/** Asks every engine, and warns the client of each node that does not answer. */
export async function askEngines<T>(call: OperationCall, ask: Ask<T>, deadlineMs?: number): Promise<PoolAnswers<T>> {
  const result = await call.cluster.pool.askAll(ask, call.signal, deadlineMs);
  call.warn(result.silent.map(({ warning }) => warning));
  return result;
}

/** As `askEngines`, for work that may take minutes. It waits only for the engines that answer a ping first. */
export function askLiveEngines<T>(call: OperationCall, ask: Ask<T>): Promise<PoolAnswers<T>> {
  return askEngines(call, (engine, signal) => ping(call, engine).then(() => ask(engine, signal)), WORK_DEADLINE_MS);
}

/** Rejects with DockerError when the engine does not answer soon. */
export function ping(call: Pick<OperationCall, 'process'>, engine: NodeEngine): Promise<void> {
  return withDeadline(call, PING_DEADLINE_MS, (signal) => engine.json({ method: 'HEAD', path: '/_ping', signal }));
}
