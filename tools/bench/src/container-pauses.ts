import { type IncomingMessage, request } from 'node:http';
import { createInterface } from 'node:readline';
import { type EngineClient, eventually } from '@skep/testing';

const EVENT_TIMEOUT_MS = 10_000;

interface PauseEvent {
  readonly Action: 'pause' | 'unpause';
  readonly timeNano: number;
}

/** The seconds for which `act` keeps the engine's one service paused, by the engine's own clock. */
export async function timePause({ socketPath }: EngineClient, act: () => Promise<unknown>): Promise<number> {
  const filters = encodeURIComponent(JSON.stringify({ type: ['container'], event: ['pause', 'unpause'] }));
  const input = await new Promise<IncomingMessage>((resolve, reject) => {
    request({ socketPath, path: `/events?filters=${filters}`, agent: false }, resolve)
      .on('error', reject)
      .end();
  });
  const events: PauseEvent[] = [];
  createInterface({ input }).on('line', (line) => events.push(JSON.parse(line) as PauseEvent));
  try {
    await act();
    const what = 'the engine has paused and resumed the service';
    await eventually(() => events.at(-1)?.Action === 'unpause', { timeoutMs: EVENT_TIMEOUT_MS, what });
  } finally {
    input.destroy();
  }
  return events.reduce((sum, { Action, timeNano }) => sum + (Action === 'pause' ? -timeNano : timeNano), 0) / 1e9;
}
