import { defineConfig } from 'vitest/config';
import { NODE_OPTIONS } from './src/seed-pool.ts';

const FULL = [
  'src/seeds.spec.ts',
  'src/control-plane/plane-seeds.spec.ts',
  'src/mutations.spec.ts',
  'src/verdicts.spec.ts',
];

export default defineConfig({
  test: {
    // A run replaces globals of its process until it ends, so a process runs one test at a time.
    pool: 'forks',
    // Files share a process, and with it the code that V8 has optimized.
    isolate: false,
    execArgv: [...NODE_OPTIONS],
    // Node.js itself loads the built packages. Vite's module runner would put a getter before every imported name.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    watch: false,
    projects: [
      { extends: true, test: { name: 'quick', include: ['src/**/*.spec.ts'], exclude: FULL, testTimeout: 300_000 } },
      // It runs at a low priority beside other tests.
      { extends: true, test: { name: 'full', include: FULL, testTimeout: 1_800_000 } },
    ],
  },
});
