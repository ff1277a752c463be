import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import type { TestProject } from 'vitest/node';

declare module 'vitest' {
  interface ProvidedContext {
    /** For what the files of one run share. */
    runDirectory: string;
  }
}

export function setup(project: TestProject): () => Promise<void> {
  const directory = mkdtempSync('/var/tmp/skep-run-');
  project.provide('runDirectory', directory);
  // It may fail. The file that needs the build then repeats it, and reports the error.
  const building =
    process.env['SKEP_BUILD_AHEAD'] === 'true' &&
    once(spawn(process.execPath, [`${import.meta.dirname}/build-ahead.ts`, directory], { stdio: 'ignore' }), 'exit');
  return async () => {
    await building;
    rmSync(directory, { recursive: true, force: true });
  };
}
