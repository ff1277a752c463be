import { EngineApi, parseReply } from '../api/engine-api.ts';
import { toEngineError } from '../api/engine-failure.ts';

/** Long enough to delete gigabytes of small files on a slow disk. */
const DEADLINE_MS = 10 * 60_000;

/** Removes the build cache that no build has used for so long. Resolves with the bytes freed. Throws EngineError. */
export async function pruneBuildCache(socketPath: string, unusedMs: number, signal: AbortSignal): Promise<number> {
  const api = new EngineApi(socketPath);
  try {
    const reply = await api.call({
      method: 'POST',
      path: '/build/prune',
      query: { all: '1', filters: JSON.stringify({ until: [`${unusedMs}ms`] }) },
      lane: 'call',
      deadlineMs: DEADLINE_MS,
      signal,
    });
    if (reply.status !== 200) throw toEngineError(reply, 'prune the build cache');
    return parseReply<{ readonly SpaceReclaimed?: number }>(reply).SpaceReclaimed ?? 0;
  } finally {
    api.close();
  }
}
