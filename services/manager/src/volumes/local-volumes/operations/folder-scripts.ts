// The swap for a host folder. It may be a mount point or lie on another disk, so its files are copied.
import { COPY_FUNCTIONS } from '@skep/helper-containers';
import type { SwapScripts } from './swap-scripts.ts';

/**
 * Arguments: those of a swap of one volume, then the folder, and rsync's options for what to leave alone.
 *
 * A file in the staging volume's directory says what the folder has, so each script can be repeated from any point.
 * Without one, it has its former data. With `mixed`, it is being overwritten, and both sets of data are in volumes.
 * With `installed`, it has the staged data.
 */
const PRELUDE = `${COPY_FUNCTIONS}
set -e
cd "$1"
staging=./\${3:?} name=$4 kept=./\${4:?}/_data folder=\${5:?}
shift 5
copy() { from=$1 to=$2; shift 2; copy_folder "$from" "$to" 0 --delete-before "$@" >&2 && sync -f "$to"; }
is() { [ -e "$staging/$1" ]; }
become() { mv "$staging/$1" "$staging/$2"; sync "$staging"; }`;

export const FOLDER_SCRIPTS: SwapScripts = {
  install: `${PRELUDE}
[ -d "$staging/_data" ] || { echo "the volume \${staging#./} was removed" >&2; exit 1; }
if ! is mixed && ! is installed; then
  copy "$folder" "$kept" "$@"
  touch "$staging/mixed"
  sync "$staging"
fi
if is mixed; then
  copy "$staging/_data" "$folder" "$@"
  become mixed installed
fi
if [ -n "$(ls -A "$kept")" ]; then echo "$name"; fi`,

  // rsync needs room for two versions of a file. A disk that has run full still has room for the former data alone.
  uninstall: `${PRELUDE}
if is installed; then
  copy "$folder" "$staging/_data" "$@"
  become installed mixed
fi
if is mixed; then
  if ! copy "$kept" "$folder" "$@"; then
    [ -d "$kept" ]
    empty=$(mktemp -d)
    rsync --recursive --delete "$empty/" "$folder/" "$@" >&2
    copy "$kept" "$folder" "$@"
  fi
  rm "$staging/mixed"
  sync "$staging"
fi`,

  'find-changes': `${PRELUDE}
if is installed; then find "$folder/" -newercc "$staging" -print -quit; fi`,

  rescue: `${PRELUDE}
if is installed; then
  copy "$folder" "$kept" "$@"
  become installed mixed
fi`,
};
