import fc from 'fast-check';
import { expect, it } from 'vitest';
import { nameOrder } from './name-order.ts';

it('orders names as the collator does', () => {
  const collator = new Intl.Collator('en', { numeric: true });
  const compareNames = nameOrder();
  const text = fc.string({ unit: fc.constantFrom(...'00129az_-.Bé', '10', '9'.repeat(20)), maxLength: 5 });
  fc.assert(
    fc.property(text, text, text, (prefix, a, b) => {
      expect(Math.sign(compareNames(prefix + a, prefix + b))).toBe(collator.compare(prefix + a, prefix + b));
    }),
    { numRuns: 10_000 },
  );
});
