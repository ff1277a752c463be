// The one way to bring a copy of a folder up to date, on one node or between two.
import { shellQuote } from '@skep/base';
import { ATTRIBUTE_OPTIONS } from './copy-scripts.ts';

/** rsync's exit codes for files that could not be read or written, and for files that vanished. */
const [SKIPPED, VANISHED] = [23, 24];
/** In the place of SKIPPED, if the skipped files were to be compared by checksum. The next pass must do that again. */
const UNCHECKED = 99;
/** After these, the mark that was taken before the pass holds: the next pass finds whatever this one left out. */
export const MARKED_CODES: readonly number[] = [0, SKIPPED, VANISHED];
/** What a pass may end with while its source is being written. */
export const LIVE_CODES: readonly number[] = [...MARKED_CODES, UNCHECKED];

/** A modification time that no source is expected to have. */
const OUTDATED_TIME = '@54321.123456789';

/**
 * rsync takes a file for unchanged if its size and time are, but a write need change neither. It does change the
 * file's ctime. So the copy of each file whose ctime is newer than the last pass's mark first gets a wrong time, which
 * lasts until rsync has replaced that copy, however often the pass is interrupted. With the mark 0 nothing is known,
 * and rsync compares the contents of all files.
 *
 * - `list_changes FROM MARK LIST` writes the names of those files to LIST. A clock that was set back lists them all.
 * - `update_copy TO MARK LIST ARGUMENT...` applies the rule. The arguments are rsync's further options and its sources.
 * - `copy_folder FROM TO MARK OPTION...` does both on one node.
 *
 * Nothing relies on `set -e`, which a shell ignores in a function whose result is tested.
 */
export const COPY_FUNCTIONS = `
exact_rsync() { rsync ${ATTRIBUTE_OPTIONS.map(shellQuote).join(' ')} "$@"; }
check_copy() {
  [ -d "$1" ] || { echo "the folder '$1' is missing" >&2; return 1; }
  case $2 in '' | *[!0-9]*) echo "'$2' is not a time in seconds" >&2; return 1 ;; esac
}
list_files() {
  local list="$2" errors; errors=$(exec 2>&1 >"$list" && cd "$1" && shift 2 &&
    LC_ALL=C find . -ignore_readdir_race -type f "$@" -print0) ||
    ! printf '%s\\n' "$errors" | grep -v '^find: .*: No such file or directory$' >&2 || return 1
  sort -zo "$list" "$list"
}
list_changes() {
  check_copy "$1" "$2" || return
  if [ "$2" = 0 ]; then true >"$3"
  elif [ "$2" -le "$(date +%s)" ]; then list_files "$1" "$3" -newerct "@$2"
  else list_files "$1" "$3"; fi
}
update_copy() {
  local to="$1" since="$2" list="$3" found code=0 skipped=${SKIPPED}; shift 3
  check_copy "$to" "$since" || return
  if [ "$since" = 0 ]; then
    found=$(find "$to" -type f -print -quit) && [ -z "$found" ] || { set -- --checksum "$@"; skipped=${UNCHECKED}; }
  elif [ -s "$list" ]; then
    # Only what find reaches is touched, so no link in the copy leads to a file outside it.
    list_files "$to" "$list.all" && comm -z12 "$list" "$list.all" >"$list.both" &&
      (cd "$to" && xargs -0r touch -chmd ${OUTDATED_TIME}) <"$list.both" || return 1
  fi
  exact_rsync "$@" "$to/" || code=$?
  [ $code = ${SKIPPED} ] && return $skipped || return $code
}
copy_folder() {
  local from="$1" to="$2" since="$3" work code=0; shift 3
  work=$(mktemp -d) || return
  list_changes "$from" "$since" "$work/list" && update_copy "$to" "$since" "$work/list" "$@" "$from/" || code=$?
  rm -r "$work"; return $code
}`;
