import { randomBytes } from 'node:crypto';
import type { Writable } from 'node:stream';

const EXIT_CODE_DIGITS = 3;

/** Arguments: the marker, then the command. The shell stays until its input is closed. */
const TRAILER_SCRIPT = `marker=$1; shift
{
  "$@" </dev/null
  printf "%s%03d" "$marker" $?
} &
read -r _
exec >/dev/null 2>&1`;

/**
 * Ends the shell's process group, so that a command which hangs does not outlast its reader.
 *
 * An orphan passes to process 1, and PostgreSQL drops all connections if a child of its own dies from a signal. So only
 * processes without children are signalled, and each is reaped by its own parent. A new process always gets SIGTERM
 * first, at which pg_dump cancels its query. Those of round 50 then get SIGKILL, and after round 60 the whole group.
 *
 * Under PostgreSQL the group is not killed. A loop is killed while it sleeps, since "sleep" exits with 0. One that
 * never sleeps is stopped for good, and keeps its dead children. Of the orphans, only a pg_dump that catches SIGTERM
 * gets it, because it then exits with 1. Its name is split, so that "pgrep -f pg_dump" does not find this shell.
 *
 * The fields of a stat file are the PID, name, state, parent and group. Its 34th has a bit for each caught signal.
 */
const CLEANUP_SCRIPT = `read -r init </proc/1/comm
[ "$init" != postmaster ] || init=postgres
round=0 survivors=
while [ $((round += 1)) -le 120 ]; do
  members=" " parents=" " orphans=" "
  for file in /proc/[0-9]*/stat; do
    read -r line <"$file" || continue
    set -- "\${line%% *}" \${line##*") "}
    [ "$4" = $$ ] && [ "$1" != $$ ] || continue
    case $init,$3,$((round > 50)),$line in
      postgres,*,1,*" (sleep) "[RS]*) continue ;;
      postgres,1,*" (pg_"dump") "*) [ $((\${33} & 16384)) = 0 ] || kill -TERM $1 ;;
    esac
    [ "$init,$3" != postgres,1 ] || orphans="$orphans$1 "
    [ "$2" = Z ] || members="$members$1 "
    parents="$parents$3 "
  done
  [ "$members" != " " ] || break
  [ $round != 60 ] || [ "$init" = postgres ] || kill -KILL -$$
  for pid in $members; do
    case $survivors in *" $pid "*) signal=KILL ;; *) signal=TERM ;; esac
    case $parents in *" $pid "*) [ $round,$signal != 60,KILL ] || kill -STOP $pid; continue ;; esac
    case $orphans in *" $pid "*) ;; *) kill -$signal $pid ;; esac
  done
  case $round in 50 | 110) survivors=$members ;; esac
  sleep 0.1 || sleep 1
done
wait`;

/**
 * A command whose output is known to be complete. When a process exits while its reader is slow, the engine drops the
 * rest of its output and still reports success. So a shell appends a marker and the exit code, and then waits.
 */
export class TrailedCommand {
  readonly command: readonly string[];
  /** Undefined until the whole output has been read. */
  exitCode: number | undefined;
  private readonly marker: Buffer;

  constructor(command: readonly string[]) {
    const marker = randomBytes(16).toString('hex');
    this.marker = Buffer.from(marker);
    this.command = ['/bin/sh', '-c', `${TRAILER_SCRIPT}\n${CLEANUP_SCRIPT}`, 'sh', marker, ...command];
  }

  /** The command's own output. It ends at the trailer, or when the stream was cut off. */
  async *output(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    const trailerBytes = this.marker.length + EXIT_CODE_DIGITS;
    let held: Buffer = Buffer.alloc(0);
    for await (const chunk of chunks) {
      const data = held.length === 0 ? chunk : Buffer.concat([held, chunk]);
      const end = this.trailerStartIn(data);
      held = data.subarray(end);
      if (end > 0) yield data.subarray(0, end);
      if (held.length === trailerBytes && held.subarray(0, this.marker.length).equals(this.marker)) {
        this.exitCode = Number(held.subarray(this.marker.length).toString());
        return;
      }
    }
  }

  /** Where the end of `data` begins to look like a trailer. Holding back only that spares most chunks a copy. */
  private trailerStartIn(data: Buffer): number {
    const { marker } = this;
    for (let at = Math.max(0, data.length - marker.length - EXIT_CODE_DIGITS); at < data.length; at += 1) {
      if (data[at] !== marker[0]) continue;
      if (data.subarray(at, at + marker.length).equals(marker.subarray(0, data.length - at))) return at;
    }
    return data.length;
  }
}

/** Writes with back-pressure. False if the reader has gone, whose exit code then tells why. */
export function writeChunk(stream: Writable, chunk: Uint8Array, signal: AbortSignal): Promise<boolean> {
  if (signal.aborted || !stream.writable) return Promise.resolve(false);
  if (stream.write(chunk)) return Promise.resolve(true);
  return new Promise((resolve) => {
    const settle = (): void => {
      stream.off('drain', settle).off('close', settle);
      signal.removeEventListener('abort', settle);
      resolve(stream.writable && !signal.aborted);
    };
    stream.on('drain', settle).on('close', settle);
    signal.addEventListener('abort', settle);
  });
}
