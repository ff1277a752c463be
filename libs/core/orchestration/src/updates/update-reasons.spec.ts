import { aService } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { withResumedWait } from './retry.ts';

const HOLD = 'dependency: waiting for service db';
const STALL = `after no progress for 1m: ${HOLD}`;

it('resumes a wait for a dependency whatever the message says, and forgets its reasons', () => {
  const paused = { state: 'paused', startedAtMs: 1, message: 'other words', failureReason: STALL };
  const resumed = (updateStatus) => withResumedWait(aService({ updateStatus }), 5).updateStatus;
  expect(resumed(paused)).toEqual(paused);
  expect(resumed({ ...paused, holdReason: HOLD })).toEqual({
    state: 'updating',
    startedAtMs: 1,
    resumedAtMs: 5,
    message: 'update in progress',
  });
});
