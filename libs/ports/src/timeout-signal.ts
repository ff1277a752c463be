/**
 * Like `AbortSignal.timeout`, but safe to combine. Node.js 24 marks every signal that `AbortSignal.any` derives from a
 * native timeout. If such a signal is combined again and gets no listener, it is never freed.
 */
export function timeoutSignal(durationMs: number): AbortSignal {
  const controller = new AbortController();
  const timeout = AbortSignal.timeout(Math.ceil(durationMs));
  timeout.addEventListener('abort', () => controller.abort(timeout.reason));
  return controller.signal;
}
