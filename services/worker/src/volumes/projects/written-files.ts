// Most files that a project mounts without ":ro" are only read. Their services can fail over until one is written.
import { createHash } from 'node:crypto';
import { constants } from 'node:fs';
import * as fs from 'node:fs/promises';
import { FILL_RECORD_NAME, WATCHED_BYTES_MAX } from '@skep/objects';
import { parseRecord } from './fill-record.ts';

/** Whether a single file's volume differs from what was copied into it. Rejects if its folder cannot be read. */
export async function isFileWritten(folder: string, clusterId: string): Promise<boolean> {
  const names = (await fs.readdir(folder)).filter((name) => !name.startsWith(FILL_RECORD_NAME));
  if (names.length === 0) return false;
  const record = parseRecord((await readSmall(`${folder}/${FILL_RECORD_NAME}`)).toString(), clusterId);
  if (record?.isNew === true) return false;
  const given = [...(record?.entries ?? []), ...(record?.pending ?? []).flatMap(({ after }) => after ?? [])]
    .filter(({ path }) => path === names[0] && !record?.adopted.includes(path))
    .filter((entry) => entry.kind === 'file');
  if (given.length === 0 || names.length > 1) return true;
  const digest = createHash('sha256')
    .update(await readSmall(`${folder}/${names[0]}`))
    .digest('hex');
  return given.every((file) => file.digest !== digest);
}

/** Reads only a small regular file, because a container may have replaced it with a link or a FIFO. */
export async function readSmall(path: string, bytesMax = WATCHED_BYTES_MAX): Promise<Buffer> {
  const found = await fs.lstat(path);
  if (!found.isFile() || found.size > bytesMax) throw new Error(`${path} is not a small file`);
  const file = await fs.open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  const { buffer, bytesRead } = await file.read(Buffer.alloc(found.size)).finally(() => file.close());
  return buffer.subarray(0, bytesRead);
}
