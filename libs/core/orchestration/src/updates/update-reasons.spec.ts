import { aService } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { withResumedWait } from './retry.ts';
import { updateFailureOf, updateHoldOf } from './update-reasons.ts';

const HOLD = 'dependency: waiting for service db';
const STALL = `after no progress for 1m: ${HOLD}`;

it.each([
  ['update paused due to x', 'due to x', undefined],
  ['update rolled back to version 2 due to x', 'due to x', undefined],
  ['rollback completed; the update failed due to x', 'due to x', undefined],
  ['update paused by an operator', undefined, undefined],
  [`update paused ${STALL}`, STALL, HOLD],
  [HOLD, undefined, HOLD],
])('reads "%s" as an older manager stored it', (message, failure, hold) => {
  expect([updateFailureOf({ message }), updateHoldOf({ message })]).toEqual([failure, hold]);
});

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
