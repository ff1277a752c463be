import type { CallContext, RpcHandlers } from '@skep/ports';
import { toRpcError } from '../operator/base/errors.ts';
import { type AuditLog, outcomeOf } from './audit-log.ts';

type Handler = (request: unknown, context: CallContext) => Promise<unknown>;

/**
 * Audits the methods of a local service, except its `get…` methods. They start and stop the manager's membership, so
 * the record goes to the audit log that exists afterwards, if any.
 */
export function withAudit<Methods>(
  handlers: RpcHandlers<Methods>,
  hostname: string,
  audit: () => AuditLog | undefined,
): RpcHandlers<Methods> {
  const wrap =
    (action: string, run: Handler): Handler =>
    async (request, context) => {
      const entry = { action, objectKind: 'node', objectName: hostname };
      try {
        const response = await run(request, context);
        audit()?.record(context, { ...entry, outcome: 'succeeded' });
        return response;
      } catch (error) {
        audit()?.record(context, { ...entry, ...outcomeOf(toRpcError(error)) });
        throw error;
      }
    };
  const entries = Object.entries(handlers as Readonly<Record<string, Handler>>);
  return Object.fromEntries(
    entries.map(([name, run]) => [name, name.startsWith('get') ? run : wrap(name, run)]),
  ) as RpcHandlers<Methods>;
}
