import { EngineError } from '@skep/ports';
import { toEngineError } from './engine-failure.ts';
import { EngineHttp, type EngineReply, type PooledRequest, type EngineStream } from './engine-http.ts';
import type { InfoJson, VersionJson } from './engine-json.ts';

/** Docker 20.10, the oldest engine in support. */
const API_MINOR_MIN = 41;
/** The newest API whose description this adapter was written against. */
const API_MINOR_MAX = 55;
const VERSION_DEADLINE_MS = 10_000;
const INFO_DEADLINE_MS = 30_000;
const PING_DEADLINE_MS = 5_000;

/** The API to speak, and what the engine itself has. */
export interface ApiVersion {
  /** 41 for 1.41. */
  readonly minor: number;
  /** The engine's newest, in its own words: "1.41". */
  readonly engine: string;
}

/**
 * Requests in the negotiated version of the Engine API. The version is asked for once, and again after the engine was
 * unavailable or a reply names another one: an engine may be upgraded at any time.
 */
export class EngineApi {
  /** Whether the last answer to `info` showed `live-restore`. Unlike that answer, it outlasts an outage. */
  hadLiveRestore = false;
  private readonly http: EngineHttp;
  private negotiated: ApiVersion | undefined;
  /** The version in the header of the reply that `negotiated` comes from. */
  private announced: string | undefined;
  private lastInfo: InfoJson | undefined;

  constructor(socketPath: string) {
    this.http = new EngineHttp(socketPath);
  }

  close(): void {
    this.http.close();
  }

  async version(signal: AbortSignal): Promise<ApiVersion> {
    if (this.negotiated !== undefined) return this.negotiated;
    const reply = await this.http.call({
      method: 'GET',
      path: '/version',
      lane: 'call',
      deadlineMs: VERSION_DEADLINE_MS,
      signal,
    });
    if (reply.status !== 200) throw toEngineError(reply, "read the engine's version");
    this.negotiated = negotiate(parseReply<VersionJson>(reply));
    this.announced = reply.apiVersion;
    return this.negotiated;
  }

  /** GET /info. */
  async info(signal: AbortSignal): Promise<InfoJson> {
    const reply = await this.call({ method: 'GET', path: '/info', lane: 'call', deadlineMs: INFO_DEADLINE_MS, signal });
    if (reply.status !== 200) throw toEngineError(reply, 'describe the engine');
    this.lastInfo = parseReply<InfoJson>(reply);
    this.hadLiveRestore = this.lastInfo.LiveRestoreEnabled === true;
    return this.lastInfo;
  }

  /** The last answer to `info`, for settings that change only with a restart: the engine takes long to answer it. */
  async recentInfo(signal: AbortSignal): Promise<InfoJson> {
    return this.lastInfo ?? (await this.info(signal));
  }

  async call(request: PooledRequest): Promise<EngineReply> {
    return await this.forgetWhenAway(async () => {
      const versioned = await this.versioned(request);
      const { announced } = this;
      const reply = await this.http.call(versioned);
      if (reply.status === 500 && request.method === 'POST') await this.mustAcceptConnections(request.signal);
      if (reply.apiVersion === undefined || announced === undefined || reply.apiVersion === announced) return reply;
      // With socket activation, no request fails while the engine is replaced. The request was built for the old one.
      const message = `the container engine changed from API ${announced} to ${reply.apiVersion}`;
      throw new EngineError('unavailable', message, 'temporary');
    });
  }

  async stream(request: PooledRequest): Promise<EngineStream> {
    return await this.forgetWhenAway(async () => await this.http.stream(await this.versioned(request)));
  }

  /**
   * An engine that is shutting down has closed its socket, but still answers on open connections, with errors that say
   * nothing about the request. This lane always opens a new connection, and rejects with `unavailable` if it cannot.
   */
  private async mustAcceptConnections(signal: AbortSignal): Promise<void> {
    await this.http.call({ method: 'GET', path: '/_ping', lane: 'stream', deadlineMs: PING_DEADLINE_MS, signal });
  }

  private async versioned(request: PooledRequest): Promise<PooledRequest> {
    const { minor } = await this.version(request.signal);
    return { ...request, path: `/v1.${minor}${request.path}` };
  }

  private async forgetWhenAway<T>(act: () => Promise<T>): Promise<T> {
    try {
      return await act();
    } catch (error) {
      if (error instanceof EngineError && error.code === 'unavailable') {
        this.negotiated = undefined;
        this.lastInfo = undefined;
      }
      throw error;
    }
  }
}

/** The body of a reply whose status the caller has checked. */
export function parseReply<T>(reply: EngineReply): T {
  try {
    return JSON.parse(reply.text) as T;
  } catch (cause) {
    throw new EngineError('failed', "cannot read the engine's reply: it is not JSON", 'terminal', { cause });
  }
}

/** The newest version both sides have. Refuses an engine that is too old, or that has dropped all that we speak. */
function negotiate(version: VersionJson): ApiVersion {
  const newest = minorOf(version.ApiVersion);
  const oldest = minorOf(version.MinAPIVersion ?? '1.0');
  const engine = version.ApiVersion ?? '';
  if (newest < API_MINOR_MIN || oldest > API_MINOR_MAX) {
    const message =
      `cannot use this engine: it has API ${version.MinAPIVersion ?? '?'} to ${engine}, and Skep needs one of ` +
      `1.${API_MINOR_MIN} to 1.${API_MINOR_MAX}. ` +
      `Upgrade ${newest < API_MINOR_MIN ? 'Docker Engine to 20.10 or later' : 'Skep'}.`;
    throw new EngineError('invalid', message, 'terminal');
  }
  return { minor: Math.min(newest, API_MINOR_MAX), engine };
}

function minorOf(version: string | undefined): number {
  const match = /^1\.(\d+)$/.exec(version ?? '');
  return match === null ? 0 : Number(match[1]);
}
