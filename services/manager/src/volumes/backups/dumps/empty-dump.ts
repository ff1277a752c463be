/** What compressors print without input, in hex. */
const EMPTY_ARCHIVES = {
  gzip: /^1f8b08.{18,24}0{16}$/,
  bzip2: /^425a68..1772453850900{8}$/,
  xz: /^fd377a585a00.{12}0{8}.{32}$/,
  zstd: /^28b52ffd.{4}010000(.{8})?$/,
  lz4: /^04224d18.{6}0{8}(.{8})?$/,
};

/** More than any of them has. */
export const HEAD_BYTES = 64;

/** Whether a dump that begins with `head` has no data. A script file can hide a failure behind a compressor. */
export function isEmptyDump(head: Buffer): boolean {
  return head.length === 0 || Object.values(EMPTY_ARCHIVES).some((pattern) => pattern.test(head.toString('hex')));
}
