// The shell scripts around restic in its helper. Each has restic's command as its last arguments.

export const CACHE_PATH = '/cache';
/** Where a volume's files are in its snapshots, on whichever node they were taken. */
export const DATA_PATH = '/data';
/** A line on stderr, with the bytes that restic has read and written so far. It has none while no restic runs. */
export const TRAFFIC_LINE = /^skep-traffic (\d*) (\d*)$/;
/** A line on stdout: restic has opened and locked the repository, and waits for a line on stdin. */
export const READY_LINE = 'skep-ready';

/**
 * On a disk that is nearly full, the cache stays in memory. The kernel counts restic's traffic, because most of its
 * commands print nothing while they work.
 */
export const WRAPPER_SCRIPT = `
room=$(($(stat -f -c '%a * %S' ${CACHE_PATH} || echo 0)))
[ $room -lt ${256 * 1024 ** 2} ] || export RESTIC_CACHE_DIR=${CACHE_PATH}
while sleep 0.5; do
  input= output=
  for process in /proc/[0-9]*; do
    read -r name <$process/comm && [ "$name" = restic ] && { read -r _ input; read -r _ output; } <$process/io
  done
  echo "skep-traffic $input $output" >&3
done 3>&2 >/dev/null 2>&1 &
exec "$@"`;

/**
 * Holds a backup just before it reads the first file, and shows when it has read the last. The first argument is a
 * name that no volume has.
 *
 * restic looks for the file of --exclude-if-present beside its source once it has loaded the index, and a FIFO there
 * blocks it. With -vv it reports a directory when all below it is read, which is before the last uploads. The other
 * lines of -vv, one for each file, stay on the node.
 */
export const GATED_SCRIPT = `
gate=tmp/$1
shift
mkfifo "/$gate" || exit
exec 3<&0
{ rm "/$gate"; echo ${READY_LINE}; read -r _ <&3; } 4>"/$gate" &
{ "$@" -vv --exclude-if-present "$gate:never"; echo $? >/tmp/code; } |
  grep --line-buffered -F -e '"message_type":"s' -e '"item":"${DATA_PATH}/"'
exit "$(cat /tmp/code)"`;

/** What restic says about the FIFO of GATED_SCRIPT. */
export const GATE_WARNING = 'exclusion tagfile';
