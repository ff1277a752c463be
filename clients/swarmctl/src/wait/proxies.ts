import type { GetMaintenanceRequest, GetMaintenanceResponse } from '@skep/contracts';
import type { Terminal } from '../cli/terminal.ts';
import type { Connection } from '../client/connection.ts';
import { READ } from '../client/listing.ts';
import { poll } from './poll.ts';

/** Returns the leader's answer once no further proxy is expected to confirm, or the time is up. */
export function waitForProxies(
  { stacks }: Connection,
  request: GetMaintenanceRequest,
  timeoutMs: number,
  terminal: Terminal,
): Promise<GetMaintenanceResponse> {
  const endsAtMs = performance.now() + (timeoutMs || Number.POSITIVE_INFINITY);
  return poll(terminal, timeoutMs, async () => {
    const answer = await stacks.getMaintenance(request, READ);
    return answer.unconfirmed.some(({ expected }) => expected) && performance.now() < endsAtMs ? undefined : answer;
  });
}
