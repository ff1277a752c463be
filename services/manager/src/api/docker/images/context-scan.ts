import { posix } from 'node:path';
import { PassThrough, type Readable, type Writable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { Parser } from 'tar';
import { DOCKERFILE_BYTES_MAX } from './base-images.ts';

/** More than the padding and trailer that follow the last entry of an archive. */
const WITHHELD_BYTES = 256 * 1024;

/**
 * Passes a classic build's context on, and reads its Dockerfile on the way. An engine starts the build when it has the
 * whole archive, so the end is withheld until `onDockerfile` has finished. That is not called for a context which is
 * neither tar nor gzip.
 */
export async function* scanContext(
  context: AsyncIterable<Buffer>,
  dockerfilePath: string,
  onDockerfile: (text: string) => Promise<void>,
): AsyncGenerator<Buffer> {
  const withheld: Buffer[] = [];
  let withheldBytes = 0;
  let scan: { readonly input: Writable; readonly dockerfile: Promise<string | undefined> } | undefined;
  try {
    for await (const chunk of context) {
      if (scan === undefined) {
        const input = chunk[0] === 0x1f ? createGunzip() : new PassThrough();
        scan = { input, dockerfile: findFile(input, dockerfilePath) };
      }
      await feed(scan.input, chunk);
      withheld.push(chunk);
      withheldBytes += chunk.length;
      while (withheld[0] !== undefined && withheldBytes - withheld[0].length >= WITHHELD_BYTES) {
        withheldBytes -= withheld[0].length;
        yield* withheld.splice(0, 1);
      }
    }
    scan?.input.end();
    const dockerfile = await scan?.dockerfile;
    if (dockerfile !== undefined) await onDockerfile(dockerfile);
    yield* withheld;
  } finally {
    scan?.input.destroy();
  }
}

/** Resolves when the scanner has taken the chunk, or has ended. */
function feed(input: Writable, chunk: Buffer): Promise<void> | undefined {
  if (input.destroyed || input.write(chunk)) return undefined;
  return new Promise((resolve) => {
    const resume = (): void => {
      input.off('drain', resume).off('close', resume);
      resolve();
    };
    input.on('drain', resume).on('close', resume);
  });
}

/** Destroys the archive's stream when it has the answer. An engine reports a damaged archive itself. */
async function findFile(archive: Readable, path: string): Promise<string | undefined> {
  const wanted = [path, ...(path === 'Dockerfile' ? ['dockerfile'] : [])].map((name) => posix.resolve('/', name));
  const parser = new Parser({
    strict: true,
    filter: (name, { size }) => wanted.includes(posix.resolve('/', name)) && size <= DOCKERFILE_BYTES_MAX,
  });
  const content: Uint8Array[] = [];
  try {
    for await (const chunk of archive as AsyncIterable<Buffer>) {
      parser.push(chunk);
      for (let event = parser.next(); event !== undefined; event = parser.next()) {
        if (event.type === 'body') content.push(event.data);
        if (event.type === 'entryEnd') return Buffer.concat(content).toString();
        if (event.type === 'end') return undefined;
      }
    }
    return undefined;
  } catch {
    return undefined;
  }
}
