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
  /** Measured for the lab's files only. */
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
  /** The last result of each test file. */
  readonly files?: readonly FileResult[];
  /** The first result of each file that ran twice. */
  readonly retried?: readonly FileResult[];
  /** Why it did not run. */
  readonly skipReason?: string;
}
