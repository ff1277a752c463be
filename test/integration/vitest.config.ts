import { defineConfig } from 'vitest/config';
import { SlowestFirst } from './src/slowest-first.ts';
import { SummaryReporter } from './src/summary-reporter.ts';

// Nx forces colours on its tasks. Where the user has NO_COLOR, every program under test would warn of both on stderr.
delete process.env['FORCE_COLOR'];

// Real engines and real kernel state, and time for engines to start.
export default defineConfig({
  resolve: { conditions: ['@skep/source'] },
  ssr: { resolve: { conditions: ['@skep/source'] } },
  test: {
    include: ['src/**/*.spec.ts'],
    // These are a separate command: see vitest.machines.config.ts.
    exclude: ['src/machines/**'],
    globalSetup: ['src/global-setup.ts'],
    sequence: { sequencer: SlowestFirst },
    setupFiles: ['src/setup.ts'],
    // Each file has a lab of its own, which shares nothing with others but the kernel and its processors, and waits for
    // something to happen nearly half of the time. Two files at once take half as long as one after the other; more
    // would measure the machine.
    maxWorkers: 2,
    pool: 'forks',
    // Virtual machines differ much in how fast they start programs, of which engines start hundreds.
    testTimeout: 400_000,
    hookTimeout: 400_000,
    reporters: ['default', new SummaryReporter()],
    watch: false,
  },
});
