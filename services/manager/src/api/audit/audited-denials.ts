// Records the denials of the services for nodes, whether an access rule or a handler refuses the call.
import { type Authorise, type CallContext, RpcError, type RpcHandlers } from '@skep/ports';
import type { AuditLog } from './audit-log.ts';

type Audit = Pick<AuditLog, 'recordDenial'>;
type Handler = (request: unknown, context: CallContext, out?: unknown) => unknown;

export function withAuditedDenials<Methods>(handlers: RpcHandlers<Methods>, audit: Audit): RpcHandlers<Methods> {
  const watched = Object.entries(handlers as Readonly<Record<string, Handler>>).map(([name, run]) => {
    const handler: Handler = (request, context, out) => watch(audit, context, name, () => run(request, context, out));
    return [name, handler];
  });
  return Object.fromEntries(watched) as RpcHandlers<Methods>;
}

export function auditedAuthorise(authorise: Authorise, audit: Audit): Authorise {
  return (caller, method, context) => watch(audit, context, method, () => authorise(caller, method, context));
}

/** Keeps a synchronous result synchronous, so that the server need not wait before it decodes the request. */
function watch<T>(audit: Audit, context: CallContext, action: string, run: () => T): T {
  const rethrow = (error: unknown): never => {
    const isDenial = error instanceof RpcError && error.code === 'permission-denied';
    if (isDenial) audit.recordDenial(context, action, error.message);
    throw error;
  };
  try {
    const result = run();
    return result instanceof Promise ? (result.catch(rethrow) as T) : result;
  } catch (error) {
    return rethrow(error);
  }
}
