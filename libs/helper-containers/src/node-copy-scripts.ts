// The commands of the two helpers of a copy between nodes. The receiver is rsync's client, and the sender its server.
import { shellQuote } from '@skep/base';
import { COPY_FUNCTIONS } from './copy-rule.ts';
import { NEW_MARK } from './copy-scripts.ts';

/** Where both helpers mount the volumes, each under its index. */
export const VOLUMES_PATH = '/volumes';
/** The named pipes in a helper that its node's worker connects to the other node. */
export const LINK_PIPES = { input: '/tmp/link-in', output: '/tmp/link-out' } as const;

/** The lines on stderr that are meant for the caller, or their beginnings. */
export const READY_LINE = 'skep-ready';
export const MARK_LINE = 'skep-mark ';
export const SIZE_LINE = 'skep-size ';
export const DIFFERENCE_LINE = 'skep-differs ';
/** A line of `--info=progress2`, which starts with the bytes done. */
export const PROGRESS_LINE = /^\s*(\d+) +\d+% /;

/** rsync's exit code for a connection that ends too early. */
export const BROKEN_STREAM = 12;
const IO_TIMEOUT_S = 1_800;

export interface CopyPass {
  /**
   * - `live`: the source is in use. It takes a mark, and flushes both disks.
   * - `final`: nothing writes to the source, so every file must be copied.
   * - `compare`: changes nothing, and compares every file's size, time and attributes.
   */
  readonly mode: 'live' | 'final' | 'compare';
  /** The mark of an earlier pass to the same target, which nothing else has written to since. Otherwise 0. */
  readonly since: number;
}

/**
 * Connects stdin and stdout to the other helper. The first line of stdin says how: by the pipes, or as they are. The
 * pipes are held open meanwhile, so that the worker's ends neither block nor end. A linked helper needs stdin only to
 * notice that its caller is gone.
 */
const CONNECT = `
mkfifo -m 666 ${LINK_PIPES.input} ${LINK_PIPES.output} || exit
exec 5<>${LINK_PIPES.input} 6<>${LINK_PIPES.output} 7<&0
echo ${READY_LINE} >&2; read -r route || exit ${BROKEN_STREAM}
if [ "$route" = linked ]; then
  { cat; kill 0; } <&7 >/dev/null 5<&- 6<&- &
  exec <${LINK_PIPES.input} >${LINK_PIPES.output}
fi
exec 5<&- 6<&- 7<&-`;

/** The list of changes follows its size. The client then chooses the server's options, and sends them as one line. */
const SEND = `${COPY_FUNCTIONS}${CONNECT}
if [ "$1" = live ]; then
  echo "${MARK_LINE}${NEW_MARK}" >&2; sync -f ${VOLUMES_PATH}/* || exit
  [ "$2" != 0 ] || echo "${SIZE_LINE}$(du -scb ${VOLUMES_PATH}/* 2>/dev/null | tail -n 1)" >&2
fi
list_changes ${VOLUMES_PATH} "$2" /tmp/changes || exit
wc -c </tmp/changes && cat /tmp/changes && IFS= read -r options || exit ${BROKEN_STREAM}
set -f; exec rsync --server --sender $options`;

/** rsync prints its progress for each file, so only the latest is passed on, twice a second. */
const RECEIVE = `${COPY_FUNCTIONS}${CONNECT}
mode=$1 since=$2; shift 2
read -r size && head -c "$size" >/tmp/changes && [ "$(wc -c </tmp/changes)" = "$size" ] || exit ${BROKEN_STREAM}
report() { tail -c 200 /tmp/progress | tr '\\r' '\\n' | tail -n +2; true >/tmp/progress; echo; }
exec 3<&0 4>&1 </dev/null >&2
if [ $mode = compare ]; then
  exact_rsync --dry-run '--out-format=${DIFFERENCE_LINE}%i %n' "$@" ${VOLUMES_PATH}/; exit
fi
while sleep 0.5; do report; done 3<&- 4>&- &
update_copy ${VOLUMES_PATH} "$since" /tmp/changes "$@" >>/tmp/progress; code=$?
kill $!; report
[ $mode != live ] || sync -f ${VOLUMES_PATH}/* || exit
exit $code`;

/**
 * rsync's remote shell. Its arguments are "HOST rsync --server --sender OPTION...". It connects rsync to the sender's
 * output (3) and input (4), and ends with that output, as ssh would.
 */
const BRIDGE = 'shift 4; echo "$*" >&4; exec 5<&0; cat <&5 >&4 & exec cat <&3';

const CLIENT_OPTIONS = [
  `--rsh=sh -c ${shellQuote(BRIDGE)} bridge`,
  '--delete',
  // The network may be slow, and the holes of sparse files would travel as zeros.
  '--compress',
  '--compress-level=1',
  // The bridge cannot write to a non-blocking socket.
  '--blocking-io',
  `--timeout=${IO_TIMEOUT_S}`,
  '--info=progress2',
  '--no-human-readable',
];

/** The command on the source node. It only reads. */
export function senderCommand({ mode, since }: CopyPass): readonly string[] {
  return ['sh', '-c', SEND, 'sender', mode, String(mode === 'compare' ? 0 : since)];
}

/** The command on the target node. */
export function receiverCommand({ mode, since }: CopyPass, volumeCount: number): readonly string[] {
  const sources = Array.from({ length: volumeCount }, (_, index) => `source:${VOLUMES_PATH}/${index}`);
  return ['sh', '-c', RECEIVE, 'receiver', mode, String(since), ...CLIENT_OPTIONS, ...sources];
}
