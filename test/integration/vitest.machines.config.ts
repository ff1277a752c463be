import { defineConfig } from 'vitest/config';
import suite from './vitest.config.ts';

// `npm run test:machines`. Each file boots up to five machines, and each test continues from the one before.
export default defineConfig({
  ...suite,
  test: {
    ...suite.test,
    include: ['src/machines/*.spec.ts'],
    exclude: [],
    maxWorkers: 1,
    bail: 1,
    testTimeout: 1_200_000,
    hookTimeout: 1_800_000,
  },
});
