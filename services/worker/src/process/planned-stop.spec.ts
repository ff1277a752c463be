import { CommandError } from '@skep/ports';
import { expect, it } from 'vitest';
import { findPlannedStop } from './planned-stop.ts';

it.each([
  ['stopping\n', 'machine'],
  ['degraded\n', 'worker'],
  ['offline\n', 'worker'],
  [new CommandError('not-found', 'no systemctl'), 'worker'],
  [new CommandError('timed-out', 'too slow'), undefined],
])('takes %j from systemctl for a stop of: %s', async (answer, stop) => {
  const run = async () => {
    if (typeof answer !== 'string') throw answer;
    return { code: 1, stdout: answer, stderr: '' };
  };
  expect(await findPlannedStop({ run })).toBe(stop);
});
