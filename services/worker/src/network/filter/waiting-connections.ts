import type { IprouteHost } from '@skep/adapter-iproute';
import type { Clock, ContainerInspection } from '@skep/ports';

/**
 * How long a program may take to take up what waits in its listeners' queues before its stop signal comes all the same.
 * On a machine without a free processor that has been some hundred milliseconds; a program that hangs never does.
 */
const WAIT_MAX_MS = 2_000;
const CHECK_PERIOD_MS = 20;
/**
 * How long a program that has ports and no health check may take to open one before it is sent connections all the
 * same. One that needs longer is for its health check to tell.
 */
const LISTEN_MAX_MS = 2_000;

/**
 * Resolves once the node leads no more connections to a process's network namespace and none waits there to be taken
 * up, or that takes too long.
 */
export async function whenNoneWaits(
  host: IprouteHost,
  clock: Clock,
  { pid, isLedTo }: { readonly pid: number; readonly isLedTo: () => boolean },
  signal: AbortSignal,
): Promise<void> {
  const deadlineMs = clock.monotonicMs() + WAIT_MAX_MS;
  while (!signal.aborted && clock.monotonicMs() < deadlineMs) {
    if (!isLedTo() && (await host.waitingConnections(pid)) === 0) return;
    await clock.sleep(CHECK_PERIOD_MS, signal);
  }
}

/**
 * Resolves once a container that has no health check listens, so that the first connections are not refused while its
 * program starts; or when that takes too long. Nobody waits for a container without ports.
 */
export async function whenListening(
  host: Pick<IprouteHost, 'isListening' | 'tcpSocketCount'>,
  clock: Clock,
  { pid, health }: Pick<ContainerInspection, 'pid' | 'health'>,
  signal: AbortSignal,
): Promise<void> {
  if (health !== 'none') return;
  const deadlineMs = clock.monotonicMs() + LISTEN_MAX_MS;
  let listedCount: number | undefined;
  while (!signal.aborted && clock.monotonicMs() < deadlineMs) {
    // Listing the sockets costs the kernel milliseconds or more, so it is repeated only when their number changes.
    const count = await host.tcpSocketCount(pid);
    if (count !== listedCount && (await host.isListening(pid)) !== false) return;
    listedCount = count;
    await clock.sleep(CHECK_PERIOD_MS, signal);
  }
}
