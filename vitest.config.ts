import { defineConfig } from 'vitest/config';

// One configuration for every project: each runs it with its own folder as --root.
export default defineConfig({
  resolve: { conditions: ['@skep/source'] },
  ssr: { resolve: { conditions: ['@skep/source'] } },
  test: {
    include: ['src/**/*.spec.ts'],
    isolate: false,
    // With threads, Node.js has crashed now and then in V8's process-wide state.
    pool: 'forks',
    // Node.js strips a thread's types with WebAssembly, and V8 can crash when it frees that code across threads.
    execArgv: ['--no-wasm-code-gc'],
    watch: false,
    setupFiles: [`${import.meta.dirname}/vitest.setup.ts`],
    // These only end a test that hangs. No test may depend on how fast the machine is.
    testTimeout: 120_000,
    hookTimeout: 120_000,
    expect: { poll: { timeout: 60_000 } },
  },
});
