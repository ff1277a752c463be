// Which of the lab's files belong to which suite. A subject is a folder of test/integration/src.
import { globSync, readFileSync } from 'node:fs';
import { ROOT } from './program.ts';

export type Suite = 'quick' | 'full' | 'release';

export const INTEGRATION = 'test/integration';

/** Marks the tests of a file that the full suite leaves out. */
export const RELEASE_TAG = 'release';

/** Every other folder is part of the full suite, so that no new one is left out. */
const SUITE_OF_FOLDER: Readonly<Record<string, Suite>> = {
  smoke: 'quick',
  installers: 'release',
  machines: 'release',
  package: 'release',
  soak: 'release',
};

/** The files of other folders that belong to the release suite. */
const RELEASE_FILES = [
  // Old releases, ways to set a cluster up, and large clusters.
  'compatibility/recorded-state',
  'compatibility/rolling-upgrade',
  'runbooks/lost-machines',
  'services/large-services',
  'services/thirty-replicas',
  'stacks/swarm-import',
  // Matrices of engines, options and generated inputs.
  'engines/containerd-store',
  'engines/current-engine',
  'engines/userns-remap',
  'images/image-transfer',
  'network/c-libraries',
  'network/data-plane-convergence',
  'network/data-plane-options',
  'network/reachability',
  'stacks/compose-differential',
  // Further cases of a feature whose whole path another file tests.
  'cluster/evacuation',
  'cluster/life-of-a-node',
  'dashboard/dashboard-progress',
  'dashboard/dashboard-state',
  'dashboard/dashboard-views',
  'databases/mysql',
  'databases/postgres',
  'docker-api/docker-containers',
  'docker-api/docker-discovery',
  'docker-api/docker-images',
  'images/engines-and-images',
  'lab/demo',
  'monitoring/deploy',
  'monitoring/redis-archive',
  'network/data-plane-recovery',
  'network/encrypted-networks',
  'network/networks',
  'network/virtual-ip',
  'runbooks/lost-cluster',
  'services/service-logs',
  'stacks/builds',
  'stacks/clock-steps',
  'stacks/release-output',
  'stacks/stacks',
  'volumes/dump-scripts',
  'volumes/host-folders',
  'volumes/restore-checks',
  'volumes/vanishing-files',
  // Checks of the lab itself.
  'lab/debian-packages',
  'lab/lab',
  'lab/probe',
].map((name) => `src/${name}.spec.ts`);

const folderOf = (file: string): string => file.split('/')[1] ?? '';

/** A file with tagged tests is in two suites. The release suite runs all of it, because tests build on earlier ones. */
function suitesOf(file: string): readonly Suite[] {
  const suite = RELEASE_FILES.includes(file) ? 'release' : (SUITE_OF_FOLDER[folderOf(file)] ?? 'full');
  const hasTag = readFileSync(`${ROOT}/${INTEGRATION}/${file}`, 'utf8').includes(`tags: '${RELEASE_TAG}'`);
  return hasTag ? [suite, 'release'] : [suite];
}

/** The files of each subject, relative to INTEGRATION. */
export function labSubjects(suite: Suite): ReadonlyMap<string, readonly string[]> {
  const files = globSync('src/**/*.spec.ts', { cwd: `${ROOT}/${INTEGRATION}` });
  return Map.groupBy(files.filter((file) => suitesOf(file).includes(suite)).sort(), folderOf);
}
