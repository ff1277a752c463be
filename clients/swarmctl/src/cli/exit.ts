/** Time for closed connections to say goodbye. */
const LINGER_MS = 20;

/**
 * Ends the process once its output is written, unless it ends by itself. gRPC cannot abandon an attempt to connect, so
 * one silent manager would keep a finished command alive until the kernel gives up, which takes minutes.
 */
export function exitWhenWritten(exitCode: number): void {
  process.exitCode = exitCode;
  setInterval(() => {
    if (process.stdout.writableLength + process.stderr.writableLength === 0) process.exit();
  }, LINGER_MS).unref();
}
