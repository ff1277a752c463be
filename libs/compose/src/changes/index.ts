export { changedKeys, createdKeys, keysOf } from './changed-keys.ts';
export { summariseChanges } from './revision-summary.ts';
export { FORCED_UPDATE } from './spec-keys.ts';
