import type { Calls } from '@skep/dashboard-model';
import { useEffect, useRef, useState } from 'preact/hooks';
import { call, type CallError, openCall, type RequestOf, type ResponseOf, socket } from './socket.ts';

const RETRY_PAUSE_MS = 1_000;
/** A stream redraws its view at most this often. */
const BATCH_PERIOD_MS = 250;
/** Browsers delay the timers of a hidden page, so a batch also ends at this many responses. */
const BATCH_RESPONSES_MAX = 5_000;

/** Neither field is set while the first answer is awaited. */
export interface Loading<T> {
  readonly value?: T | undefined;
  readonly error?: string | undefined;
}

/** Loads on mount, on reconnecting, and when `key` or `revision` changes. Only a new key drops the old value. */
export function useLoad<T>(load: () => Promise<T>, key: string, revision: unknown = ''): Loading<T> {
  const [state, setState] = useState<Loading<T> & { readonly key: string }>({ key });
  const progress = useRef({ isLoading: false, next: undefined as (() => void) | undefined }).current;
  const open = socket.value;
  useEffect(() => {
    if (open === undefined) return;
    // One at a time, so that a stream of changes causes no more calls than the manager answers.
    const start = (): void => {
      Object.assign(progress, { isLoading: true, next: undefined });
      void load()
        .then(
          (value) => setState({ key, value }),
          ({ code, message }: CallError) => code === 'disconnected' || setState({ key, error: message }),
        )
        .finally(() => {
          progress.isLoading = false;
          progress.next?.();
        });
    };
    if (progress.isLoading) progress.next = start;
    else start();
  }, [open, key, revision]);
  return state.key === key ? state : {};
}

export function useCall<M extends keyof Calls>(
  method: M,
  request: RequestOf<M>,
  revision?: unknown,
): Loading<ResponseOf<M>> {
  return useLoad(() => call(method, request), JSON.stringify(request), revision);
}

export interface Streamed<T> extends Loading<T> {
  readonly hasEnded?: boolean;
}

/**
 * Folds a stream's responses into a value, a batch at a time, so that the page's work does not grow with their rate.
 * After a lost connection or leader it starts again, from `initial`.
 */
export function useStream<M extends keyof Calls, T>(
  method: M,
  request: RequestOf<M>,
  initial: T,
  fold: (value: T, responses: readonly ResponseOf<M>[]) => T,
): Streamed<T> {
  const key = JSON.stringify(request);
  const [state, setState] = useState<Streamed<T> & { readonly key: string }>({ key });
  const [attempt, setAttempt] = useState(0);
  const open = socket.value;
  useEffect(() => {
    if (open === undefined) return undefined;
    let value = initial;
    let timer = 0;
    let batchTimer = 0;
    let shownAtMs = Number.NEGATIVE_INFINITY;
    const batch: ResponseOf<M>[] = [];
    const show = (): void => {
      clearTimeout(batchTimer);
      shownAtMs = performance.now();
      if (batch.length > 0) setState({ key, value: (value = fold(value, batch.splice(0))) });
    };
    const stream = openCall(method, request, (response) => {
      batch.push(response);
      if (batch.length === 1)
        batchTimer = setTimeout(show, Math.max(0, shownAtMs + BATCH_PERIOD_MS - performance.now()));
      else if (batch.length === BATCH_RESPONSES_MAX) show();
    });
    stream.ended.then(
      () => {
        show();
        setState({ key, value, hasEnded: true });
      },
      ({ code, message }: CallError) => {
        show();
        if (code === 'unavailable') timer = setTimeout(() => setAttempt(attempt + 1), RETRY_PAUSE_MS);
        if (code !== 'disconnected') setState((before) => ({ ...(before.key === key && before), key, error: message }));
      },
    );
    return () => {
      clearTimeout(timer);
      clearTimeout(batchTimer);
      stream.cancel();
    };
  }, [open, key, attempt]);
  return state.key === key ? state : {};
}
