import { type FileHandle, chown, open, readFile, stat } from 'node:fs/promises';

/**
 * Replaces the text of the resolv.conf that the engine made for a running container. In place, because the container
 * has this very file mounted.
 *
 * The worker often cannot write to `path` itself: its systemd unit makes the file system read-only, and in a container
 * the engine's directory is not mounted. So the file is opened as the container's parent process sees it. That is the
 * engine's shim, which had to see the file to mount it. Nothing that the container controls is on that path.
 */
export async function replaceEngineResolvConf(containerPid: number, path: string, text: string): Promise<void> {
  const parentPid = /^PPid:\s+(\d+)$/m.exec(await readFile(`/proc/${containerPid}/status`, 'utf8'))?.[1];
  const reached = `/proc/${parentPid}/root${path}`;
  if ((await readFile(reached, 'utf8')) === text) return;
  const file = await openForWriting(reached);
  try {
    // Not truncated first: a lookup at this moment would find no name server.
    const { bytesWritten } = await file.write(text, 0);
    await file.truncate(bytesWritten);
  } finally {
    await file.close();
  }
}

/** With userns-remap the file belongs to the remapped root. The worker may change owners, but not override modes. */
async function openForWriting(path: string): Promise<FileHandle> {
  const { uid, gid } = await stat(path);
  const ownUid = process.getuid?.() ?? uid;
  if (uid === ownUid) return await open(path, 'r+');
  await chown(path, ownUid, gid);
  try {
    return await open(path, 'r+');
  } finally {
    await chown(path, uid, gid);
  }
}
