import { expect, it } from 'vitest';
import { rollbackNoteOf } from './rollback-note.ts';

const rollback = (state, restoredNumber = 1) => ({ cause: 'rollback', state, restoredNumber });

it.each([
  [[rollback('converging')], 'rolling back'],
  [[rollback('succeeded')], 'rolled back'],
  [[rollback('failed')], 'rollback failed'],
  [[rollback('failed'), { cause: 'deploy', state: 'succeeded' }], 'rollback failed'],
  [[rollback('failed'), rollback('succeeded', 2)], 'rollback failed'],
  [[rollback('failed'), rollback('succeeded')], 'rolled back'],
  [[rollback('failed'), { cause: 'found', state: 'succeeded', restoredNumber: 3 }], 'rolled back'],
])('says of revision 2, after %j: %s', (later, note) => {
  const deploys = [false, true].map((rolledBack) => ({ cause: 'deploy', state: 'succeeded', rolledBack }));
  const revisions = [...deploys, ...later].map((one, at) => ({ ...one, number: at + 1 })).toReversed();
  expect([-1, -2].map((at) => rollbackNoteOf(revisions.at(at), revisions))).toEqual([undefined, note]);
});
