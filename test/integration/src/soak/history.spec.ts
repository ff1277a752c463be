import { expect, it } from 'vitest';
import { checkHistory, parseRows } from './history.ts';

/** Write N lasts from 10 N to 10 N + 2, and sees the Nth text. */
const writes = (...seen) =>
  seen.map((text, at) => ({ id: at + 1, startMs: 10 * at + 10, endMs: 10 * at + 12, rows: parseRows(text) }));

/** The backup overlaps write 2, and the restore overlaps writes 4 and 5. */
const restore = (outcome) => ({ outcome, startMs: 35, endMs: 55, backup: { startMs: 15, endMs: 25 } });
const BEFORE = ['[1,2)', '[1,3)', '[1,4)'];

it('accepts rows that only grow, with gaps for inserts that failed', () => {
  expect(checkHistory(writes('{[1,2)}', '{[1,3)}', '{[1,4),[7,9)}'), [])).toEqual([]);
});

it('finds a lost row', () => {
  expect(checkHistory(writes(...BEFORE, '[1,2),[3,5)'), [])).toEqual(['write 4 lacks the rows 2 to 2']);
});

it.each(['succeeded', 'unknown'])('lets a restore drop the rows after its backup: %s', (outcome) => {
  for (const saved of ['[1,2)', '[1,3)']) {
    const history = writes(...BEFORE, '[1,5)', `${saved},[5,6)`, `${saved},[5,7)`);
    expect(checkHistory(history, [restore(outcome)])).toEqual([]);
  }
});

it('lets a failed restore drop nothing', () => {
  expect(checkHistory(writes(...BEFORE, '[1,2),[4,5)'), [restore('failed')])).toEqual([
    'write 4 lacks the rows 2 to 3',
  ]);
});

it('finds a row that the backup should have had', () => {
  expect(checkHistory(writes(...BEFORE, '[4,5)'), [restore('succeeded')])).toEqual([
    "write 4 lacks the backup's rows 1 to 1",
  ]);
});

it('finds the loss of a row that was written to the restored data', () => {
  expect(checkHistory(writes(...BEFORE, '[1,2),[4,5)', '[1,2),[5,6)'), [restore('succeeded')])).toEqual([
    'write 5 lacks the rows 4 to 4',
  ]);
});

it('does not let a restore excuse a later loss', () => {
  const history = writes(...BEFORE, '[1,5)', '[1,6)', '[1,7)', '[1,2),[7,8)');
  expect(checkHistory(history, [restore('unknown')])).toEqual(['write 7 lacks the rows 2 to 6']);
});

it('finds a restore that reported success and changed nothing', () => {
  const history = writes(...BEFORE, '[1,5)', '[1,6)', '[1,7)');
  expect(checkHistory(history, [restore('succeeded')])).toEqual([
    'write 6 follows a restore, but sees the newer row 3',
  ]);
  expect(checkHistory(history, [restore('unknown')])).toEqual([]);
});
