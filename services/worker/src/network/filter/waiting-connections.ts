import type { IprouteHost } from '@skep/adapter-iproute';
import type { Clock, ContainerInspection } from '@skep/ports';

/**
 * How long a container may take to accept its queued connections before it is stopped anyway. On a machine without a
 * free CPU this has taken hundreds of milliseconds, and a hung program never does it.
 */
const WAIT_MAX_MS = 2_000;
const CHECK_PERIOD_MS = 20;
/**
 * How long a container with ports but no health check may take to listen before it gets traffic anyway. A program that
 * needs longer should have a health check.
 */
const LISTEN_MAX_MS = 2_000;

/**
 * Resolves once the node sends no new connections to a process's network namespace and its accept queues are empty, or
 * on timeout.
 */
export async function whenAcceptQueuesEmpty(
  host: IprouteHost,
  clock: Clock,
  { pid, isBackend }: { readonly pid: number; readonly isBackend: () => boolean },
  signal: AbortSignal,
): Promise<void> {
  const deadlineMs = clock.monotonicMs() + WAIT_MAX_MS;
  while (!signal.aborted && clock.monotonicMs() < deadlineMs) {
    if (!isBackend() && (await host.waitingConnections(pid)) === 0) return;
    await clock.sleep(CHECK_PERIOD_MS, signal);
  }
}

/**
 * Resolves once a container without a health check listens, or on timeout, so that its first connections are not
 * refused. Callers skip this for containers without ports.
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
