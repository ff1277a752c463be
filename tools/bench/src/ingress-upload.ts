// Uploads to a proxy on this host, over a link with a round trip of 50 ms.
import { writeFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { mustRunCommand } from '@skep/testing';
import { createSlowLink } from './slow-link.ts';

/** A replica that answers with its port once it has read the whole request. */
export const SINK_PORT = 8_100;

const LINK_PORT = 8_443;
const ROUND_TRIP_MS = 50;
const UPLOAD_BYTES = 64_000_000;

/** The link is a relay, so TCP's own window does not limit it. */
export function startSlowLink(directory: string): void {
  writeFileSync(`${directory}/upload`, Buffer.alloc(UPLOAD_BYTES));
  createHttpServer((request, response) => request.resume().on('end', () => response.end(String(SINK_PORT))))
    .listen(SINK_PORT, '127.0.0.1')
    .unref();
  createSlowLink(443, ROUND_TRIP_MS).listen(LINK_PORT, '127.0.0.1').unref();
}

/** In MB/s. `version` is curl's flag for the highest version of HTTP to offer. */
export async function measureUpload(directory: string, version: string): Promise<string> {
  const curl = ['curl', '-skf', '--noproxy', '*', '--connect-to', `::127.0.0.1:${LINK_PORT}`, version];
  const upload = ['-o', '/dev/null', '-w', '%{speed_upload}', '-T', `${directory}/upload`, 'https://localhost/file'];
  return (Number(await mustRunCommand([...curl, ...upload], { timeoutMs: 300_000 })) / 1e6).toFixed(0);
}
