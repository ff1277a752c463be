import { LogStoreError } from '@skep/ports';

/** What the disk has refused, as the error that ends the log store. `action` is what could not be done. */
export function toLogStoreError(error: unknown, action: string): LogStoreError {
  if (error instanceof LogStoreError) return error;
  const text = error instanceof Error ? error.message : String(error);
  return new LogStoreError('failed', `${action}: ${text}`, { cause: error });
}

/** Passes `data` on, and tells `onFailure` when it is `data` that fails, not whoever takes it. */
export async function* notingFailure<T>(data: AsyncIterable<T>, onFailure: () => void): AsyncGenerator<T> {
  try {
    for await (const part of data) yield part;
  } catch (error) {
    onFailure();
    throw error;
  }
}
