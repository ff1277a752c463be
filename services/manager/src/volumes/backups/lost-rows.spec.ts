import { expect, it } from 'vitest';
import { LostRows } from './lost-rows.ts';

const summary = (restored, failed) =>
  `2027-01-04T23:01:57.521+0000\t${restored} document(s) restored successfully. ` +
  `${failed} document(s) failed to restore.`;

it.each([
  [[summary(100, 900)], 15_000, "left out 900 of the dump's documents"],
  [[summary(5, 1), summary(7, 0)], 15_000, "left out 1 of the dump's documents"],
  [[summary(0, 0)], 15_000, 'restored no document'],
  [[summary(0, 0)], 900, undefined],
  [[summary(0, 0), summary(7, 0)], 15_000, undefined],
  [['ERROR:  invalid input syntax for type integer: "x"', 'CONTEXT:  COPY t, line 1'], 15_000, 'left out rows'],
  [['psql:<stdin>:41: ERROR:  duplicate key value violates unique constraint "t_pkey"'], 15_000, 'left out rows'],
  [['ERROR:  role "postgres" already exists', 'ERROR:  relation "t" already exists'], 15_000, undefined],
  [[], 15_000, undefined],
])('after %j for %i bytes, finds: %s', (lines, dumpBytes, problem) => {
  const lost = new LostRows();
  for (const line of lines) lost.read(line);
  expect(lost.conclude(dumpBytes)?.problem).toEqual(problem && expect.stringContaining(problem));
});
