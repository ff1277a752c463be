import type { SeededRandom } from '@skep/base';
import { OPERATOR_METHODS, type OperatorServices } from '@skep/manager/leadership';
import { type CallContext, type Caller, type RpcClient, RpcError } from '@skep/ports';
import type { Findings, SimProcess, SimScheduler } from '@skep/testing/simulation';
import type { PlaneLeaders } from './plane-leaders.ts';

const TRANSIT_MS_MAX = 20;
const ELECTION_POLL_MS = 100;

/** Only the methods with one response work. */
export type ApiClient = { readonly [S in keyof OperatorServices]: RpcClient<OperatorServices[S]> };

export interface ApiClientDependencies {
  readonly scheduler: SimScheduler;
  readonly random: SeededRandom;
  /** The callers'. */
  readonly process: SimProcess;
  readonly leaders: PlaneLeaders;
  readonly findings: Findings;
  readonly caller: Caller;
}

interface Method {
  readonly service: string;
  readonly name: string;
  readonly isRead: boolean;
}

type Handlers = Readonly<Record<string, Record<string, (request: unknown, context: CallContext) => Promise<unknown>>>>;

/** The operator API as a user reaches it through a manager that forwards each call to the leader. */
export function createApiClient(parts: ApiClientDependencies): ApiClient {
  const services = Object.entries(OPERATOR_METHODS).map(([service, rows]) => {
    const methods = Object.entries<{ readonly effect: string }>(rows).map(([name, { effect }]) => [
      name,
      (request: unknown, { deadlineMs }: { readonly deadlineMs: number }) =>
        call(parts, { service, name, isRead: effect === 'read' }, request, deadlineMs),
    ]);
    return [service, Object.fromEntries(methods) as object];
  });
  return Object.fromEntries(services) as ApiClient;
}

function call(parts: ApiClientDependencies, method: Method, request: unknown, deadlineMs: number): Promise<unknown> {
  const { scheduler, random, process, leaders, findings, caller } = parts;
  const { promise, resolve, reject } = Promise.withResolvers<unknown>();
  const ended = new AbortController();
  const deadline = scheduler.schedule(deadlineMs, process, () => {
    reject(new RpcError('deadline-exceeded', 'The manager did not answer in time.'));
    scheduler.schedule(0, leaders.leader?.process, () => ended.abort());
  });
  const answer = (settle: () => void): void => {
    if (deadline.run === undefined) return;
    deadline.run = undefined;
    scheduler.schedule(random.nextFloat() * TRANSIT_MS_MAX, process, settle);
  };
  const send = (): void => {
    const { leader } = leaders;
    if (ended.signal.aborted) return;
    if (leader === undefined) return void scheduler.schedule(ELECTION_POLL_MS, process, send);
    const code = method.isRead ? 'unavailable' : 'unknown';
    leader.process.onDeath(() => answer(() => reject(new RpcError(code, 'The leader was lost during the call.'))));
    scheduler.schedule(random.nextFloat() * TRANSIT_MS_MAX, leader.process, () => {
      const context = { caller, signal: ended.signal, remoteAddress: 'local' };
      (leader.api as unknown as Handlers)[method.service]?.[method.name]?.(request, context).then(
        (response) => answer(() => resolve(response)),
        (error: unknown) => {
          if (error instanceof TypeError) findings.report('product-assertion', `${method.name}: ${error.stack}`);
          answer(() => reject(error instanceof RpcError ? error : new RpcError('internal', String(error))));
        },
      );
    });
  };
  send();
  return promise;
}
