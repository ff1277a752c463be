import { defineConfig } from 'vitest/config';
import { NODE_OPTIONS } from './src/seed-pool.ts';

/** These test the checkers, not the product. */
const RELEASE = ['src/mutations.spec.ts'];

export default defineConfig({
  test: {
    // A run replaces globals of its process until it ends, so a process runs one test at a time.
    pool: 'forks',
    // Files share a process, and with it the code that V8 has optimized.
    isolate: false,
    execArgv: [...NODE_OPTIONS],
    // Node.js itself loads the built packages. Vite's module runner would put a getter before every imported name.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    setupFiles: ['../../tools/suite/src/file-cpu-meter.ts'],
    watch: false,
    // This only ends a test that hangs.
    testTimeout: 1_800_000,
    projects: [
      { extends: true, test: { name: 'full', include: ['src/**/*.spec.ts'], exclude: RELEASE } },
      { extends: true, test: { name: 'release', include: RELEASE } },
    ],
  },
});
