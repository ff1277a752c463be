// An import's scripts. Each has the source at /old, its copy at $new, and rsync's exclusions as arguments.
import { COPY_FUNCTIONS, MARK_MARGIN_S, MARKED_CODES, MEASURE_ROOM, NEW_MARK } from '@skep/helper-containers';
import { FILL_RECORD_NAME } from '@skep/objects';

const LISTED_MAX = 10_000;
const KEPT_SUFFIX = '.before-undo';

/** Prints the room beside the engine's volumes, the source's kind and size, and the size of its copy so far. */
export const MEASURE = `${MEASURE_ROOM}
size() { du -sk "$@" 2>/dev/null | cut -f 1; }
[ -d /old ] && kind=folder || kind=file
measure /volumes; echo $room $kind $(size /old "$@") $(size "/volumes/$volume")`;

/** The file $mark has the mark of the last pass. Sets $code. */
const PASS = `${COPY_FUNCTIONS}
: "\${new:?}" "\${mark:?}"; rm -f /volume/${FILL_RECORD_NAME}
since=$(cat "$mark" 2>/dev/null || true); now=${NEW_MARK}; sync -f /old; code=0
if [ -d /old ]; then mkdir -p "$new"; copy_folder /old "$new" "\${since:-0}" --delete "$@" || code=$?
else mkdir -p "$(dirname "$new")"; rm -f "$new"; exact_rsync --inplace /old "$new" || code=$?; fi`;

export const LIVE_PASS = `${PASS}
sync -f /volume
case $code in ${MARKED_CODES.join(' | ')}) echo $now >"$mark" ;; esac
exit $code`;

/** Prints the time. A file whose digest is `$sent` is deleted: the deploy sends it, so it does not count as written. */
export const FINAL_PASS = `${PASS}
[ $code = 0 ] || exit $code
[ -z "$sent" ] || [ "$(sha256sum <"$new")" != "$sent  -" ] || rm "$new"
rm -f "$mark"; sync -f /volume; date +%s.%N`;

/** If a file differs, and the old folder's version may have been written since, that gets a second name. */
const KEEP = `
is_new() { [ -n "$(find "$1" -maxdepth 0 -newermt "@$since")" ]; }
keep() {
  if [ -f "$1" ] && ! cmp -s "$1" "$2" && { is_new "$1" || ! is_new "$2"; }; then
    cp -a "$1" "$3${KEPT_SUFFIX}"; printf "%s\\\\0" "\${1#/old}${KEPT_SUFFIX}"
  fi
}`;

/**
 * Copies the volume back to the old folder, which somebody may have used since $since, as for a dump or a "git pull".
 * Files that changed only there stay. So does all of a changed subfolder, because a move keeps the times of its files.
 * If a file changed on both sides, the old folder's version gets a second name, which is printed. rsync's temporary
 * files have a folder of their own, or a repetition would take them for such files. A single file is a mount point
 * here, so it is overwritten in place.
 */
export const COPY_BACK = `${COPY_FUNCTIONS}${KEEP}
: "\${new:?}"; seconds=\${since%.*}; check_copy /volume "$seconds"
[ $seconds -le $(date +%s) ] || { echo "the node's clock is behind the time of the import" >&2; exit 1; }
if [ -d /old ]; then
  mark=$((seconds > ${MARK_MARGIN_S} ? seconds - ${MARK_MARGIN_S} : 0)) partial=/old/${FILL_RECORD_NAME}.partial
  list_changes "$new" $mark /tmp/changes
  rm -rf $partial
  cd "$new"; find . ! -type d -newerct "@$since" -print0 >/tmp/new
  cd /old; find . -mindepth 1 -newerct "@$since" -prune -print0 >/tmp/tops
  xargs -0r sh -c 'find "$@" ! -type d -print0' sh </tmp/tops >/tmp/here
  sort -zo /tmp/new /tmp/new; sort -zo /tmp/here /tmp/here
  comm -z12 /tmp/here /tmp/new >/tmp/both; comm -z23 /tmp/here /tmp/new >/tmp/spared
  xargs -0r sh -ec '${KEEP}
    for one; do keep "/old\${one#.}" "$new/$one" "$one"; done' sh </tmp/both
  comm -z23 /tmp/changes /tmp/spared >/tmp/outdated
  sed -z 's/^.//; /[[*?]/s/[[*?\\\\]/\\\\&/g' /tmp/spared >/tmp/patterns
  mkdir $partial; trap 'rm -rf $partial; touch -r "$new" /old; sync -f /old' EXIT
  update_copy /old $mark /tmp/outdated "$@" --from0 --exclude-from=/tmp/patterns --exclude='*${KEPT_SUFFIX}' \\
    --delete-before --temp-dir=$partial "$new/" >/dev/null
elif [ -f "$new" ] && ! cmp -s "$new" /old; then keep /old "$new" "/beside/$name"; cat "$new" >/old; sync -f /old; fi`;

/** A folder counts as changed when it gains or loses an entry. */
export const LIST_CHANGES = `
find "$new" -mindepth $depth -name '${FILL_RECORD_NAME}*' -prune -o -newermt "@$since" -printf '%P\\0' |
  head -zn ${LISTED_MAX}`;
