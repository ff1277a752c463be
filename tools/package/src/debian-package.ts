import { createHash } from 'node:crypto';
import { cpSync, mkdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { FEATURE_LEVEL_SUPPORTED } from '@skep/store';
import { DEPLOY, MANIFEST } from './checkout.ts';
import type { Architecture } from './node-runtime.ts';
import { run } from './programs.ts';
import { filesBelow, normalizeModes, stageRelease } from './staging.ts';

const SOURCES = path.join(DEPLOY, 'debian');
const NEEDRESTART_SETTINGS = '/etc/needrestart/conf.d/skep.conf';
const MAINTAINER_SCRIPTS = ['preinst', 'postinst', 'prerm', 'postrm'];

/** In Debian's order of versions a tilde marks a pre-release. */
const VERSION = MANIFEST.version.replaceAll('-', '~');

export function debianPackageName(architecture: Architecture): string {
  return `skep_${VERSION}_${architecture}.deb`;
}

/** Builds the .deb `file` from a tree that it assembles in `stage`. */
export function buildDebianPackage(file: string, stage: string, architecture: Architecture, node: string): void {
  const library = path.join(stage, 'usr/lib/skep');
  stageRelease(library, node);
  for (const script of ['start-units.sh', 'stop-proxy.sh'])
    cpSync(path.join(DEPLOY, script), path.join(library, script));
  cpSync(path.join(DEPLOY, 'systemd'), path.join(stage, 'usr/lib/systemd/system'), { recursive: true });
  cpSync(path.join(DEPLOY, 'needrestart.conf'), path.join(stage, NEEDRESTART_SETTINGS));
  cpSync(path.join(SOURCES, 'copyright'), path.join(stage, 'usr/share/doc/skep/copyright'));
  for (const folder of ['usr/bin', 'etc/skep']) mkdirSync(path.join(stage, folder), { recursive: true });
  for (const name of Object.keys(MANIFEST.bin))
    symlinkSync(`../lib/skep/bin/${name}`, path.join(stage, 'usr/bin', name));
  addControlFiles(stage, architecture);
  normalizeModes(stage);
  // gzip: every dpkg reads it, and xz takes ten times as long over the Node.js binary.
  run('dpkg-deb', ['--root-owner-group', '-Zgzip', '-z6', '--build', stage, file]);
}

function addControlFiles(stage: string, architecture: Architecture): void {
  const files = filesBelow(stage);
  const sizeKib = files.reduce((sum, file) => sum + Math.ceil(statSync(path.join(stage, file)).size / 1024), 0);
  const md5 = (file: string): string =>
    createHash('md5')
      .update(readFileSync(path.join(stage, file)))
      .digest('hex');
  const control = readFileSync(path.join(SOURCES, 'control'), 'utf8')
    .replace('@VERSION@', VERSION)
    .replace('@FEATURE_LEVEL@', String(FEATURE_LEVEL_SUPPORTED))
    .replace('@ARCHITECTURE@', architecture)
    .replace('@INSTALLED_SIZE@', String(sizeKib));
  const folder = path.join(stage, 'DEBIAN');
  mkdirSync(folder);
  writeFileSync(path.join(folder, 'control'), control);
  writeFileSync(path.join(folder, 'conffiles'), `${NEEDRESTART_SETTINGS}\n`);
  writeFileSync(path.join(folder, 'md5sums'), files.map((file) => `${md5(file)}  ${file}\n`).join(''));
  for (const script of MAINTAINER_SCRIPTS) cpSync(path.join(SOURCES, script), path.join(folder, script));
}
