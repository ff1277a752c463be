// The program of the helper that watches a node's volumes during a backup.
import { COPY_FUNCTIONS, MEASURE_ROOM, NEW_MARK } from '@skep/helper-containers';

/** Ends the answer to each request. */
export const ANSWER_END = 'skep-answered';
/** The most that a node copies aside in one pause. A volume that grows past twice this is not copied after all. */
export const COPIED_BYTES_MAX = 64 * 1024 ** 2;

export type WatcherVerb = 'weigh' | 'mark' | 'compare' | 'renew' | 'copy' | 'true';

/**
 * Arguments: the folders that have the volumes read-only, the volumes writable, the copies, and the script's notes. A
 * request is a line with a verb and the numbers of volumes.
 *
 * - `weigh` prints each volume's kibibytes, and the number of its files if it may be small.
 * - `mark` comes before restic reads a volume that is in use.
 * - `compare` prints "same" for each volume that has not changed since its mark. The list of files shows a change even
 *   if the file system has another clock than the node. The mark finds a write that is too close to the last to show.
 * - `renew` prints the bytes of the files that changed since the mark, or "failed". restic can take such a file for
 *   unchanged, if it was written while restic read it or through a mapped page. A new access time changes its ctime.
 * - `copy` makes the copies equal to the volumes by their checksums, and prints rsync's exit code.
 */
export const WATCHER_SCRIPT = `
${MEASURE_ROOM}${COPY_FUNCTIONS}
volumes=$1 writable=$2 copies=$3 notes=$4
weigh() {
  for n; do
    size=$(du -sk "$volumes/$n" | cut -f 1) count=
    [ "\${size:-0}" -gt ${COPIED_BYTES_MAX / 1024} ] || count=$(du -s --inodes "$volumes/$n" | cut -f 1)
    echo "$size $count"
  done
}
list() {
  path=$volumes/$1
  shift
  { find "$path" -printf '%i %s %C@\\n' "$@" || echo "failed $*"; } | sha256sum
}
mark() {
  echo "@${NEW_MARK}" >"$notes/mark-$1"
  sync -f "$volumes/$1" && list "$1" >"$notes/list-$1" || : >"$notes/list-$1"
}
compare() {
  for n; do
    now=$(list "$n" -newerct "$(cat "$notes/mark-$n")" -printf new)
    if [ -n "$now" ] && [ "$now" = "$(cat "$notes/list-$n")" ]; then echo same; else echo changed; fi
  done
}
renew() {
  for n; do
    if find "$writable/$n" -ignore_readdir_race -type f -newerct "$(cat "$notes/mark-$n")" \\
      -printf '%s\\n' -exec touch -a -c {} + >"$notes/sizes"; then
      total=0
      while read -r size; do total=$((total + size)); done <"$notes/sizes"
      echo $total
    else echo failed; fi
  done
}
copy() {
  for n; do set -- "$@" "$volumes/$n"; shift; done
  size=$(($(du -skc "$@" | tail -n 1 | cut -f 1) * 1024))
  measure "$copies"
  [ $size -le ${2 * COPIED_BYTES_MAX} ] && [ $size -le $room ] &&
    update_copy "$copies" 0 /dev/null --delete-before "$@" >&2
  echo $?
}
while read -r request; do $request </dev/null; echo ${ANSWER_END}; done`;
