import fc from 'fast-check';
import { expect, it } from 'vitest';
import { isWrittenAlike } from './written-alike.ts';

/** Made of so few parts that two of them often differ in one alone. */
const { value: aValue } = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 2 },
    fc.constantFrom(null, false, 0, 1, '', '1'),
    fc.array(tie('value'), { maxLength: 2 }),
    fc.dictionary(fc.constantFrom('a', 'b', '0', '__proto__'), tie('value'), { maxKeys: 2 }),
  ),
}));

const aText = aValue.map((value) => JSON.stringify(value));

it('says of two values whether JSON has one text for them', () => {
  fc.assert(
    fc.property(fc.array(aText, { minLength: 20, maxLength: 20 }), (texts) => {
      const wrong = texts.flatMap((a) =>
        texts.filter((b) => isWrittenAlike(JSON.parse(a), JSON.parse(b)) !== (a === b)).map((b) => [a, b]),
      );
      expect(wrong).toEqual([]);
    }),
  );
});

it.each([
  ['{"a":1,"b":1}', '{"b":1,"a":1}'],
  ['{"a":1}', '{"a":1,"b":1}'],
  ['{"a":{"b":[1]}}', '{"a":{"b":[1,1]}}'],
  ['[1]', '{"0":1}'],
  ['{}', 'null'],
])('tells %s from %s', (a, b) => {
  expect(isWrittenAlike(JSON.parse(a), JSON.parse(b))).toBe(false);
  expect(isWrittenAlike(JSON.parse(b), JSON.parse(a))).toBe(false);
});
