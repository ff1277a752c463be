// Makes npm's scripts run on the pinned Node.js. It runs on any Node.js itself.
// The packages for all platforms claim node_modules/.bin/node, and npm 10 deletes that link with those it discards.
import { existsSync, rmSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { pinnedNode, suitableNode } from '../../../deploy/npm/node-runtime.mjs';

const folder = fileURLToPath(new URL('../../../node_modules/.bin', import.meta.url));
const link = path.join(folder, 'node');

try {
  if (!existsSync(folder)) throw new Error('The dependencies are not installed. Run "npm ci" first.');
  // On Windows, npm writes scripts instead of links.
  if (process.platform !== 'win32' && !existsSync(link)) {
    rmSync(link, { force: true });
    symlinkSync(path.relative(folder, pinnedNode() ?? suitableNode()), link);
  }
} catch (error) {
  process.stderr.write(`${error.message}\n`);
  process.exitCode = 1;
}
