/** Resolves once `holds` is true, or the signal aborts. It is checked now, and on each change that is reported. */
export async function until(
  holds: () => boolean,
  subscribe: (listener: () => void) => () => unknown,
  signal: AbortSignal,
): Promise<void> {
  if (holds() || signal.aborted) return;
  await new Promise<void>((resolve) => {
    const done = (): void => {
      unsubscribe();
      signal.removeEventListener('abort', done);
      resolve();
    };
    const unsubscribe = subscribe(() => void (holds() && done()));
    signal.addEventListener('abort', done);
  });
}
