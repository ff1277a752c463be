import type { SessionResponse } from '@skep/contracts';
import type { DispatcherConnector } from '../session/session-ports.ts';

/**
 * A connector that tells which manager the node has its session with: its address once that has registered the node,
 * and undefined when the session ends. Changes nothing about the sessions.
 */
export function noticingLeader(
  connector: DispatcherConnector,
  notice: (leaderAddress: string | undefined) => void,
): DispatcherConnector {
  return {
    connect: (address) => {
      const stream = connector.connect(address);
      return {
        write: (request) => stream.write(request),
        responses: watched(stream.responses, () => notice(address)),
        cancel: () => {
          notice(undefined);
          stream.cancel();
        },
      };
    },
  };
}

async function* watched(
  responses: AsyncIterable<SessionResponse>,
  onRegistered: () => void,
): AsyncGenerator<SessionResponse> {
  for await (const response of responses) {
    if (response.kind === 'registered') onRegistered();
    yield response;
  }
}
