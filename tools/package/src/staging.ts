import { chmodSync, cpSync, type Dirent, readdirSync, statSync } from 'node:fs';
import path from 'node:path';
import { RELEASE } from './checkout.ts';
import { addNode } from './node-runtime.ts';
import { SNAPSHOT } from './swarmctl.ts';

/** Copies the release that "npm run build" made, with another Node.js binary in it. */
export function stageRelease(destination: string, node: string): void {
  const ofThisMachine = ['node', SNAPSHOT].map((name) => path.join(RELEASE, 'bin', name));
  cpSync(RELEASE, destination, { recursive: true, filter: (file) => !ofThisMachine.includes(file) });
  addNode(node, destination);
}

/** The regular files below a folder, relative to it and sorted. */
export function filesBelow(folder: string): string[] {
  const files = entriesBelow(folder).filter((entry) => entry.isFile());
  return files.map((entry) => path.relative(folder, path.join(entry.parentPath, entry.name))).sort();
}

/** Sets every mode to 755 or 644, whatever the umask of the checkout and the build was. */
export function normalizeModes(folder: string): void {
  const entries = entriesBelow(folder).filter((entry) => !entry.isSymbolicLink());
  for (const file of [folder, ...entries.map((entry) => path.join(entry.parentPath, entry.name))]) {
    chmodSync(file, statSync(file).mode & 0o100 ? 0o755 : 0o644);
  }
}

function entriesBelow(folder: string): Dirent[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true });
}
