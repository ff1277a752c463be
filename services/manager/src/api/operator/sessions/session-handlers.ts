import type { DashboardMethods, DashboardSession, ReplaceSessionRequest } from '@skep/contracts';
import { BASE_PATH } from '@skep/dashboard-model';
import { EMPTY_META } from '@skep/objects';
import { type Clock, RpcError, type RpcHandlers } from '@skep/ports';
import type { StoreAction, StoreView } from '@skep/store';
import { machineTimeMs } from '../../../state/reconcile/timestamp-clock.ts';
import { certificateStatusOf } from '../../../routes/certificate-status.ts';
import { createSessionToken } from '../base/session-tokens.ts';
import type { StoreAccess, WritePlan } from '../base/store-access.ts';

const LINK_VALIDITY_MS = 15 * 60_000;
/** Links and sessions of one user. A new one replaces the oldest. */
const SESSIONS_PER_USER_MAX = 20;

export interface SessionDependencies {
  readonly clock: Clock;
  /** Opens this manager's dashboard port, and returns its host:port. Rejects with RpcError if it cannot be served. */
  readonly openDashboardPort: () => Promise<string>;
  /** Calls ReplaceSession as this manager. */
  readonly replaceSession: (request: ReplaceSessionRequest, signal: AbortSignal) => Promise<unknown>;
}

export function sessionHandlers(access: StoreAccess, dependencies: SessionDependencies): RpcHandlers<DashboardMethods> {
  const { clock } = dependencies;
  return {
    createLoginLink: async (_request, context) => {
      const { caller } = context;
      if (caller.kind !== 'user' && caller.kind !== 'local') {
        throw new RpcError('permission-denied', "A login link needs a user's bundle or a manager's local socket.");
      }
      const view = await access.read(context);
      const address = routedHostOf(view, machineTimeMs(clock)) ?? (await dependencies.openDashboardPort());
      const { token, id } = createSessionToken();
      const added: DashboardSession = {
        id,
        meta: EMPTY_META,
        userId: caller.kind === 'user' ? caller.userId : '',
        certificateFingerprint: caller.kind === 'user' ? caller.fingerprint : '',
        expiresAtMs: machineTimeMs(clock) + LINK_VALIDITY_MS,
        origin: '',
      };
      await dependencies.replaceSession({ added }, context.signal);
      // A fragment is not sent to the server, so no log has the token, and no link preview uses it up.
      return { url: `https://${address}${BASE_PATH}/#login=${token}`, expiresAtMs: added.expiresAtMs };
    },

    replaceSession: (request, context) =>
      access.write(context, (view) => planReplacement(view, request, machineTimeMs(clock))),
  };
}

/** The host of the dashboard's route, once a browser can use it. */
function routedHostOf(view: StoreView, nowMs: number): string | undefined {
  const { enabled = false, dashboard } = view.cluster()?.proxy ?? {};
  const isServed = enabled && dashboard !== undefined && certificateStatusOf(view, dashboard, nowMs).state === 'valid';
  return isServed ? dashboard.host : undefined;
}

function planReplacement(
  view: StoreView,
  { removedId, added }: ReplaceSessionRequest,
  nowMs: number,
): WritePlan<object> {
  if (removedId !== undefined && view.get('session', removedId) === undefined) {
    throw new RpcError('not-found', 'The session has ended.');
  }
  const others = view.list('session').filter(({ id }) => id !== removedId);
  const own = others.filter(({ userId }) => userId === added?.userId);
  const dropped = [
    ...others.filter(({ expiresAtMs }) => expiresAtMs <= nowMs),
    ...own.toSorted((a, b) => b.meta.versionIndex - a.meta.versionIndex).slice(SESSIONS_PER_USER_MAX - 1),
  ];
  const ids = new Set([...(removedId === undefined ? [] : [removedId]), ...dropped.map(({ id }) => id)]);
  const actions = [...ids].map((id): StoreAction => ({ action: 'remove', kind: 'session', id }));
  if (added !== undefined) actions.push({ action: 'create', kind: 'session', object: added });
  return { kind: 'change', change: { preconditions: [], actions }, result: () => ({}) };
}
