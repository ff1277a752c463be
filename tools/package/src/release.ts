import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { bundle, PROTO_FOLDERS } from './bundler.ts';
import { DEPLOY, MANIFEST, ROOT } from './checkout.ts';
import { bundleDashboard } from './dashboard.ts';
import { addNode } from './node-runtime.ts';
import { thirdPartyNotices } from './notices.ts';
import { addSnapshot, bundleSwarmctl, START_FROM_SNAPSHOT } from './swarmctl.ts';

interface Program {
  /** The bundle, relative to programs/. */
  readonly file: string;
  readonly nodeOptions: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
}

const MANAGER_NODE_OPTIONS =
  readFileSync(path.join(DEPLOY, 'manager-node-options.txt'), 'utf8').match(/^--\S+/gm) ?? [];

/**
 * For programs that keep running. Unless this threshold is set, glibc's malloc raises it after each large block, and
 * keeps up to twice as much free memory. See mallopt(3).
 */
const LEAN_MALLOC = { MALLOC_MMAP_THRESHOLD_: '1048576' };

/** The exit code of a shell that does not find a command. */
const EXIT_COMMAND_NOT_FOUND = 127;

const PROGRAMS: Readonly<Record<string, Program>> = {
  swarmctl: { file: 'swarmctl/main.cjs', nodeOptions: [] },
  'skep-manager': { file: 'manager.js', nodeOptions: MANAGER_NODE_OPTIONS, environment: LEAN_MALLOC },
  'skep-worker': { file: 'worker.js', nodeOptions: [], environment: LEAN_MALLOC },
  'skep-inspect': { file: 'inspect.js', nodeOptions: [] },
};

/**
 * Replaces `release` with the bundled programs and the Node.js that runs this build.
 *
 *   bin/          a start script for each program, node, and swarmctl's snapshot with the script that makes it
 *   programs/     the bundles, which are the same on every platform
 *   bpf/          the worker's accelerator, compiled if clang is installed
 *   package.json  the version that the programs report, and how the npm package starts them
 */
export async function buildRelease(release: string): Promise<void> {
  const next = `${release}.new`;
  rmSync(next, { recursive: true, force: true });
  mkdirSync(path.join(next, 'bin'), { recursive: true });
  const inputs = await bundlePrograms(path.join(next, 'programs'));
  for (const folder of PROTO_FOLDERS) {
    cpSync(path.join(ROOT, 'node_modules', folder), path.join(next, 'programs', 'proto'), { recursive: true });
  }
  addAccelerator(path.join(next, 'bpf'));
  for (const [name, program] of Object.entries(PROGRAMS)) {
    writeFileSync(path.join(next, 'bin', name), startScript(program), { mode: 0o755 });
  }
  const { name, version, type } = MANIFEST;
  const manifest = { name, version, private: true, type, programs: PROGRAMS };
  writeFileSync(path.join(next, 'package.json'), `${JSON.stringify(manifest, undefined, 2)}\n`);
  cpSync(path.join(ROOT, 'LICENSE'), path.join(next, 'LICENSE'));
  writeFileSync(path.join(next, 'LICENSE.third-party'), `${thirdPartyNotices(inputs)}\n`);
  addNode(process.execPath, next);
  addSnapshot(next);
  rmSync(release, { recursive: true, force: true });
  renameSync(next, release);
}

/** Returns the files that went into the bundles. */
async function bundlePrograms(outdir: string): Promise<string[]> {
  const inputs = await Promise.all([
    // Split, so that the Docker API, the dashboard and Redis are loaded only when they are used.
    bundle('services/manager/dist/main.js', {
      outdir,
      entryNames: 'manager',
      splitting: true,
      chunkNames: 'manager-[hash]',
    }),
    // The manager runs it in a worker thread.
    bundle('services/manager/dist/api/dashboard/stack-reader.js', { outdir, entryNames: 'stack-reader' }),
    bundleDashboard(path.join(outdir, 'dashboard')),
    // Split, so that it answers DNS queries before most of it is loaded.
    bundle('services/worker/dist/main.js', {
      outdir,
      entryNames: 'worker',
      splitting: true,
      chunkNames: 'worker-[hash]',
    }),
    bundle('clients/skep-inspect/dist/main.js', { outdir, entryNames: 'inspect' }),
    // In a folder, since it reads its version two levels up.
    bundleSwarmctl(path.join(outdir, 'swarmctl')),
  ]);
  return inputs.flat();
}

/** The accelerator is optional, so a machine without clang leaves it for the workers that use it to compile. */
function addAccelerator(folder: string): void {
  cpSync(path.join(ROOT, 'services', 'worker', 'bpf'), folder, { recursive: true });
  if (process.platform !== 'linux') return;
  const { status, stderr } = spawnSync(`${folder}/compile.sh`, [`${folder}/accelerator.o`], { encoding: 'utf8' });
  if (status === 0 || status === EXIT_COMMAND_NOT_FOUND) return;
  process.stderr.write(`${stderr}The accelerator was not compiled. Workers that use it will need clang.\n`);
}

function startScript({ file, nodeOptions, environment = {} }: Program): string {
  const variables = Object.entries(environment).map(([name, value]) => `export ${name}=${value}\n`);
  const command = ['exec "$here/node"', ...nodeOptions, `"$here/../programs/${file}"`, '"$@"'];
  const quicker = file.startsWith('swarmctl/') ? START_FROM_SNAPSHOT : '';
  const opening = '#!/bin/sh\nscript=$(readlink -f "$0")\nhere=${script%/*}\n';
  return `${opening}${variables.join('')}${quicker}${command.join(' ')}\n`;
}
