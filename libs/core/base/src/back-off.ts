/** The pause after so many failures in a row: none without one, `firstMs` after one, then doubling up to `maxMs`. */
export function backOffMs(failureCount: number, firstMs: number, maxMs: number): number {
  return failureCount < 1 ? 0 : Math.min(firstMs * 2 ** (failureCount - 1), maxMs);
}
