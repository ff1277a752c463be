/** A reason not to deploy. `invalid` input must be corrected; a `refused` change depends on the cluster's state. */
export interface Problem {
  readonly kind: 'invalid' | 'refused';
  readonly message: string;
}

/** Every problem that was found. */
export class DeployError extends Error {
  override readonly name = 'DeployError';
  readonly problems: readonly Problem[];

  constructor(problems: readonly Problem[]) {
    super(problems.map(({ message }) => message).join('\n'));
    this.problems = problems;
  }
}

export function refused(message: string): Problem {
  return { kind: 'refused', message };
}
