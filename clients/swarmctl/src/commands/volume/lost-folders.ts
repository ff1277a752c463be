// Refills a lost node's volumes from the project's files, if they were first filled that way and have no backup.
import type { LocalVolume } from '@skep/contracts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { listVolumeBackups } from '../../client/backup-lists.ts';
import type { Connection } from '../../client/connection.ts';
import { listServices, READ } from '../../client/listing.ts';

/**
 * Releases the lost volumes that can be refilled, and returns the others. A volume is not released if another node has
 * a copy to adopt, or if its services have to wait for the lost node anyway.
 */
export async function refillFolders(
  { control, backups, volumePins }: Connection,
  lost: readonly LocalVolume[],
  terminal: Terminal,
): Promise<readonly LocalVolume[]> {
  const mounts = (await listServices(control)).flatMap(({ service }) => service.spec.task.container.mounts);
  const pathOf = ({ name }: LocalVolume): string | undefined =>
    mounts.find(({ source, project }) => source === name && project?.filesId)?.project?.path;
  const folders = lost.filter((one) => pathOf(one) && one.copies.every(({ nodeId }) => nodeId === one.nodeId));
  if (folders.length === 0) return lost;
  const hasRepository = (await control.getCluster({}, READ)).cluster.backups !== undefined;
  const unsaved: LocalVolume[] = [];
  for (const volume of lost) {
    // A pin that was restored with the cluster's state may not know of the later backups.
    const isSaved =
      volume.backedUpAtMs !== undefined ||
      (hasRepository && (await listVolumeBackups({ backups }, volume.name)).snapshots.length > 0);
    if (!isSaved) unsaved.push(volume);
  }
  const waiting = unsaved.flatMap((one) => (folders.includes(one) ? [] : one.services));
  const refilled = unsaved.filter(
    (one) => folders.includes(one) && !one.services.some((name) => waiting.includes(name)),
  );
  for (const volume of refilled) {
    const { name, hostname } = volume;
    await volumePins.releaseVolume({ name }, READ);
    warn(
      terminal,
      `${name} has no backup, so it is filled with the project's ${pathOf(volume)} again. What containers wrote ` +
        `there is only on node ${hostname}. If that returns, stop the volume's services, and run ` +
        `"swarmctl volume adopt ${name} ${hostname}" to go back to it.`,
    );
    printLine(terminal.out, name);
  }
  return lost.filter((one) => !refilled.includes(one));
}
