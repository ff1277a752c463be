import { hasRole, type Principal } from '@skep/access';
import { Permits } from '@skep/adapter-system';
import { RpcError } from '@skep/ports';

/** Calls that wait for their turn. The numbers are those of all callers who are not admins, together. */
const RUNNING_MAX = {
  /** Half of what the leader runs at a time for one other manager. */
  calls: 512,
  /** A node takes 16 requests of the leader at a time, and tunnels need some of them. */
  'node-requests': 6,
} as const;

/** Streams can last for days, so one too many is refused. */
export const OPEN_MAX = {
  streams: { perUser: 1_000, total: 4_000, what: 'open streams' },
  'log-streams': { perUser: 64, total: 128, what: 'open log streams' },
} as const;

export type Quota = keyof typeof RUNNING_MAX | keyof typeof OPEN_MAX;

/** Limits callers who are not admins to a part of each shared resource, so that they cannot lock an admin out. */
export class CallQuotas {
  private readonly permits = {
    calls: new Permits(RUNNING_MAX.calls),
    'node-requests': new Permits(RUNNING_MAX['node-requests']),
  };
  /** The number of open streams by quota, and by quota and user. */
  private readonly open = new Map<string, number>();

  hold<T>(quota: Quota, principal: Principal, signal: AbortSignal, run: () => Promise<T>): Promise<T> {
    if (hasRole(principal, 'admin')) return run();
    if (quota === 'calls' || quota === 'node-requests') return this.permits[quota].hold(signal, run);
    const { perUser, total, what } = OPEN_MAX[quota];
    const ownKey = `${quota} ${principal.name}`;
    if ((this.open.get(ownKey) ?? 0) >= perUser) {
      throw exhausted(`${principal.name} has ${perUser} ${what}, which is the limit. Close one and try again.`);
    }
    if ((this.open.get(quota) ?? 0) >= total) {
      throw exhausted(`Users who are not admins have ${total} ${what}, which is the limit. Try again later.`);
    }
    this.count([quota, ownKey], 1);
    return run().finally(() => this.count([quota, ownKey], -1));
  }

  private count(keys: readonly string[], change: number): void {
    for (const key of keys) {
      const count = (this.open.get(key) ?? 0) + change;
      if (count === 0) this.open.delete(key);
      else this.open.set(key, count);
    }
  }
}

function exhausted(message: string): RpcError {
  return new RpcError('resource-exhausted', message);
}
