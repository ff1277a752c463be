import { signal } from '@preact/signals';
import {
  type Calls,
  type ClientFrame,
  HEARTBEAT_PERIOD_MS,
  LOGGED_OUT,
  type ServerFrame,
  SOCKET_PATH,
  SUBPROTOCOL,
  type TerminalInput,
} from '@skep/dashboard-model';

/** A socket that is silent for this long is given up, whether it was open or still connecting. */
const SILENCE_MS_MAX = 6 * HEARTBEAT_PERIOD_MS;
const RETRY_PAUSE_MS = 500;
const RETRY_PAUSE_MS_MAX = 8_000;

export type RequestOf<M extends keyof Calls> = Calls[M]['request'];
export type ResponseOf<M extends keyof Calls> = Calls[M]['response'];

export class CallError extends Error {
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

export interface OpenCall {
  /** Rejects with CallError. A cancelled call never settles. */
  readonly ended: Promise<void>;
  readonly send: (input: TerminalInput) => void;
  readonly cancel: () => void;
}

/** The open socket. Views repeat their calls when it changes. */
export const socket = signal<WebSocket | undefined>(undefined);

const listeners = new Map<number, (frame: ServerFrame) => void>();
let lastId = 0;

/** Keeps a socket open, to this page's manager or else to another. Returns the way to stop. */
export function keepConnected(token: string, onLoggedOut: () => void): () => void {
  const others = document.querySelector<HTMLMetaElement>('meta[name=sockets]')?.content.split(' ') ?? [];
  const origins = [...new Set([`wss://${location.host}`, ...others.filter((origin) => origin !== '')])];
  let failures = 0;
  let timer = 0;
  let drop = (): void => undefined;
  const connect = (): void => {
    const attempt = new WebSocket(`${origins[failures % origins.length]}${SOCKET_PATH}`, [SUBPROTOCOL, token]);
    drop = () => {
      clearTimeout(timer);
      attempt.onopen = attempt.onmessage = attempt.onclose = null;
      attempt.close();
      socket.value = undefined;
      const error = { code: 'disconnected', message: 'The connection to the manager was lost. Check the result.' };
      for (const [id, listener] of listeners) listener({ id, error });
    };
    const retry = (): void => {
      drop();
      failures += 1;
      timer = setTimeout(connect, Math.min(RETRY_PAUSE_MS * Math.floor(failures / origins.length), RETRY_PAUSE_MS_MAX));
    };
    const expectFrame = (): void => {
      clearTimeout(timer);
      timer = setTimeout(retry, SILENCE_MS_MAX);
    };
    attempt.onopen = () => (socket.value = attempt);
    attempt.onmessage = ({ data }: MessageEvent<string>) => {
      failures %= origins.length;
      expectFrame();
      const frame = JSON.parse(data) as ServerFrame;
      listeners.get(frame.id)?.(frame);
    };
    attempt.onclose = ({ code }) => (code === LOGGED_OUT ? onLoggedOut() : retry());
    expectFrame();
  };
  connect();
  return () => drop();
}

export function openCall<M extends keyof Calls>(
  method: M,
  request: RequestOf<M>,
  onResponse: (response: ResponseOf<M>) => void,
): OpenCall {
  const open = socket.peek();
  const id = ++lastId;
  const send = (frame: ClientFrame): void => {
    if (listeners.has(id)) open?.send(JSON.stringify(frame));
  };
  const ended = new Promise<void>((resolve, reject) => {
    if (open === undefined) throw new CallError('disconnected', 'No manager is connected. Nothing was changed.');
    listeners.set(id, ({ response, end, error }) => {
      if (response !== undefined) return onResponse(response as ResponseOf<M>);
      listeners.delete(id);
      if (end) resolve();
      else reject(new CallError(error?.code ?? '', error?.message ?? ''));
    });
    send({ id, method, request });
  });
  const cancel = (): void => {
    send({ id, cancel: true });
    listeners.delete(id);
  };
  return { ended, cancel, send: (input) => send({ id, input }) };
}

/** A call with one response. */
export async function call<M extends keyof Calls>(method: M, request: RequestOf<M>): Promise<ResponseOf<M>> {
  let answer: ResponseOf<M> | undefined;
  await openCall(method, request, (response) => (answer = response)).ended;
  return answer as ResponseOf<M>;
}

/** Repeats a read and its update while somebody else changes the object in between. */
export async function withFreshRead(readAndUpdate: () => Promise<unknown>, attemptsLeft = 5): Promise<void> {
  try {
    await readAndUpdate();
  } catch (error) {
    if (!(error instanceof CallError) || error.code !== 'aborted' || attemptsLeft === 1) throw error;
    await withFreshRead(readAndUpdate, attemptsLeft - 1);
  }
}
