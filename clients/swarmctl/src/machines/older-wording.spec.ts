import { expect, it } from 'vitest';
import { olderManagerAddressOf } from './older-wording.ts';

it.each(['10.0.0.1:2377', '[fd00::1]:2377', 'one.example:2377'])(
  'finds the manager %s in a finding of 0.3.0',
  (address) => {
    const message = `Node w1 cannot reach the manager at ${address}: connect to 10.0.0.9:2377: refused.`;
    expect(olderManagerAddressOf({ message })).toBe(address);
  },
);
