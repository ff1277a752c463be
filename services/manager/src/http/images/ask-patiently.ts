import type { EnginePool, PoolAnswers } from '../../pool/engine-pool.ts';
import type { NodeEngine } from '../../pool/node-engine.ts';
import type { DockerCall } from '../docker-call.ts';

const PING_DEADLINE_MS = 5_000;
const WORK_DEADLINE_MS = 60 * 60_000;

/**
 * Asks every engine for something that may take minutes, but waits only for those that answer a ping first. Nodes
 * without an answer are reported in Warning headers, if the response has not begun.
 */
export async function askPatiently<T>(
  pool: EnginePool,
  call: DockerCall,
  ask: (engine: NodeEngine, signal: AbortSignal) => Promise<T>,
): Promise<PoolAnswers<T>> {
  const result = await pool.askAll(
    async (engine, signal) => {
      await ping(engine, signal);
      return ask(engine, signal);
    },
    call.signal,
    WORK_DEADLINE_MS,
  );
  if (!call.response.headersSent) call.warn(result.silent.map(({ warning }) => warning));
  return result;
}

/** Rejects with DockerError when the engine does not answer soon. */
export async function ping(engine: NodeEngine, within: AbortSignal): Promise<void> {
  const signal = AbortSignal.any([within, AbortSignal.timeout(PING_DEADLINE_MS)]);
  await engine.json({ method: 'HEAD', path: '/_ping', signal });
}
