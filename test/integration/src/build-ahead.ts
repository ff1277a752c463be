// Builds what later files of the release suite need, in the processor time that earlier ones leave while they wait.
// Usage: build-ahead.ts RUN_DIRECTORY
import { setPriority } from 'node:os';
import { cachedRelease, canBuild, PREVIOUS_RELEASE } from '@skep/testing/releases';
import { buildPackages } from './package-builds.ts';

const NICENESS = 10;

const [runDirectory = ''] = process.argv.slice(2);
setPriority(NICENESS);
await buildPackages(runDirectory, 'deb-amd64');
if (await canBuild(PREVIOUS_RELEASE)) await cachedRelease(PREVIOUS_RELEASE);
