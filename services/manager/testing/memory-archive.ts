import { type Archive, type ArchiveEntry, comparePositions } from '@skep/ports';

/** An archive with one stream of each kind and no limits. It answers within a step of a virtual clock. */
export function memoryArchive(): Archive {
  const streams = new Map<string, ArchiveEntry[]>();
  return {
    keepsFullLogs: false,
    append: async (batches) => {
      for (const { stream, entries } of batches) {
        const stored = streams.get(stream.kind) ?? [];
        const last = stored.at(-1)?.position ?? [0, 0];
        streams.set(stream.kind, [...stored, ...entries.filter((one) => comparePositions(one.position, last) > 0)]);
      }
    },
    read: async ({ kind }, { after = [0, 0], before = [Infinity, 0], newestFirst, limit }) => {
      const found = (streams.get(kind) ?? []).filter(
        ({ position }) => comparePositions(position, after) > 0 && comparePositions(position, before) < 0,
      );
      return (newestFirst === true ? found.reverse() : found).slice(0, limit);
    },
    findTasks: async () => [],
    close: async () => undefined,
  };
}
