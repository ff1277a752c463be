/**
 * Resolves in a later turn of the event loop, after what has come in meanwhile. Not the one of `node:timers/promises`,
 * which a simulation can't replace.
 */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
