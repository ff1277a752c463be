import { assertNever } from '@skep/base';
import { ATTRIBUTE_OPTIONS, NEW_MARK } from '@skep/helper-containers';

/** Where both helpers mount the volumes, each under its index. */
export const VOLUMES_PATH = '/volumes';

/** Prefixes of the lines on stderr that are meant for the leader. */
export const MARK_LINE = 'skep-mark ';
export const SIZE_LINE = 'skep-size ';
export const DIFFERENCE_LINE = 'skep-differs ';
/** A line of `--info=progress2`, which starts with the bytes done. */
export const PROGRESS_LINE = /^\s*(\d+) +\d+% /;

const IO_TIMEOUT_S = 1_800;

/** One run of rsync between the two nodes. */
export type Pass =
  /** All files, by size, time and attributes. `live` also takes a mark, and flushes both disks. */
  | { readonly kind: 'tree'; readonly mode: 'live' | 'final' | 'compare'; readonly measures?: boolean }
  /** The files that have changed since a mark, by checksum. */
  | { readonly kind: 'contents'; readonly mode: 'live' | 'final' | 'compare'; readonly since: number };

const TAKE_MARK = `echo "${MARK_LINE}${NEW_MARK}" >&2; sync -f ${VOLUMES_PATH}/*`;
const MEASURE = `echo "${SIZE_LINE}$(du -scb ${VOLUMES_PATH}/* 2>/dev/null | tail -n 1)" >&2`;
const LIST_CHANGED = `find ${VOLUMES_PATH} -ignore_readdir_race -type f -newerct "@$1" -printf '%P\\0' >/tmp/changed`;

/** The client chooses the server's options, and sends them as its first line. */
const SERVE = 'IFS= read -r options; set -f; exec rsync --server --sender $options';

/**
 * rsync's remote shell. Its arguments are "HOST rsync --server --sender OPTION...". It connects rsync to the
 * container's stdin (3) and stdout (4), and ends with the server's output, as ssh would.
 */
const BRIDGE = 'shift 4; echo "$*" >&4; exec 5<&0; cat <&5 >&4 & exec cat <&3';
const CONNECT = `exec 3<&0 4>&1 </dev/null >&2; rsync --rsh="sh -c '${BRIDGE.replace(/["$]/g, '\\$&')}' bridge" "$@"`;

const COMMON_OPTIONS = [
  ...ATTRIBUTE_OPTIONS,
  // The tunnels cost more CPU time than this, and the holes of sparse files would travel as zeros.
  '--compress',
  '--compress-level=1',
  // The bridge cannot write to a non-blocking socket.
  '--blocking-io',
  `--timeout=${IO_TIMEOUT_S}`,
];

/** The command on the source node. It only reads. */
export function senderCommand(pass: Pass): readonly string[] {
  switch (pass.kind) {
    case 'tree': {
      const steps = [...(pass.mode === 'live' ? [TAKE_MARK] : []), ...(pass.measures === true ? [MEASURE] : [])];
      return ['sh', '-ec', [...steps, SERVE].join('; ')];
    }
    case 'contents':
      return ['sh', '-ec', `${LIST_CHANGED} || exit 23; ${SERVE}`, 'sender', String(pass.since)];
    default:
      return assertNever(pass, 'pass');
  }
}

/** The command on the target node. */
export function receiverCommand(pass: Pass, volumeCount: number): readonly string[] {
  const sources =
    pass.kind === 'tree'
      ? ['--delete', ...Array.from({ length: volumeCount }, (_, index) => `source:${VOLUMES_PATH}/${index}`)]
      : ['--checksum', '--from0', '--files-from=:/tmp/changed', '--ignore-missing-args', `source:${VOLUMES_PATH}/`];
  const output =
    pass.mode === 'compare'
      ? ['--dry-run', `--out-format=${DIFFERENCE_LINE}%i %n`]
      : ['--info=progress2', '--no-human-readable'];
  const flush = pass.mode === 'live' ? `; code=$?; sync -f ${VOLUMES_PATH}/* || exit 11; exit $code` : '';
  return ['sh', '-c', CONNECT + flush, 'receiver', ...COMMON_OPTIONS, ...output, ...sources, `${VOLUMES_PATH}/`];
}
