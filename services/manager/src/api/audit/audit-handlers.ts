import type { AuditMethods } from '@skep/contracts';
import type { RpcHandlers } from '@skep/ports';
import type { StoreAction } from '@skep/store';
import type { StoreAccess } from '../base/store-access.ts';
import type { AuditLog } from '../../audit/audit-log.ts';

/** A list shows what this manager has just recorded, unless the leader is slower than this. */
const FLUSH_WAIT_MS = 1_000;

export function auditHandlers(access: StoreAccess, audit: Pick<AuditLog, 'flushed'>): RpcHandlers<AuditMethods> {
  return {
    listAuditRecords: async (request, context) => {
      const { user, sinceAtMs = 0 } = request;
      await audit.flushed(FLUSH_WAIT_MS);
      const page = await access.readPage(context, { ...request, pageSize: 0 });
      const { items, nextPageToken } = page.cut(
        page.view.list('audit'),
        (record) =>
          record.atMs >= sinceAtMs && (user === undefined || record.user.toLowerCase() === user.toLowerCase()),
      );
      return { records: items, nextPageToken, ...access.mark(request) };
    },

    appendAuditRecords: ({ records }, context) =>
      access.write(context, (view) => {
        const actions = records
          .filter(({ id }) => view.get('audit', id) === undefined)
          .map((object): StoreAction => ({ action: 'create', kind: 'audit', object }));
        if (actions.length === 0) return { kind: 'unchanged', result: {} };
        return { kind: 'change', change: { preconditions: [], actions }, result: () => ({}) };
      }),
  };
}
