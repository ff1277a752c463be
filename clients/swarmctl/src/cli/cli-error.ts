import { type FailedCall, isFailedCall } from '@skep/deploy/control';
import { escapeLine } from './escape.ts';

export { failedWith, isFailedCall } from '@skep/deploy/control';

/** Exit codes by outcome, as listed in `--help`. */
export const EXIT_CODES = {
  done: 0,
  failed: 1,
  usage: 2,
  'not-converged': 3,
  unreachable: 4,
} as const;

export type CliErrorCode = Exclude<keyof typeof EXIT_CODES, 'done'>;

/** An error that ends a command with an exit code and a message: a sentence, or one line per problem. */
export class CliError extends Error {
  override readonly name = 'CliError';
  readonly code: CliErrorCode;

  constructor(code: CliErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** A manager's message stays one line. */
export function toCliError(error: CliError | FailedCall): CliError {
  if (!isFailedCall(error)) return error;
  const code = error.isUnanswered ? 'unreachable' : error.isUsageError ? 'usage' : 'failed';
  return new CliError(code, escapeLine(error.message), { cause: error });
}

/** Ends a command with the exit code of the container that it ran, without a message. */
export class ContainerExited extends Error {
  override readonly name = 'ContainerExited';
  readonly exitCode: number;

  constructor(exitCode: number) {
    super(`The container exited with code ${exitCode}.`);
    this.exitCode = exitCode;
  }
}
