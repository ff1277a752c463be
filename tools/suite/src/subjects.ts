// Which of the lab's files belong to which suite. A subject is a folder of test/integration/src.
import { globSync } from 'node:fs';
import { ROOT } from './program.ts';

export type Suite = 'quick' | 'full' | 'release';

export const INTEGRATION = 'test/integration';

/** Every other folder is part of the full suite, so that no new one is left out. */
const SUITE_OF_FOLDER: Readonly<Record<string, Suite>> = {
  smoke: 'quick',
  installers: 'release',
  machines: 'release',
  package: 'release',
};

/** Files that take minutes each: tests of old releases, of a way to set a cluster up, and at a larger scale. */
const RELEASE_FILES = [
  'src/compatibility/recorded-state.spec.ts',
  'src/compatibility/rolling-upgrade.spec.ts',
  'src/runbooks/lost-machines.spec.ts',
  'src/services/thirty-replicas.spec.ts',
  'src/stacks/swarm-import.spec.ts',
];

/** The files of each subject, relative to INTEGRATION. */
export function labSubjects(suite: Suite): ReadonlyMap<string, readonly string[]> {
  const folderOf = (file: string): string => file.split('/')[1] ?? '';
  const suiteOf = (file: string): Suite =>
    RELEASE_FILES.includes(file) ? 'release' : (SUITE_OF_FOLDER[folderOf(file)] ?? 'full');
  const files = globSync('src/**/*.spec.ts', { cwd: `${ROOT}/${INTEGRATION}` }).filter(
    (file) => suiteOf(file) === suite,
  );
  return Map.groupBy(files.sort(), folderOf);
}
