import { defineConfig } from 'vitest/config';
import { SlowestFirst } from './src/slowest-first.ts';

// With both this and NO_COLOR, every program under test would print a warning.
delete process.env['FORCE_COLOR'];

// Its files boot up to five machines each, or build a release.
const isReleaseSuite = process.env['SKEP_SUITE'] === 'release';

// Real engines and real kernel state, and time for engines to start.
export default defineConfig({
  resolve: { conditions: ['@skep/source'] },
  ssr: { resolve: { conditions: ['@skep/source'] } },
  test: {
    include: ['src/**/*.spec.ts'],
    globalSetup: ['src/global-setup.ts'],
    sequence: { sequencer: SlowestFirst },
    setupFiles: ['src/setup.ts'],
    tags: [{ name: 'release', description: 'A further case of a feature whose whole path the full suite tests.' }],
    // Each file has a lab of its own, which shares nothing with others but the kernel and its processors, and waits for
    // something to happen nearly half of the time. Three files at once keep two cores busy. The release suite needs
    // one more, because its longest files mostly wait for machines.
    maxWorkers: isReleaseSuite ? 4 : 3,
    pool: 'forks',
    // An older dockerd runs its own program several times for each container. With Go's default, garbage collection
    // takes about a third of each run.
    env: { GOGC: '400' },
    // Virtual machines differ much in how fast they start programs, of which engines start hundreds.
    testTimeout: isReleaseSuite ? 1_200_000 : 400_000,
    hookTimeout: isReleaseSuite ? 1_800_000 : 400_000,
    watch: false,
  },
});
