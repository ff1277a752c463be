import { randomBytes } from 'node:crypto';
import type { Writable } from 'node:stream';

const EXIT_CODE_DIGITS = 3;
/**
 * Arguments: the marker, then the command. The shell stays until its input is closed, and then ends its process group,
 * so that a command which hangs does not outlast its reader.
 *
 * It signals only processes without children, so that each is reaped by its own parent. An orphan would pass to process
 * 1, and PostgreSQL drops all connections if a child of its own dies from a signal. After 50 rounds it sends SIGKILL,
 * and after 100 it kills the whole group. The fields of a stat file are the PID, name, state, parent and group.
 */
const TRAILER_SCRIPT = `marker=$1; shift
{ "$@" </dev/null; printf "%s%03d" "$marker" $?; } &
read -r _
exec >/dev/null 2>&1
round=0 signal=TERM
while [ $((round += 1)) -le 100 ]; do
  members= parents=" "
  for file in /proc/[0-9]*/stat; do
    read -r line <"$file" || continue
    set -- "\${line%% *}" \${line##*") "}
    [ "$4" = $$ ] && [ "$1" != $$ ] || continue
    [ "$2" = Z ] || members="$members $1"
    [ "$2$signal" = ZKILL ] || parents="$parents$3 "
  done
  [ -n "$members" ] || { wait; exit 0; }
  for pid in $members; do case $parents in *" $pid "*) ;; *) kill -$signal $pid ;; esac; done
  [ $round -lt 50 ] || signal=KILL
  sleep 0.1 || sleep 1
done
kill -KILL -$$`;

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
    this.command = ['/bin/sh', '-c', TRAILER_SCRIPT, 'sh', marker, ...command];
  }

  /** The command's own output. It ends at the trailer, or when the stream was cut off. */
  async *output(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    const trailerBytes = this.marker.length + EXIT_CODE_DIGITS;
    let held: Buffer = Buffer.alloc(0);
    for await (const chunk of chunks) {
      const data = Buffer.concat([held, chunk]);
      const end = Math.max(0, data.length - trailerBytes);
      held = data.subarray(end);
      if (end > 0) yield data.subarray(0, end);
      if (held.length === trailerBytes && held.subarray(0, this.marker.length).equals(this.marker)) {
        this.exitCode = Number(held.subarray(this.marker.length).toString());
        return;
      }
    }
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
