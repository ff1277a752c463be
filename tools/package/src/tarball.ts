import { cpSync } from 'node:fs';
import path from 'node:path';
import { DEPLOY, MANIFEST, ROOT } from './checkout.ts';
import type { Architecture } from './node-runtime.ts';
import { run } from './programs.ts';
import { normalizeModes, stageRelease } from './staging.ts';

export function tarballName(architecture: Architecture): string {
  return `skep-${MANIFEST.version}-linux-${architecture}.tar.gz`;
}

/** Builds the tarball `file`: one folder of the same name with the release, its installer and the units. */
export function buildTarball(file: string, stage: string, node: string): void {
  const name = path.basename(file, '.tar.gz');
  const folder = path.join(stage, name);
  stageRelease(path.join(folder, 'release'), node);
  for (const part of ['install.sh', 'needrestart.conf', 'start-units.sh', 'stop-proxy.sh', 'systemd']) {
    cpSync(path.join(DEPLOY, part), path.join(folder, part), { recursive: true });
  }
  cpSync(path.join(ROOT, 'docs', 'guides', 'install.md'), path.join(folder, 'INSTALL.md'));
  normalizeModes(folder);
  // macOS has bsdtar, which names these options differently.
  const isGnu = run('tar', ['--version']).includes('GNU tar');
  const ownedByRoot = isGnu ? ['--owner=0', '--group=0'] : ['--uid=0', '--gid=0', '--no-xattrs'];
  run('tar', ['-czf', file, '--numeric-owner', ...ownedByRoot, name], stage);
}
