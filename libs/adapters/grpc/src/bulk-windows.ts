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

const tuners = new WeakMap<Http2Session, () => void>();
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
      if (session === undefined || !BULK_PATHS.has(headers[':path'] ?? '')) return;
      const tuner = tuners.get(session) ?? tune(session);
      tuners.set(session, tuner);
      // Unlike `on`, this does not make the stream flow before grpc-js reads it.
      stream.prependListener('data', tuner);
    });
  }
}

/** Returns what adjusts the session's window, at most once in a period, when data arrives. */
function tune(session: Http2Session): () => void {
  session.settings({ initialWindowSize: WINDOW_BYTES_MAX });
  let sinceMs = performance.now();
  let readBytes = session.socket.bytesRead;
  let windowBytes = WINDOW_BYTES_MIN;
  return () => {
    const passedMs = performance.now() - sinceMs;
    if (passedMs < PERIOD_MS || session.destroyed) return;
    const arrivedBytes = session.socket.bytesRead - readBytes;
    sinceMs += passedMs;
    readBytes += arrivedBytes;
    const wanted = Math.floor((arrivedBytes * IN_FLIGHT_MS) / passedMs);
    const next = Math.min(Math.max(wanted, WINDOW_BYTES_MIN), WINDOW_BYTES_MAX);
    if (next !== windowBytes) session.setLocalWindowSize(next);
    windowBytes = next;
  };
}

function pathOf<Methods>(service: string, method: keyof Methods & string): string {
  return mustExist(services[service]?.[method], `${service}.${method}`).path;
}
