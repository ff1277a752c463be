import type { FailingRoutes } from '@skep/contracts';

const NAMES_SHOWN_MAX = 3;

/** The title has no full stop, and the reason is whole sentences. */
export function describeFailingRoutes(
  serviceName: string,
  { names, sinceAtMs, requestCount, failedCount, precededBy, probeStatus }: FailingRoutes,
): { readonly title: string; readonly reason: string } {
  const routes = names.slice(0, NAMES_SHOWN_MAX).join(', ');
  if (probeStatus !== undefined) {
    return {
      title: `${serviceName} answers ${probeStatus} on ${routes}`,
      reason: `The proxy's own request has been failing since ${precededBy} failed. It is repeated every minute.`,
    };
  }
  const minute = new Date(sinceAtMs).toISOString().slice(0, 16).replace('T', ' ');
  const cause = precededBy === '' ? '' : ` That came just after ${precededBy}.`;
  return {
    title: `${serviceName} mostly answers 5xx on ${routes}`,
    reason: `${failedCount} of ${requestCount} requests failed in the first minute, from ${minute} UTC.${cause}`,
  };
}
