// The scripts that rename the data directories of a node's volumes.

export type SwapScripts = Readonly<Record<'install' | 'uninstall' | 'find-changes' | 'rescue', string>>;

/**
 * Arguments: the engine's directory of volumes, then for each volume its name, its staging volume, and the volume that
 * takes its present data. A staging volume without `_data` has been installed, so the script can be repeated from any
 * point. A rename never replaces a directory that has entries. It prints the names of the volumes that took data.
 * Of an empty volume, they take the owner and mode.
 */
const SWAP_SCRIPT = `
set -e
cd "$1"
shift
sync -f .
while [ $# -gt 0 ]; do
  real=./$1 staging=./$2 aside=./$3
  [ -d "$staging" ] || { echo "the volume $2 was removed" >&2; exit 1; }
  if [ -d "$staging/_data" ]; then
    if [ -d "$real/_data" ] && [ -n "$(ls -A "$real/_data" || echo unreadable)" ]; then
      mv -T "$real/_data" "$aside/_data"
    elif [ -d "$real/_data" ] && [ -d "$aside/_data" ]; then
      chown --reference="$real/_data" "$aside/_data"
      chmod --reference="$real/_data" "$aside/_data"
    fi
    mv -T "$staging/_data" "$real/_data"
  fi
  sync "$real" "$staging"
  if [ -d "$aside/_data" ] && [ -n "$(ls -A "$aside/_data" || echo unreadable)" ]; then sync "$aside"; echo "$3"; fi
  shift 3
done`;

/** The inverse of SWAP_SCRIPT from any of its points, with the same arguments. It can be repeated too. */
const UNSWAP_SCRIPT = `
set -e
cd "$1"
shift
while [ $# -gt 0 ]; do
  real=./$1 staging=./$2 aside=./$3
  if [ -d "$staging" ] && [ ! -d "$staging/_data" ]; then mv -T "$real/_data" "$staging/_data"; fi
  if [ -d "$aside/_data" ] && { [ ! -d "$real/_data" ] || [ -n "$(ls -A "$aside/_data" || echo unreadable)" ]; }; then
    mv -T "$aside/_data" "$real/_data"
  fi
  if [ -d "$real" ]; then mkdir -p "$real/_data"; sync "$real"; fi
  shift 3
done`;

/** With the same arguments. Prints a file that changed after the swap, the staging volume's last change. */
const CHANGES_SCRIPT = `
set -e
cd "$1"
shift
while [ $# -gt 0 ]; do
  [ -d "./$2/_data" ] || find "./$1/_data" -newercc "./$2" -print -quit
  shift 3
done`;

/**
 * Runs before UNSWAP_SCRIPT, which would put the installed data into a staging volume that is then removed. The third
 * name of each volume is the one that takes that data instead. It can be repeated.
 */
const RESCUE_SCRIPT = `
set -e
cd "$1"
shift
while [ $# -gt 0 ]; do
  real=./$1 staging=./$2 rescue=./$3
  if [ ! -d "$staging/_data" ]; then
    if [ -d "$real/_data" ]; then mv -T "$real/_data" "$rescue/_data"; fi
    sync "$real" "$rescue"
    mkdir -p "$staging/_data"
    sync "$staging"
  fi
  shift 3
done`;

export const VOLUME_SCRIPTS: SwapScripts = {
  install: SWAP_SCRIPT,
  uninstall: UNSWAP_SCRIPT,
  'find-changes': CHANGES_SCRIPT,
  rescue: RESCUE_SCRIPT,
};
