import { describe, expect, it } from 'vitest';
import { withCheck, withProgress } from './acme-progress.ts';
import { computeBackoff } from './backoff.ts';
import { computeStep, computeUnusedSteps } from './next-step.ts';
import { findBudgetFailure } from './order-budget.ts';
import { computeAdvice, postponeAdvice, renewalTimeOf } from './renewal.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const directory = 'https://ca.test';
const FRESH = { directory, orderedAtMs: [] };
const ISSUED = { source: 'acme', origin: directory, notBeforeMs: 0, obtainedAtMs: 0, notAfterMs: 90 * DAY };
const REFUSAL = { error: 'No.', isRefusal: true };
const OUTAGE = { error: 'Down.', isRefusal: false };

function stepOf({ acme = FRESH, issued, enabled = true, tls, ...facts }) {
  return computeStep({
    route: { host: 'app.test', tls },
    certificate: withProgress({ id: 'app.test', issued }, acme),
    settings: { enabled, acmeDirectory: directory },
    settingsDigest: 'same',
    ...facts,
  });
}

/** The times of a host's orders, all of which fail. */
function failingOrders({ passesCheck, failure = REFUSAL, untilMs }) {
  const times = [];
  let [acme, nowMs, checkedAtMs] = [FRESH, 0, undefined];
  while (nowMs < untilMs) {
    const step = stepOf({ acme, nowMs, checkedAtMs });
    if (step.kind === 'wait') nowMs = step.untilMs;
    else if (step.kind === 'check') {
      acme = withCheck(acme, 'app.test', passesCheck(nowMs, times.length) ? undefined : 'no', nowMs);
      checkedAtMs = nowMs;
    } else {
      times.push(nowMs);
      acme = { ...acme, backoff: computeBackoff(acme, failure, { nowMs, settingsDigest: 'same' }) };
      checkedAtMs = undefined;
    }
  }
  return times;
}

describe('failing orders', () => {
  it.each([
    ['passes', () => true],
    ['fails', () => false],
    ['passes after every other order', (_, count) => count % 2 === 1],
    ['passes every other minute', (nowMs) => Math.floor(nowMs / MINUTE) % 2 === 1],
  ])("stay within Let's Encrypt's limits, and never end, if the check %s", (_, passesCheck) => {
    const times = failingOrders({ passesCheck, untilMs: 5 * DAY });
    const countIn = (fromMs, lengthMs) => times.filter((atMs) => atMs >= fromMs && atMs <= fromMs + lengthMs).length;
    expect(Math.max(...times.map((atMs) => countIn(atMs, HOUR)))).toBe(4);
    expect(countIn(4 * DAY, DAY)).toBeGreaterThanOrEqual(2);
    expect(countIn(4 * DAY, DAY)).toBeLessThanOrEqual(4);
  });

  it('begin at once if the check passes, and after 30 s if it does not', () => {
    expect(failingOrders({ passesCheck: () => true, untilMs: MINUTE })).toEqual([0]);
    expect(failingOrders({ passesCheck: () => false, untilMs: MINUTE })).toEqual([30_000]);
  });

  it('resume within a minute when the DNS record is corrected days later', () => {
    const times = failingOrders({ passesCheck: (nowMs) => nowMs >= 3 * DAY, untilMs: 3 * DAY + MINUTE + 1 });
    expect(times.at(-1)).toBeGreaterThanOrEqual(3 * DAY);
  });

  it('are at most 15 minutes apart while the authority is down', () => {
    const times = failingOrders({ passesCheck: () => true, failure: OUTAGE, untilMs: 30 * DAY });
    expect([times[1], times.at(-1) - times.at(-2)]).toEqual([5_000, 15 * MINUTE]);
  });

  it.each([
    [OUTAGE, 'check'],
    [REFUSAL, 'wait'],
    [{ ...OUTAGE, retryAfterMs: HOUR }, 'wait'],
  ])('after %o and a change of the settings, the step is to %s', (failure, kind) => {
    const backoff = computeBackoff(FRESH, failure, { nowMs: 0, settingsDigest: 'old' });
    expect(stepOf({ acme: { ...FRESH, backoff }, nowMs: 1 }).kind).toBe(kind);
  });

  it('wait at most a week for Retry-After', () => {
    expect(computeBackoff(FRESH, { ...OUTAGE, retryAfterMs: 900 * DAY }, { nowMs: 0 }).waitMs).toBe(7 * DAY);
  });
});

it("keeps all hosts together within Let's Encrypt's limit of orders, but no other authority's", () => {
  const failureAt = (url, nowMs) => {
    const acmes = Array.from({ length: 140 }, () => ({ acme: { directory: url, orderedAtMs: [0, HOUR] } }));
    return findBudgetFailure(acmes, url, nowMs);
  };
  expect(failureAt('https://example.letsencrypt.org', 2 * HOUR)).toMatchObject({ retryAfterMs: HOUR });
  expect(failureAt('https://example.letsencrypt.org', 3 * HOUR)).toBeUndefined();
  expect(failureAt(directory, 2 * HOUR)).toBeUndefined();
});

describe('renewal', () => {
  it.each([
    ['at two thirds of the lifetime', ISSUED, undefined, 60 * DAY],
    ['when the authority advises', ISSUED, 20 * DAY, 20 * DAY],
    ['before expiry, whatever it advises', ISSUED, 100 * DAY, 81 * DAY],
    ['not at once after an order', ISSUED, -DAY, 12 * HOUR],
    ['not at once if the clock calls a new one expired', { ...ISSUED, obtainedAtMs: 99 * DAY }, undefined, 99.5 * DAY],
    ['in time for a backdated one', { ...ISSUED, notBeforeMs: -HOUR, notAfterMs: 3 * MINUTE }, undefined, MINUTE],
  ])('is %s', (_, issued, renewAtMs, expectedMs) => {
    expect(renewalTimeOf(issued, { renewAtMs })).toBe(expectedMs);
  });

  it('keeps its random time until the window moves, also while the authority cannot be asked', () => {
    const window = { startMs: 50 * DAY, endMs: 52 * DAY };
    const first = computeAdvice(undefined, window, { nowMs: 0, fraction: 0.5 });
    expect(first).toEqual({ askedAtMs: 0, waitMs: 6 * HOUR, renewAtMs: 51 * DAY });
    expect(computeAdvice(postponeAdvice(first, 1), window, { nowMs: 2, fraction: 0 }).renewAtMs).toBe(51 * DAY);
    const moved = computeAdvice(first, { startMs: 0, endMs: DAY, retryAfterMs: 1 }, { nowMs: 2, fraction: 1 });
    expect(moved).toEqual({ askedAtMs: 2, waitMs: MINUTE, renewAtMs: DAY });
  });

  it('asks for advice until it is due, and does nothing while the proxy is disabled', () => {
    const facts = { issued: ISSUED, acme: { ...FRESH, renewal: { askedAtMs: 0, waitMs: DAY } } };
    expect(stepOf({ ...facts, nowMs: 1 })).toEqual({ kind: 'wait', untilMs: DAY });
    expect(stepOf({ ...facts, nowMs: DAY }).kind).toBe('ask-renewal');
    expect(stepOf({ ...facts, nowMs: 60 * DAY }).kind).toBe('check');
    expect(stepOf({ ...facts, nowMs: 60 * DAY, enabled: false })).toEqual({ kind: 'wait', untilMs: Infinity });
  });

  it('replaces an internal certificate that a wrong clock has dated in the future', () => {
    const issued = { ...ISSUED, source: 'internal', origin: '', notBeforeMs: DAY };
    expect([0, DAY].map((nowMs) => stepOf({ tls: 'internal', issued, nowMs }).kind)).toEqual(['issue', 'wait']);
  });
});

describe('a certificate without a route', () => {
  const removed = (records, nowMs) =>
    [...computeUnusedSteps(records, nowMs)].flatMap(([id, step]) =>
      step.kind === 'store' && !step.certificate ? id : [],
    );

  it('is kept for 30 days if it is from an ACME authority', () => {
    const records = [
      { id: 'acme', issued: ISSUED, unusedSinceMs: 0 },
      { id: 'internal', issued: { ...ISSUED, source: 'internal' } },
    ];
    expect(removed(records, 30 * DAY - 1)).toEqual(['internal']);
    expect(removed(records, 30 * DAY)).toEqual(['internal', 'acme']);
  });

  it("loses a user's key even if its back-off is kept", () => {
    const record = { id: 'a', issued: { ...ISSUED, source: 'secret' }, acme: { backoff: {} } };
    expect(computeUnusedSteps([record], 5).get('a').certificate).toEqual({
      id: 'a',
      acme: record.acme,
      unusedSinceMs: 5,
    });
  });

  it('is removed, oldest first, if there are more than 1,000', () => {
    const records = Array.from({ length: 1_002 }, (_, index) => ({ id: index, issued: ISSUED, unusedSinceMs: index }));
    expect(removed(records, DAY)).toEqual([1, 0]);
  });
});
