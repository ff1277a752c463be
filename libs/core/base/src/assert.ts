/**
 * Thrown by `assert`: the program itself is wrong, and the process must stop rather than go on from a state it does not
 * understand.
 */
export class AssertionError extends Error {
  override readonly name = 'AssertionError';
}

/**
 * Stops the program when an invariant does not hold. On in production: a replica that has lost its own invariants is
 * worth less than one that is down. Never for input from outside; that is an outcome or an error with a code.
 *
 * What runs for each entry or message gives its `message` as a function: to put numbers into a text costs many times
 * what the check does.
 */
export function assert(condition: unknown, message: string | (() => string)): asserts condition {
  if (!condition) throw new AssertionError(typeof message === 'string' ? message : message());
}

/** Returns `value`, which the caller knows to be present; stops the program when it is not. */
export function mustExist<T>(value: T | null | undefined, what: string): T {
  if (value === null || value === undefined) throw new AssertionError(`${what} must exist`);
  return value;
}

/** Closes a switch over a union: a new member does not compile until it is handled. */
export function assertNever(value: never, what: string): never {
  throw new AssertionError(`unhandled ${what}: ${JSON.stringify(value)}`);
}
