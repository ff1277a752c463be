import { subscribe } from 'node:diagnostics_channel';
import type { Http2Session, Http2Stream, IncomingHttpHeaders } from 'node:http2';
import { mustExist } from '@skep/base';
import {
  type BackupsMethods,
  type DockerApiMethods,
  type EnginesMethods,
  type RaftMethods,
  services,
  type TaskApiMethods,
  type TunnelsMethods,
} from '@skep/contracts';

/** The calls that carry byte streams, or Raft's entries and snapshots. */
const BULK_PATHS: ReadonlySet<string> = new Set([
  pathOf<TunnelsMethods>('Tunnels', 'attachTunnel'),
  pathOf<EnginesMethods>('Engines', 'dialNode'),
  pathOf<DockerApiMethods>('DockerApi', 'dialDockerApi'),
  pathOf<TaskApiMethods>('TaskApi', 'dialTaskApi'),
  pathOf<BackupsMethods>('Backups', 'fetchBackupFiles'),
  pathOf<RaftMethods>('Raft', 'deliver'),
]);

/** HTTP/2's default. It allows 6 MB/s at a round trip of 10 ms. */
const WINDOW_BYTES_MIN = 65_535;
const WINDOW_BYTES_MAX = 2 * 1024 * 1024;
const PERIOD_MS = 1_000;
/** Keepalive pings wait behind the data in flight, so the window holds no more than arrives in this time. */
const IN_FLIGHT_MS = 250;

const tuned = new WeakSet<Http2Session>();
let isSubscribed = false;

/**
 * Makes the receive window of every connection that carries bulk data follow its throughput. grpc-js has no
 * option for a server's window, so the connections are found through Node's diagnostics channels.
 */
export function tuneBulkWindows(): void {
  if (isSubscribed) return;
  isSubscribed = true;
  for (const side of ['server', 'client']) {
    subscribe(`http2.${side}.stream.created`, (message) => {
      const { stream, headers } = message as { readonly stream: Http2Stream; readonly headers: IncomingHttpHeaders };
      const { session } = stream;
      if (session !== undefined && BULK_PATHS.has(headers[':path'] ?? '') && !tuned.has(session)) tune(session);
    });
  }
}

function tune(session: Http2Session): void {
  tuned.add(session);
  session.settings({ initialWindowSize: WINDOW_BYTES_MAX });
  let readBytes = session.socket.bytesRead;
  let windowBytes = WINDOW_BYTES_MIN;
  const timer = setInterval(() => {
    if (session.destroyed) return void clearInterval(timer);
    const arrivedBytes = session.socket.bytesRead - readBytes;
    readBytes += arrivedBytes;
    const wanted = Math.floor((arrivedBytes * IN_FLIGHT_MS) / PERIOD_MS);
    const next = Math.min(Math.max(wanted, WINDOW_BYTES_MIN), WINDOW_BYTES_MAX);
    if (next !== windowBytes) session.setLocalWindowSize(next);
    windowBytes = next;
  }, PERIOD_MS).unref();
}

function pathOf<Methods>(service: string, method: keyof Methods & string): string {
  return mustExist(services[service]?.[method], `${service}.${method}`).path;
}
