import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { bundle } from './bundler.ts';
import { run } from './programs.ts';

/** The bundle is one function expression, which clients/swarmctl/src/launch/bundle-function.ts calls. */
const OPENING = `(function (require, importMeta) { 'use strict'; const module = {};`;
const CLOSING = 'return module.exports; })';

/**
 * Writes main.cjs, snapshot.cjs and bundle.js, and returns the files that went into them. They are not ES modules,
 * whose loader is slow to start. A module that is imported dynamically still runs only when a command needs it.
 */
export async function bundleSwarmctl(outdir: string): Promise<string[]> {
  const inputs = await Promise.all([
    bundle('clients/swarmctl/dist/launch/launcher.js', {
      outfile: path.join(outdir, 'main.cjs'),
      format: 'cjs',
      define: { 'import.meta.dirname': '__dirname' },
    }),
    bundle('clients/swarmctl/dist/launch/snapshot.js', { outfile: path.join(outdir, 'snapshot.cjs'), format: 'cjs' }),
    bundle('clients/swarmctl/dist/launch/bundle.js', {
      outfile: path.join(outdir, 'bundle.js'),
      format: 'cjs',
      supported: { 'dynamic-import': false },
      define: { 'import.meta': 'importMeta' },
      banner: { js: OPENING },
      footer: { js: CLOSING },
    }),
  ]);
  return inputs.flat();
}

/** In bin/. It fits only the Node.js beside it, so packages leave it out, and their installers make it. */
export const SNAPSHOT = 'swarmctl.snapshot';
/** V8 would otherwise hash every string of the snapshot again. It must be made and used with the same options. */
const SNAPSHOT_NODE = `"$here/node" --no-rehash-snapshot --snapshot-blob`;

/** For the start script. Node.js copies the snapshot three times, which huge pages make quicker. */
export const START_FROM_SNAPSHOT = `if [ -r "$here/${SNAPSHOT}" ] && [ -z "$NODE_DISABLE_COMPILE_CACHE" ]; then
  export GLIBC_TUNABLES="\${GLIBC_TUNABLES-glibc.malloc.hugetlb=1}"
  exec ${SNAPSHOT_NODE} "$here/${SNAPSHOT}" -- "$here/../programs/swarmctl/main.cjs" "$@"
fi
`;

const SAVE_SNAPSHOT = `#!/bin/sh
# Saves the snapshot from which swarmctl starts more quickly. Run it again after you replace node.
set -eu
here=$(dirname "$0")
new=$here/${SNAPSHOT}.new
trap 'rm -f "$new"' EXIT
TMPDIR=/tmp ${SNAPSHOT_NODE} "$new" --no-warnings --build-snapshot "$here/../programs/swarmctl/snapshot.cjs"
${SNAPSHOT_NODE} "$new" -- "$here/../programs/swarmctl/main.cjs" --version > /dev/null
chmod 644 "$new"
sync "$new"
mv "$new" "$here/${SNAPSHOT}"
`;

/** Adds the script that saves the snapshot to a complete release, and runs it. */
export function addSnapshot(release: string): void {
  const script = path.join(release, 'bin', 'skep-save-snapshot');
  writeFileSync(script, SAVE_SNAPSHOT, { mode: 0o755 });
  if (process.platform !== 'win32') run(script, []);
}
