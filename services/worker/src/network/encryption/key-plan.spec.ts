import { describe, expect, it } from 'vitest';
import { KEY_AGE_MAX_MS, type KeyContext, type KeyStep, planKeys, WITHDRAWN_KEPT_MS } from './key-plan.ts';

const now = 1_764_000_000_000;
const fresh = { slot: 0, createdAtMs: now - 1_000 } as const;
const old = { slot: 0, createdAtMs: now - KEY_AGE_MAX_MS } as const;
const next = { slot: 1, createdAtMs: now } as const;

describe('key rotation', () => {
  it.each<{ name: string; over: Partial<KeyContext>; step: KeyStep }>([
    { name: 'a node without a key makes one', over: { keys: [] }, step: { kind: 'add', slot: 0 } },
    { name: 'a fresh key stays', over: { keys: [fresh] }, step: { kind: 'stay' } },
    { name: 'an expired key gets a successor', over: { keys: [old] }, step: { kind: 'add', slot: 1 } },
    { name: 'a request adds a key', over: { keys: [next], isAsked: true }, step: { kind: 'add', slot: 0 } },
    {
      name: 'both stay while a peer uses the older',
      over: { keys: [next, old], isNewestInUse: false },
      step: { kind: 'stay' },
    },
    {
      name: 'a request changes nothing while a change is under way',
      over: { keys: [next, old], isNewestInUse: false, isAsked: true },
      step: { kind: 'stay' },
    },
    {
      name: 'the older key is withdrawn once no peer uses it',
      over: { keys: [next, old] },
      step: { kind: 'withdraw' },
    },
    {
      name: 'a withdrawn key is kept for a while',
      over: { keys: [next, old], withdrawnAtMs: now - WITHDRAWN_KEPT_MS + 1 },
      step: { kind: 'stay' },
    },
    {
      name: 'a withdrawn key is removed after that',
      over: { keys: [next, old], withdrawnAtMs: now - WITHDRAWN_KEPT_MS },
      step: { kind: 'remove' },
    },
  ])('$name', ({ over, step }) => {
    const situation = { keys: [], isAsked: false, isNewestInUse: true, withdrawnAtMs: undefined, nowMs: now, ...over };
    expect(planKeys(situation)).toEqual(step);
  });
});
