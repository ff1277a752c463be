import { toEditableFile } from '@skep/dashboard-model';
import { cluster } from './cluster.ts';
import { listFiles } from './polling.ts';
import { call, CallError } from './socket.ts';

export interface RecordedFile {
  /** Empty if no revision has a file. */
  readonly text: string;
  /** 0 without revisions. */
  readonly newestNumber: number;
  readonly notes: readonly string[];
}

/** The stack's newest Compose file that was not rolled back, ready to be deployed again. */
export async function loadRecordedFile(stack: string): Promise<RecordedFile> {
  const { revisions } = await call('listRevisions', { stack });
  const newestNumber = revisions[0]?.number ?? 0;
  const preferred = revisions.toSorted((a, b) => Number(a.rolledBack === true) - Number(b.rolledBack === true));
  for (const { number } of preferred) {
    const found = await call('getRevisionFile', { stack, number }).catch((error: unknown) => {
      if (!(error instanceof CallError) || error.code !== 'failed-precondition') throw error;
    });
    if (found === undefined) continue;
    const [{ stringify }, secrets, configs] = await Promise.all([
      import('yaml'),
      listFiles('secret'),
      listFiles('config'),
    ]);
    const services = [...cluster().services.values()].filter((service) => service.stack === stack);
    const { model, notes } = toEditableFile(found.file, {
      ...{ stack, secrets, configs },
      images: new Map(services.map(({ name, image }) => [name, image])),
      usedFileIds: new Set(services.flatMap(({ fileIds }) => fileIds)),
    });
    const origin = `This is the file of revision ${number}, with its variables filled in. Write $$ for a dollar sign.`;
    const gap = number === newestNumber ? [] : ['Later revisions were rolled back, or have no file.'];
    const text = stringify(model, { aliasDuplicateObjects: false, lineWidth: 0, compat: 'yaml-1.1' });
    return { text, newestNumber, notes: [origin, ...gap, ...notes] };
  }
  return { text: '', newestNumber, notes: ['No Compose file of this stack is recorded. Paste it here.'] };
}
