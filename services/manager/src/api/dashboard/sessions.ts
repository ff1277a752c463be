import type { DashboardSession } from '@skep/contracts';
import { type Caller, type Clock, ownCall, RpcError } from '@skep/ports';
import { createSessionToken, sessionIdOf } from '../operator/base/session-tokens.ts';
import type { ActiveCluster } from '../docker/backend.ts';

const SESSION_VALIDITY_MS = 12 * 60 * 60_000;

/** Where a request comes from. */
export interface Visitor {
  /** The page's origin, as the browser states it. */
  readonly origin: string;
  readonly remoteAddress: string;
  readonly signal: AbortSignal;
}

/** Logs browsers in and out. */
export class Sessions {
  private readonly cluster: ActiveCluster;
  private readonly clock: Clock;

  constructor(cluster: ActiveCluster, clock: Clock) {
    this.cluster = cluster;
    this.clock = clock;
  }

  /** Uses up a link's token, and returns that of a new session. Rejects with RpcError. */
  async logIn(linkToken: string, visitor: Visitor): Promise<string> {
    const { api, guard, audit } = this.cluster;
    const refusal = 'This login link was already used, or has expired. Run "swarmctl dashboard" for a new one.';
    const link = await this.find(linkToken, '', visitor, refusal);
    const context = { ...visitor, caller: callerOf(link, visitor) };
    await guard.authenticate(context, 'The dashboard');
    const { token, id } = createSessionToken();
    const added = { ...link, id, origin: visitor.origin, expiresAtMs: this.clock.wallTimeMs() + SESSION_VALIDITY_MS };
    await api.Dashboard.replaceSession({ removedId: link.id, added }, ownCall(visitor.signal)).catch(
      (error: unknown) => {
        throw error instanceof RpcError && error.code === 'not-found'
          ? new RpcError('unauthenticated', refusal)
          : error;
      },
    );
    audit.record(context, { action: 'login', objectKind: 'session', objectName: '', outcome: 'succeeded' });
    return token;
  }

  /** The session of a token, if it was made for the visitor's origin. Rejects with RpcError. */
  resume(token: string, visitor: Visitor): Promise<DashboardSession> {
    return this.find(token, visitor.origin, visitor, 'The dashboard session has ended.');
  }

  isValid({ id }: DashboardSession): boolean {
    return (this.cluster.store.view.get('session', id)?.expiresAtMs ?? 0) > this.clock.wallTimeMs();
  }

  async logOut({ id }: DashboardSession, signal: AbortSignal): Promise<void> {
    await this.cluster.api.Dashboard.replaceSession({ removedId: id }, ownCall(signal));
  }

  private async find(token: string, origin: string, visitor: Visitor, refusal: string): Promise<DashboardSession> {
    const { store, api, audit } = this.cluster;
    const lookUp = (): DashboardSession | undefined => {
      const session = store.view.get('session', sessionIdOf(token));
      return session?.origin === origin && this.isValid(session) ? session : undefined;
    };
    const known = lookUp();
    if (known !== undefined) return known;
    const anonymous = { ...visitor, caller: { kind: 'anonymous' } } as const;
    audit.throttle(anonymous, 'login');
    // A linearizable read, because this replica may be behind.
    await api.Users.getCaller({}, ownCall(visitor.signal));
    const current = lookUp();
    if (current !== undefined) return current;
    audit.recordRefusal(anonymous, { action: 'login', objectKind: 'session', objectName: '', reason: refusal });
    throw new RpcError('unauthenticated', refusal);
  }
}

export function callerOf(
  { userId, certificateFingerprint }: DashboardSession,
  { remoteAddress: address }: Visitor,
): Caller {
  return userId === ''
    ? { kind: 'local', address }
    : { kind: 'user', userId, fingerprint: certificateFingerprint, address };
}
