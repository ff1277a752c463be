import { SeededRandom } from '@skep/base';
import { describe, expect, it } from 'vitest';
import { ABSENT, type RegisterCall, RegisterHistory, type RegisterOutcome } from './register-history.ts';

const READ: RegisterCall = { kind: 'read', registers: ['r'] };
const READ_BOTH: RegisterCall = { kind: 'read', registers: ['r', 's'] };
const saw = (...values: string[]): RegisterOutcome => ({ kind: 'values', values });
const write = (expected: string | undefined, value: string): RegisterCall => ({
  kind: 'write',
  writes: [{ register: 'r', expected, value }],
});
const writeBoth = (expected: string | undefined, value: string): RegisterCall => ({
  kind: 'write',
  writes: ['r', 's'].map((register) => ({ register, expected, value })),
});
const WRITTEN: RegisterOutcome = { kind: 'written' };
const REFUSED: RegisterOutcome = { kind: 'refused', register: 'r' };
const UNKNOWN: RegisterOutcome = { kind: 'unknown' };

/** Calls in the order of their points: "a" begins or, when it has begun, ends. */
function historyOf(points: string, calls: Record<string, readonly [RegisterCall, RegisterOutcome]>): RegisterHistory {
  const history = new RegisterHistory();
  const open = new Map<string, number>();
  for (const name of points) {
    const [call, outcome] = calls[name] ?? [READ, UNKNOWN];
    const id = open.get(name);
    if (id === undefined) open.set(name, history.invoke(name, call));
    else history.settle(id, outcome);
  }
  return history;
}

describe('a history is linearizable', () => {
  it.each([
    [
      'when each call follows the one before',
      'aabbcc',
      { a: [write(ABSENT, '1'), WRITTEN], b: [READ, saw('1')], c: [write('1', '2'), WRITTEN] },
    ],
    [
      'when a read overlaps a write and sees the old value',
      'aabccb',
      { a: [write(ABSENT, '1'), WRITTEN], b: [write('1', '2'), WRITTEN], c: [READ, saw('1')] },
    ],
    [
      'when a read overlaps a write and sees the new value',
      'aabccb',
      { a: [write(ABSENT, '1'), WRITTEN], b: [write('1', '2'), WRITTEN], c: [READ, saw('2')] },
    ],
    [
      'when a write of unknown outcome is never seen',
      'aabcc',
      { a: [write(ABSENT, '1'), WRITTEN], b: [write('1', '2'), UNKNOWN], c: [READ, saw('1')] },
    ],
    [
      'when a write of unknown outcome is seen later',
      'aabccdd',
      { a: [write(ABSENT, '1'), WRITTEN], b: [write('1', '2'), UNKNOWN], c: [READ, saw('1')], d: [READ, saw('2')] },
    ],
    [
      'when only a write of unknown outcome explains a refusal',
      'abb',
      { a: [write(ABSENT, '1'), UNKNOWN], b: [write(ABSENT, '2'), REFUSED] },
    ],
    [
      'when two writers race and one is refused',
      'abab',
      { a: [write(ABSENT, '1'), REFUSED], b: [write(ABSENT, '2'), WRITTEN] },
    ],
    [
      'when a transaction of unknown outcome is seen as a whole',
      'aabcc',
      { a: [writeBoth(ABSENT, '1'), WRITTEN], b: [writeBoth('1', '2'), UNKNOWN], c: [READ_BOTH, saw('2', '2')] },
    ],
    [
      'when a transaction was refused for one of its registers',
      'aabbcc',
      { a: [write(ABSENT, '1'), WRITTEN], b: [writeBoth(ABSENT, '2'), REFUSED], c: [READ_BOTH, saw('1', ABSENT)] },
    ],
  ] as const)('%s', (_title, points, calls) => {
    expect(historyOf(points, calls).check()).toMatchObject({ kind: 'linearizable' });
  });
});

describe('a history is refused', () => {
  it.each([
    [
      'when a read misses a write that had returned',
      'aabb',
      { a: [write(ABSENT, '1'), WRITTEN], b: [READ, saw(ABSENT)] },
    ],
    [
      'when a read goes back behind an earlier read',
      'aabccddb',
      { a: [write(ABSENT, '1'), WRITTEN], b: [write('1', '2'), WRITTEN], c: [READ, saw('2')], d: [READ, saw('1')] },
    ],
    [
      'when an acknowledged write is lost',
      'aabbcc',
      { a: [write(ABSENT, '1'), WRITTEN], b: [write('1', '2'), WRITTEN], c: [READ, saw('1')] },
    ],
    [
      'when two writers both win the same precondition',
      'aabcbc',
      { a: [write(ABSENT, '1'), WRITTEN], b: [write('1', '2'), WRITTEN], c: [write('1', '3'), WRITTEN] },
    ],
    ['when a write that failed is seen', 'aabb', { a: [write(ABSENT, '1'), { kind: 'failed' }], b: [READ, saw('1')] }],
    [
      'when a write is refused though nothing else was there',
      'aabb',
      { a: [write(ABSENT, '1'), WRITTEN], b: [write('1', '2'), REFUSED] },
    ],
    [
      'when a value is read that comes from a later write',
      'aabb',
      { a: [READ, saw('1')], b: [write(ABSENT, '1'), WRITTEN] },
    ],
    [
      'when a write takes effect twice',
      'aabbccdd',
      {
        a: [write(ABSENT, '1'), WRITTEN],
        b: [write('1', '2'), WRITTEN],
        c: [write('2', '3'), WRITTEN],
        d: [READ, saw('2')],
      },
    ],
    [
      'when half of a transaction is seen, though each register by itself looks well',
      'aabccb',
      { a: [writeBoth(ABSENT, '1'), WRITTEN], b: [writeBoth('1', '2'), WRITTEN], c: [READ_BOTH, saw('2', '1')] },
    ],
    [
      'when half of a transaction of unknown outcome is seen',
      'aabcc',
      { a: [writeBoth(ABSENT, '1'), WRITTEN], b: [writeBoth('1', '2'), UNKNOWN], c: [READ_BOTH, saw('1', '2')] },
    ],
    [
      'when a transaction was refused and has written its other register',
      'aabbcc',
      { a: [write(ABSENT, '1'), WRITTEN], b: [writeBoth(ABSENT, '2'), REFUSED], c: [READ_BOTH, saw('1', '2')] },
    ],
  ] as const)('%s', (_title, points, calls) => {
    expect(historyOf(points, calls).check()).toMatchObject({ kind: 'violated' });
  });
});

/** A register that acts at once at a random instant of each call, with some answers lost. */
function randomHistory(seed: number, spoil: boolean): RegisterHistory {
  const random = new SeededRandom(seed);
  const history = new RegisterHistory();
  let state = ABSENT;
  let previous = ABSENT;
  let nextValue = 1;
  const open: { id: number; call: RegisterCall; outcome: RegisterOutcome | undefined }[] = [];
  let spoilAt = spoil ? random.nextInt(20, 60) : -1;
  for (let step = 0; step < 200; step++) {
    const one = open.length === 0 ? undefined : random.pick(open);
    if (open.length < 4 && (one === undefined || random.chance(0.4))) {
      const expected = random.chance(0.6) ? state : random.chance(0.5) ? undefined : previous;
      const call: RegisterCall = random.chance(0.4) ? READ : write(expected, `v${nextValue++}`);
      open.push({ id: history.invoke(`c${step}`, call), call, outcome: undefined });
    } else if (one !== undefined && one.outcome === undefined) {
      if (one.call.kind === 'read') {
        const isStale = spoilAt >= 0 && step >= spoilAt && previous !== state;
        if (isStale) spoilAt = Number.POSITIVE_INFINITY;
        one.outcome = saw(isStale ? 'never written' : state);
      } else {
        const [{ expected, value } = { expected: ABSENT, value: ABSENT }] = one.call.writes;
        const fits = expected === undefined ? state !== ABSENT : state === expected;
        one.outcome = fits ? WRITTEN : REFUSED;
        if (fits) {
          previous = state;
          state = value;
        }
      }
    } else if (one?.outcome !== undefined) {
      open.splice(open.indexOf(one), 1);
      if (random.chance(0.9)) history.settle(one.id, one.outcome);
    }
  }
  return history;
}

describe('random histories of a true register', () => {
  it('are linearizable, and are not when one read is falsified', () => {
    for (let seed = 1; seed <= 200; seed++) {
      expect(randomHistory(seed, false).check().kind, `seed ${seed}`).toBe('linearizable');
    }
    const caught = Array.from({ length: 50 }, (_, at) => randomHistory(at + 1, true).check().kind);
    // A falsified read whose answer is lost is nobody's business.
    expect(caught.filter((kind) => kind === 'violated').length).toBeGreaterThan(35);
  });
});

it('reports the call at which the longest order ends', () => {
  const history = historyOf('aabb', { a: [write(ABSENT, '1'), WRITTEN], b: [READ, saw(ABSENT)] });
  expect(history.check()).toEqual({
    kind: 'violated',
    longest: ['a [1,2] write r nothing -> 1: written'],
    stuckAt: ['b [3,4] read r: saw nothing'],
  });
});
