// What a test tells the runner in tools/suite, beyond passing or failing.

/** In the message of an assertion that data or a request was lost. A file with such a failure is never retried. */
export const LOSS_MARK = '[lost]';

/** Options for Vitest's `describe` and `it`, or for one of its tags. */
export interface SkipOptions {
  readonly skip?: true;
  readonly meta?: { readonly skipReason: string };
}

/** Skips tests unless the condition holds. The run's last lines give the reason. */
export function skipUnless(condition: boolean, skipReason: string): SkipOptions {
  return condition ? {} : { skip: true, meta: { skipReason } };
}

/** Skips tests unless `condaForgeProgram` has found each of the programs, which are given as name and path. */
export function needsPrograms(programs: Readonly<Record<string, string | undefined>>): SkipOptions {
  const missing = Object.keys(programs).filter((name) => !programs[name]);
  return skipUnless(missing.length === 0, `Needs ${missing.join(' and ')} from conda-forge. Install micromamba.`);
}
