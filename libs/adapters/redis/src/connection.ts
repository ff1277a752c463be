import { RpcError } from '@skep/ports';
import { type Client, createClient, type RedisTarget } from './client.ts';

/** For connecting and one command together. */
const DEADLINE_MS = 4_000;
/** After a failure, calls fail at once for this long. */
const RETRY_PAUSE_MS = 500;

const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [/WRONGPASS|NOAUTH/, 'Check the user name and the secret with the password.'],
  [/NOPERM|ACL failure/, 'Allow the user to read, write and run scripts on the keys skep:*.'],
  [/MOVED/, 'This is a node of a Redis Cluster, so use redis+cluster://.'],
  [/READONLY/, 'This is a replica. Use the primary, or redis+sentinel://.'],
  [/OOM/, "Raise Redis's maxmemory, or lower --archive-max-size."],
  [/DB index|SELECT/, 'Check the database number.'],
  [/certificate/i, 'Check the host name and --archive-ca-config.'],
];

interface Session {
  readonly client: Client;
  readonly ready: Promise<void>;
  /** Aborts with the RpcError that ended the session. */
  readonly ended: AbortController;
}

/**
 * A connection that is made on demand, and dropped at the first error or missed deadline. Dropping it frees the
 * commands that a frozen server has not read, and makes the next call look for the current primary.
 */
export class RedisConnection {
  private readonly target: RedisTarget;
  private session: Session | undefined;
  private pause: { readonly error: RpcError; readonly untilMs: number } | undefined;
  private closed: RpcError | undefined;

  constructor(target: RedisTarget) {
    this.target = target;
  }

  /** Rejects with RpcError `unavailable`, or with the signal's reason. */
  async run<T>(command: (client: Client) => Promise<T>, signal: AbortSignal): Promise<T> {
    signal.throwIfAborted();
    if (this.closed !== undefined) throw this.closed;
    if (this.pause !== undefined && performance.now() < this.pause.untilMs) throw this.pause.error;
    const session = (this.session ??= this.connect());
    const stopped = Promise.withResolvers<never>();
    const signals = [signal, session.ended.signal];
    const stop = (): void => stopped.reject(signals.find(({ aborted }) => aborted)?.reason);
    for (const one of signals) one.addEventListener('abort', stop);
    // The deadline outlives an abort, because the command stays in the client until it is answered.
    const deadline = setTimeout(() => this.fail(session, `no answer within ${DEADLINE_MS / 1000} s`), DEADLINE_MS);
    const answer = session.ready
      .then(() => command(session.client))
      .catch((error: unknown) => {
        throw this.fail(session, error);
      })
      .finally(() => clearTimeout(deadline));
    try {
      return await Promise.race([answer, stopped.promise]);
    } finally {
      for (const one of signals) one.removeEventListener('abort', stop);
      deadline.unref();
    }
  }

  close(): void {
    this.closed = new RpcError('unavailable', 'The archive was closed. Try again.');
    if (this.session !== undefined) this.end(this.session, this.closed);
  }

  private connect(): Session {
    const client = createClient(this.target);
    const session = { client, ready: client.connect(), ended: new AbortController() };
    // ioredis reports the cause here and a generic error elsewhere. After a refused SELECT it would use database 0.
    client.on('error', (error: unknown) => this.fail(session, error));
    client.on('end', () => {
      // A server may close an idle connection, which is no reason to pause.
      if (this.session === session) this.session = undefined;
      // Also closes the connections to the sentinels.
      if (this.target.address.mode === 'sentinel') setImmediate(() => client.disconnect());
    });
    return session;
  }

  private fail(session: Session, cause: unknown): RpcError {
    const { signal } = session.ended;
    if (signal.aborted) return signal.reason as RpcError;
    const error = new RpcError('unavailable', describeFailure(this.target, cause));
    this.pause = { error, untilMs: performance.now() + RETRY_PAUSE_MS };
    this.end(session, error);
    return error;
  }

  private end(session: Session, error: RpcError): void {
    if (this.session === session) this.session = undefined;
    session.ended.abort(error);
    session.client.disconnect();
  }
}

/** Only text is taken from the cause: the errors of ioredis carry their command, which may hold the password. */
function describeFailure({ address }: RedisTarget, cause: unknown): string {
  const hosts = address.hosts.map(({ host, port }) => `${host.includes(':') ? `[${host}]` : host}:${port}`);
  const reason = reasonOf(cause).replace(/ script: .*|, with args .*/s, '');
  const remedy = REMEDIES.find(([pattern]) => pattern.test(reason))?.[1] ?? 'Check the URL, and that Redis is running.';
  return `Cannot use Redis at ${hosts.join(',')}: ${reason.replace(/\.$/, '')}. ${remedy}`;
}

function reasonOf(cause: unknown): string {
  if (!(cause instanceof Error)) return String(cause);
  if (cause instanceof AggregateError) return reasonOf(cause.errors[0]);
  return 'lastNodeError' in cause && cause.lastNodeError instanceof Error
    ? reasonOf(cause.lastNodeError)
    : cause.message;
}
