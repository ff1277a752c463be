/** One thing wrong with a spec, in terms its author can act on. */
export interface SpecProblem {
  /** Where: `task.container.image`, `endpoint.ports[0].targetPort`. */
  readonly path: string;
  /** What was given, as text; empty when nothing was. */
  readonly given: string;
  /** What is expected instead. */
  readonly expected: string;
}

/** Longer values are cut in messages: they may hold a whole file, or more than a log line should. */
const GIVEN_LENGTH_MAX = 120;
const PROBLEMS_DESCRIBED_MAX = 20;

/** One sentence: where, what was given, and what is expected. */
export function describeProblem(problem: SpecProblem): string {
  const text = problem.given.replaceAll('\n', '\\n');
  const given = text === '' ? 'missing value' : `invalid value "${text}"`;
  return `${problem.path}: ${given}. Expected ${problem.expected}.`;
}

/** The first problems in one text, in the order in which they were found, and the number of the others. */
export function describeProblems(problems: readonly SpecProblem[]): string {
  const text = problems.slice(0, PROBLEMS_DESCRIBED_MAX).map(describeProblem).join(' ');
  const others = problems.length - PROBLEMS_DESCRIBED_MAX;
  return others > 0 ? `${text} ${others} more not shown.` : text;
}

/** Collects problems while a spec is walked, so that its author sees all of them at once. */
export class ProblemList {
  private readonly found: SpecProblem[] = [];

  get problems(): readonly SpecProblem[] {
    return this.found;
  }

  add(path: string, given: string | number | undefined, wanted: string): void {
    const text = given === undefined ? '' : String(given);
    this.found.push({
      path,
      given: text.length > GIVEN_LENGTH_MAX ? `${text.slice(0, GIVEN_LENGTH_MAX)}…` : text,
      expected: wanted,
    });
  }

  /** Notes a problem unless `condition` holds. */
  check(condition: boolean, path: string, given: string | number | undefined, wanted: string): void {
    if (!condition) this.add(path, given, wanted);
  }

  /** A whole number within bounds, both included. */
  integer(path: string, given: number, bounds: { readonly low: number; readonly high: number }): void {
    const { low, high } = bounds;
    const wanted =
      high === Number.MAX_SAFE_INTEGER ? `a whole number of at least ${low}` : `a whole number from ${low} to ${high}`;
    this.check(Number.isSafeInteger(given) && given >= low && given <= high, path, given, wanted);
  }

  /** A duration in milliseconds, when present. */
  durationMs(path: string, given: number | undefined): void {
    if (given === undefined) return;
    this.check(Number.isSafeInteger(given) && given >= 0, path, given, 'a whole number of milliseconds, 0 or more');
  }
}
