// The record of the project files that were last copied into a volume. It is stored in the volume, so that moves,
// backups and restores keep the two together. A web server may serve that folder, so the record is encrypted with the
// cluster's ID.
import { createCipheriv, createDecipheriv, createHash, randomBytes } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import { isValidEntry, type PendingEdit, type SentEntry } from '@skep/objects';

/** Every line is a comment, for programs that read all files of a folder. */
const HEADER = "# Skep's list of the project's files in this folder, version 1.\n";
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
export const RECORD_BYTES_MAX = 8 * 1024 * 1024;

export interface FillRecord {
  readonly entries: readonly SentEntry[];
  /** See MergeInput. */
  readonly adopted: readonly string[];
  /** The owner that new files get. */
  readonly uid: number;
  readonly gid: number;
  /** The first fill has yet to end. */
  readonly isNew?: true;
  /** The edits of a fill that has yet to end. `entries` does not have them. */
  readonly pending?: readonly PendingEdit[];
}

export function formatRecord(record: FillRecord, clusterId: string): string {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv('aes-256-gcm', keyOf(clusterId), nonce);
  const sealed = Buffer.concat([
    nonce,
    cipher.update(gzipSync(JSON.stringify(record))),
    cipher.final(),
    cipher.getAuthTag(),
  ]);
  return HEADER + sealed.toString('base64').replace(/.{1,76}/g, '# $&\n');
}

/** Undefined if the record is missing, damaged or another cluster's. All files then count as written by containers. */
export function parseRecord(text: string, clusterId: string): FillRecord | undefined {
  try {
    const sealed = Buffer.from(text.replace(HEADER, '').replace(/[#\s]/g, ''), 'base64');
    const decipher = createDecipheriv('aes-256-gcm', keyOf(clusterId), sealed.subarray(0, NONCE_BYTES), {
      authTagLength: TAG_BYTES,
    });
    decipher.setAuthTag(sealed.subarray(-TAG_BYTES));
    const packed = Buffer.concat([decipher.update(sealed.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()]);
    const record = JSON.parse(gunzipSync(packed, { maxOutputLength: 2 * RECORD_BYTES_MAX }).toString()) as FillRecord;
    return record.entries.every(isValidEntry) &&
      (record.pending ?? []).every(({ path, after }) => isValidEntry(after ?? { path, kind: 'folder' })) &&
      Array.isArray(record.adopted) &&
      [record.uid, record.gid].every(Number.isSafeInteger)
      ? record
      : undefined;
  } catch {
    return undefined;
  }
}

function keyOf(clusterId: string): Buffer {
  return createHash('sha256').update(`fill-record ${clusterId}`).digest();
}
