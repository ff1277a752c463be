import type { WatchVolumeOperationResponse } from '@skep/contracts';

/**
 * The running operations of these volumes and the newest one, with those that overlapped it, such as the verifications
 * of one backup's parts. `read` gives a volume's latest. It is called for one at a time, as a page has few open calls.
 */
export async function readLatestOperations(
  volumes: readonly string[],
  read: (volume: string) => Promise<WatchVolumeOperationResponse | undefined>,
): Promise<readonly WatchVolumeOperationResponse[]> {
  const found = new Map<string, WatchVolumeOperationResponse>();
  const busy = new Set<string>();
  for (const volume of volumes) {
    const progress = busy.has(volume) ? undefined : await read(volume);
    if (progress === undefined) continue;
    const { operation } = progress;
    found.set(operation.id, progress);
    if (operation.state === 'running') for (const name of operation.volumes) busy.add(name);
  }
  const all = [...found.values()];
  const newestAtMs = Math.max(...all.map(({ operation }) => operation.startedAtMs));
  return all.filter(({ operation }) => operation.state === 'running' || operation.endedAtMs >= newestAtMs);
}
