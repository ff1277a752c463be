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

/** An error message, or the header of a dump without data, is shorter than this. */
const STUB_BYTES = 1_024;
const SHRINK_FACTOR_MAX = 100;

/** Whether a dump has shrunk to almost nothing since the previous one. */
export function hasShrunkToStub(sizeBytes: number, previousBytes: number): boolean {
  return sizeBytes < STUB_BYTES && sizeBytes * SHRINK_FACTOR_MAX < previousBytes;
}

/** Whether a dump that begins with `head` has no data. A script file can hide a failure behind a compressor. */
export function isEmptyDump(head: Buffer): boolean {
  return head.length === 0 || Object.values(EMPTY_ARCHIVES).some((pattern) => pattern.test(head.toString('hex')));
}
