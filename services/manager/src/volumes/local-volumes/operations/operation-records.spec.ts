import { expect, it } from 'vitest';
import { OPERATION_HISTORY_MAX, withEndedOperation } from './operation-records.ts';

it('limits the history, and keeps an operation that still needs a cleanup', () => {
  let pin = { id: 'data' };
  for (let id = 0; id < OPERATION_HISTORY_MAX + 5; id += 1) {
    pin = withEndedOperation({ ...pin, operation: { id } }, { state: 'failed', error: '', needsCleanup: id === 1 }, 0);
  }
  const ids = pin.history.items.map(({ id }) => id);
  expect(ids).toHaveLength(OPERATION_HISTORY_MAX);
  expect([ids[0], ids.at(-1)]).toEqual([OPERATION_HISTORY_MAX + 4, 1]);
});
