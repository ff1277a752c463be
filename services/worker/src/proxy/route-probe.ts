// The requests that judge a release. They enter by a socket that only root can reach, so no visitor can pass for one.
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { timeoutSignal } from '@skep/ports';
import type { CheckedRoute } from './checked-plan.ts';
import { requestRules, section } from './render/render-common.ts';
import { routeIdOf } from './render/render-maps.ts';
import { probeRules } from './render/routing-rules.ts';

const PROBE_SOCKET = 'probe.sock';
/** Longer than a route's default timeout, so that the 504 for a task that hangs is still seen. */
const REQUEST_TIMEOUT_MS = 70_000;

/** The frontend that takes probes. It neither logs nor counts them. */
export function renderProbeFrontend(routes: readonly CheckedRoute[]): string {
  return section('frontend probe', [
    `bind unix@${PROBE_SOCKET} mode 600`,
    `timeout client ${REQUEST_TIMEOUT_MS}`,
    ...requestRules(probeRules(routes)),
    'use_backend %[var(txn.pool)]',
  ]);
}

/** Resolves with the status of one GET. */
export async function requestRoute(runDirectory: string, route: CheckedRoute, path: string): Promise<number> {
  const request = get({
    socketPath: `${runDirectory}/${PROBE_SOCKET}`,
    path,
    headers: {
      host: route.host.replace('*', 'skep-probe'),
      'user-agent': 'skep-probe',
      'skep-route': routeIdOf(route),
    },
    agent: false,
    maxHeaderSize: 64 * 1024,
    signal: timeoutSignal(REQUEST_TIMEOUT_MS),
  });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  response.destroy();
  return response.statusCode ?? 0;
}
