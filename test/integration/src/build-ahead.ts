// Builds what later files of the suite need, in the processor time that the earlier ones leave while they wait.
// Usage: build-ahead.ts RUN_DIRECTORY
import { setPriority } from 'node:os';
import { cachedRelease, canBuild, releasesToUpgradeFrom } from './compatibility/releases.ts';
import { buildPackages } from './package-builds.ts';

const NICENESS = 10;

const [runDirectory = ''] = process.argv.slice(2);
setPriority(NICENESS);
await buildPackages(runDirectory, 'deb-amd64');
for (const release of releasesToUpgradeFrom()) if (await canBuild(release)) await cachedRelease(release);
