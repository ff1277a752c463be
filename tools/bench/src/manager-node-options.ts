import { readFileSync } from 'node:fs';

const FILE = new URL('../../../deploy/manager-node-options.txt', import.meta.url);

/** What `skep-manager` gives its Node: for processes that stand in for a manager. */
export const MANAGER_NODE_OPTIONS = readFileSync(FILE, 'utf8')
  .split('\n')
  .filter((line) => line.startsWith('--'));
