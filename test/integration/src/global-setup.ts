import { mkdtempSync, rmSync } from 'node:fs';
import type { TestProject } from 'vitest/node';

declare module 'vitest' {
  interface ProvidedContext {
    /** For what the files of one run share. */
    runDirectory: string;
  }
}

export function setup(project: TestProject): () => void {
  const directory = mkdtempSync('/var/tmp/skep-run-');
  project.provide('runDirectory', directory);
  return () => rmSync(directory, { recursive: true, force: true });
}
