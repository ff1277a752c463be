/** Ends an operation. The message is for its user: the problem, the place and the remedy. */
export class OperationFailure extends Error {
  override readonly name = 'OperationFailure';
}

/** A step was cut off, and may succeed when it is repeated. */
export class Interruption extends Error {
  override readonly name = 'Interruption';
}
