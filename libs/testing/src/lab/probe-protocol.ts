/**
 * What a probe and its process say to each other: one JSON object per line each way. Types only, so that the probe's
 * process is a single file without imports of the project.
 */

/** One answered HTTP request. */
export interface HttpAnswer {
  readonly status: number;
  readonly body: string;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  /** The address that the connection went to, after name resolution. */
  readonly remoteAddress: string;
  readonly ms: number;
}

/** One request that was not answered. */
interface HttpFailure {
  /** The system's error code (ECONNREFUSED, ETIMEDOUT, ...) or "TIMEOUT" for the probe's own deadline. */
  readonly error: string;
  readonly ms: number;
}

export type HttpOutcome = HttpAnswer | HttpFailure;

export interface DnsAnswer {
  readonly addresses: readonly string[];
  readonly ms: number;
}

export interface TcpAnswer {
  readonly localAddress: string;
  readonly localPort: number;
  readonly ms: number;
  /** What the other side said until it closed or fell silent; only when something was sent. */
  readonly received: string;
}

/** What a load saw from its start to its stop. */
export interface LoadSummary {
  readonly requests: number;
  readonly failureCount: number;
  /** The first failures, at most `LOAD_FAILURES_MAX` of them. */
  readonly failures: readonly { readonly atMs: number; readonly error: string }[];
  /** Answers with a status other than 200. */
  readonly badStatusCount: number;
  readonly medianMs: number;
  readonly p99Ms: number;
  readonly maxMs: number;
  /** The longest time between two good answers: how long the service was away. */
  readonly longestGapMs: number;
  /** How often each body was given; at most `LOAD_BODIES_MAX` different ones, the rest count as "(other)". */
  readonly bodies: Readonly<Record<string, number>>;
  readonly durationMs: number;
}

export interface GetCommand {
  readonly kind: 'get';
  readonly url: string;
  readonly timeoutMs: number;
  readonly newConnection: boolean;
  readonly headers: Readonly<Record<string, string>>;
}

export type ProbeCommand =
  | GetCommand
  | (Omit<GetCommand, 'kind'> & { readonly kind: 'get-many'; readonly count: number; readonly concurrency: number })
  | {
      readonly kind: 'load-start';
      readonly load: number;
      readonly url: string;
      readonly timeoutMs: number;
      readonly newConnection: boolean;
      readonly headers: Readonly<Record<string, string>>;
      readonly concurrency: number;
      readonly intervalMs: number;
    }
  | { readonly kind: 'load-stop'; readonly load: number; readonly atLeast: number }
  | {
      readonly kind: 'dns';
      readonly name: string;
      readonly type: 'A' | 'AAAA';
      readonly server: string;
      readonly timeoutMs: number;
    }
  | {
      readonly kind: 'tcp';
      readonly address: string;
      readonly port: number;
      readonly send: string;
      readonly timeoutMs: number;
    };

export type ProbeRequest = ProbeCommand & { readonly id: number };

export type ProbeReply =
  | { readonly id: number; readonly ok: true; readonly value: unknown }
  | { readonly id: number; readonly ok: false; readonly code: string; readonly message: string };
