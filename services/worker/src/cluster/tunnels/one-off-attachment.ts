import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { startWatchdog } from './attach-watchdog.ts';

/** Wraps the socket that is attached to a one-off run. If the connection breaks, its watchdog may end the run. */
export async function guardOneOff(socket: Socket, enginePath: string, containerId: string): Promise<Duplex> {
  const watchdog = await startWatchdog(socket, enginePath, containerId).catch((cause: Error) => {
    socket.destroy();
    throw new Error(`cannot start the run's watchdog: ${cause.message}`, { cause });
  });
  let hasInput = false;
  let closing: Promise<void> | undefined;
  const close = (): Promise<void> => {
    socket.destroy();
    return (closing ??= watchdog.release());
  };
  const guarded = new Duplex({
    read: () => void socket.resume(),
    write: (chunk: Buffer, _, done) => {
      const send = (): void => void socket.write(chunk, () => done());
      if (hasInput) return send();
      hasInput = true;
      watchdog.note('partial', send);
    },
    final: (done) => watchdog.note('complete', () => void socket.end(() => done())),
    destroy: (error, done) => void close().then(() => done(error)),
  });
  socket.on('data', (chunk: Buffer) => guarded.push(chunk) || socket.pause());
  socket.once('end', () => {
    guarded.push(null);
    watchdog.note('unneeded');
    // Close now, or writes would hang: a newer engine neither reads nor refuses the rest of the input.
    void close();
  });
  socket.once('close', () => socket.readableEnded || guarded.destroy());
  return guarded;
}
