import { existsSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { dirname, resolve } from 'node:path';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { findOnPath } from './libs/testing/src/lab/lab-requirements.ts';
import { skipUnless } from './libs/testing/src/test-outcomes.ts';

const hasProgram = (name: string): boolean => findOnPath(name) !== undefined;

/** Whether a file starts processes, itself or through a module of a `testing` folder. */
function startsProcesses(file: string): boolean {
  const text = readFileSync(file, 'utf8');
  const helpers = text.match(/(?<=^import .* from ')(\.\.\/)+testing\/[\w/-]+\.ts/gm) ?? [];
  const paths = [file, ...helpers.map((helper) => resolve(dirname(file), helper))];
  return paths.some((path) => existsSync(path) && readFileSync(path).includes('node:child_process'));
}

/** Starting a process copies the page tables of its parent, so files that do so run while the forks are still small. */
class SpawnersFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const spawners = new Set(files.filter(({ moduleId }) => startsProcesses(moduleId)));
    return (await super.sort(files)).sort((a, b) => Number(spawners.has(b)) - Number(spawners.has(a)));
  }
}

// The unit tests of the whole workspace, or of the project whose folder is given as --root.
export default defineConfig({
  resolve: { conditions: ['@skep/source'] },
  ssr: { resolve: { conditions: ['@skep/source'] } },
  test: {
    include: ['**/src/**/*.spec.ts'],
    exclude: ['**/node_modules/**', '.*/**', 'test/**'],
    // A test has a tag for each thing that it needs and a machine may lack.
    tags: [
      {
        name: 'compressors',
        ...skipUnless(['bzip2', 'lz4', 'pzstd', 'xz'].every(hasProgram), 'Needs bzip2, lz4, xz and zstd on the PATH.'),
      },
      { name: 'linux', ...skipUnless(process.platform === 'linux', 'Needs Linux.') },
      { name: 'openssl', ...skipUnless(hasProgram('openssl'), 'Needs openssl on the PATH.') },
      { name: 'rsync', ...skipUnless(hasProgram('rsync'), 'Needs rsync on the PATH.') },
      { name: 'ssh', ...skipUnless(hasProgram('ssh-agent'), 'Needs ssh-agent on the PATH. Install OpenSSH.') },
      { name: 'wg', ...skipUnless(hasProgram('wg'), 'Needs wg on the PATH. Install wireguard-tools.') },
    ],
    // One more than there are cores, because many tests wait for sockets, disks and other programs.
    maxWorkers: Math.min(availableParallelism() + 1, 8),
    isolate: false,
    sequence: { sequencer: SpawnersFirst },
    // With threads, Node.js has crashed now and then in V8's process-wide state.
    pool: 'forks',
    // Node.js strips a thread's types with WebAssembly, and V8 can crash when it frees that code across threads.
    execArgv: ['--no-wasm-code-gc'],
    watch: false,
    setupFiles: [`${import.meta.dirname}/vitest.setup.ts`, `${import.meta.dirname}/tools/suite/src/file-cpu-meter.ts`],
    // These only end a test that hangs. No test may depend on how fast the machine is.
    testTimeout: 120_000,
    hookTimeout: 120_000,
    expect: { poll: { timeout: 60_000 } },
  },
});
