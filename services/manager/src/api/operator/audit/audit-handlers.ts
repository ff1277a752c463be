import type { AuditMethods, AuditRecord } from '@skep/contracts';
import type { RpcHandlers } from '@skep/ports';
import type { StoreAction } from '@skep/store';
import { mergeById, PAGE_SIZE_MAX } from '../base/paging.ts';
import type { StoreAccess } from '../base/store-access.ts';
import { type AuditLog, timeOfRecordId } from '../../audit/audit-log.ts';
import { HistoryReader, type HistorySources } from '../../../monitoring/history/history-reader.ts';
import { readPastAuditRecords } from '../../../monitoring/history/past-audit-records.ts';

/** A list shows what this manager has just recorded, unless the leader is slower than this. */
const FLUSH_WAIT_MS = 1_000;

export function auditHandlers(
  access: StoreAccess,
  audit: Pick<AuditLog, 'flushed'>,
  history: HistorySources,
): RpcHandlers<AuditMethods> {
  return {
    listAuditRecords: async (request, context) => {
      const { user, sinceAtMs } = request;
      await audit.flushed(FLUSH_WAIT_MS);
      const page = await access.readPage(context, { ...request, pageSize: 0 });
      const accepts = (record: AuditRecord): boolean =>
        record.id > page.lastId &&
        record.atMs >= (sinceAtMs ?? 0) &&
        (user === undefined || record.user.toLowerCase() === user.toLowerCase());
      const stored = page.view.list('audit').filter(accepts);
      const { versionIndex } = page.view;
      const reader = new HistoryReader(history, context.signal);
      const archived =
        sinceAtMs === undefined
          ? []
          : await readPastAuditRecords(reader, {
              sinceAtMs: Math.max(sinceAtMs, timeOfRecordId(page.lastId)),
              accepts: (record) => accepts(record) && record.meta.versionIndex <= versionIndex,
              limit: PAGE_SIZE_MAX + 1,
            });
      const { items, nextPageToken } = page.cut(mergeById([archived, stored]));
      const warning = reader.takeWarning();
      return { records: items, nextPageToken, ...access.mark(request), ...(warning !== '' && { warning }) };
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
