interface Failure {
  readonly where: string;
  readonly message: string;
  readonly details: string;
}

export interface FileResult {
  readonly file: string;
  readonly passedCount: number;
  readonly failedCount: number;
  /** One for each skipped test. */
  readonly skipReasons: readonly string[];
  /** Of its tests and hooks, in order. */
  readonly failures: readonly Failure[];
  readonly wallSeconds: number;
  /** Undefined if the file's tests did not run, or the machine cannot tell. */
  readonly cpuSeconds?: number | undefined;
}

/** What reporter.ts writes at the end of a run of Vitest. */
export interface RunReport {
  readonly files: readonly FileResult[];
  /** What went wrong apart from the failed files, such as an unhandled error. No retry of a file can clear it. */
  readonly otherProblems: readonly string[];
}

/** How one step of a suite ended. */
export interface Outcome {
  readonly hasPassed: boolean;
  readonly cpuSeconds: number;
  /** The last result of each test file. */
  readonly files?: readonly FileResult[];
  /** The first result of each file that ran twice. */
  readonly retried?: readonly FileResult[];
  /** Why it did not run. */
  readonly skipReason?: string;
}

export interface StepResult extends Outcome {
  readonly name: string;
  readonly wallSeconds: number;
}

/** The name of the step that runs the files of test/integration. */
export const LAB_STEP = 'lab';

export interface SuiteResult {
  readonly steps: readonly StepResult[];
  readonly wallSeconds: number;
  /** Of the whole machine, so it includes the containers and whatever else has run meanwhile. */
  readonly cpuSeconds: number;
}
