import type { SessionResponse } from '@skep/contracts';
import type { DispatcherConnector } from './session-ports.ts';

/**
 * Wraps a connector to report which manager the node has its session with. `notice` gets the manager's address once the
 * node is registered, and undefined when the session ends. The sessions are not affected.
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
