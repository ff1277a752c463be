import type { ListStackBackupsResponse, ListVolumeBackupsResponse } from '@skep/contracts';
import { readPages } from '@skep/deploy/control';
import type { Connection } from './connection.ts';
import { REPOSITORY_CALL } from './repository-call.ts';

/** All pages as one. An empty `stack` means all stacks. */
export async function listStackBackups(
  { stackBackups }: Pick<Connection, 'stackBackups'>,
  stack: string,
): Promise<ListStackBackupsResponse> {
  const pages = await readPages((pageToken) =>
    stackBackups.listStackBackups({ stack, pageSize: 0, pageToken }, REPOSITORY_CALL),
  );
  return { backups: pages.flatMap((page) => page.backups), failures: pages.flatMap((page) => page.failures) };
}

/** All pages as one. An empty `name` means all volumes. */
export async function listVolumeBackups(
  { backups }: Pick<Connection, 'backups'>,
  name: string,
): Promise<ListVolumeBackupsResponse> {
  const pages = await readPages((pageToken) =>
    backups.listVolumeBackups({ name, pageSize: 0, pageToken }, REPOSITORY_CALL),
  );
  return { snapshots: pages.flatMap((page) => page.snapshots), failures: pages.flatMap((page) => page.failures) };
}
