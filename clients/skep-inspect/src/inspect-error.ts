/** Exit codes by outcome, as listed in `--help`. */
export const EXIT_CODES = { sound: 0, damaged: 1, usage: 2 } as const;

/** An error that ends the program with an exit code and a message. */
export class InspectError extends Error {
  override readonly name = 'InspectError';
  readonly code: 'damaged' | 'usage';

  constructor(code: InspectError['code'], message: string) {
    super(message);
    this.code = code;
  }
}
