// What becomes of a one-off run when its client's connection breaks.
import { Duplex } from 'node:stream';
import { resolveStopGracePeriodMs } from '@skep/objects';
import type { ContainerEngine } from '@skep/ports';
import type { AttachGate } from './attach-gate.ts';

const ENGINE_WAIT_MS = 10_000;

interface Dependencies {
  readonly engine: Pick<ContainerEngine, 'stopContainer' | 'killContainer'>;
  readonly gate: Pick<AttachGate, 'oneOffSpecOf'>;
}

/**
 * Wraps the socket that is attached to the container. An engine turns a closed socket into a normal end of input, at
 * which an import would commit the part that it has. So a run whose input is cut off is killed first.
 * A terminal's input never ends, so such a run is stopped. Any other run goes on.
 */
export function guardOneOff(socket: Duplex, containerId: string, { engine, gate }: Dependencies): Duplex {
  let hasInput = false;
  const hangUp = async (): Promise<void> => {
    const spec = gate.oneOffSpecOf(containerId);
    if (spec === undefined || socket.readableEnded) return;
    if (spec.container.tty) {
      const graceMs = resolveStopGracePeriodMs(spec);
      engine.stopContainer(containerId, graceMs, AbortSignal.timeout(graceMs + ENGINE_WAIT_MS)).catch(() => undefined);
    } else if (hasInput && !socket.writableFinished) {
      await engine.killContainer(containerId, AbortSignal.timeout(ENGINE_WAIT_MS));
    }
  };
  const guarded = new Duplex({
    read: () => void socket.resume(),
    write: (chunk: Buffer, _, done) => {
      hasInput = true;
      socket.write(chunk, () => done());
    },
    final: (done) => void socket.end(() => done()),
    destroy: (error, done) => {
      // Unread output would keep the container from ending.
      socket.removeAllListeners('data').resume();
      const close = (): void => {
        socket.destroy();
        done(error);
      };
      // It fails if the container has exited already.
      hangUp().then(close, close);
    },
  });
  socket.on('data', (chunk: Buffer) => guarded.push(chunk) || socket.pause());
  socket.once('end', () => guarded.push(null));
  socket.once('close', () => socket.readableEnded || guarded.destroy());
  return guarded;
}
