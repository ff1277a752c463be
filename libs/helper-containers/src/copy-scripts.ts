// The parts of helpers' scripts that every copy of a volume's data has in common.

/** Covers file systems that keep whole seconds, and the kernel's coarse clock. */
export const MARK_MARGIN_S = 2;
/** A copy leaves a fiftieth of the disk free, but at most this much. */
const RESERVE_BYTES_MAX = 256 * 1024 ** 2;

/** What makes a copy exact. */
export const ATTRIBUTE_OPTIONS: readonly string[] = [
  '--archive',
  '--hard-links',
  '--acls',
  '--xattrs',
  '--sparse',
  '--numeric-ids',
  // Compares times to the nanosecond.
  '--modify-window=-1',
  // Each engine labels its own volumes. Any filter replaces rsync's default, which is the second one.
  '--filter=-x security.selinux',
  '--filter=-x system.*',
];

/**
 * A mark is a time on the source's clock, after which every write changes the file's ctime. The source must be flushed
 * next, because the times of a memory-mapped file change only with the first write to a clean page.
 */
export const NEW_MARK = `$(($(date +%s) - ${MARK_MARGIN_S}))`;

/** `measure PATH` sets `room` to the bytes that are free beyond the reserve. A file system without a size has room. */
export const MEASURE_ROOM = `
measure() {
  set -- $(stat -f -c '%a %b %S' "$1") 0 0 0
  reserve=$(($2 * $3 / 50))
  [ $reserve -le ${RESERVE_BYTES_MAX} ] || reserve=${RESERVE_BYTES_MAX}
  [ "$2" = 0 ] && room=${Number.MAX_SAFE_INTEGER} || room=$(($1 * $3 - reserve))
}`;

/** rsync's option that spares a path inside the folder. A backslash is special only in a pattern with wildcards. */
export function exclusionOf(path: string): string {
  return `--exclude=/${/[*?[]/.test(path) ? path.replace(/[*?[\\]/g, '\\$&') : path}`;
}
