import { messages } from '@skep/contracts';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { arbitraryMessage, peerType } from '../testing/arbitrary-messages.ts';
import { decode, encode } from './codec.ts';

describe('a codec', () => {
  it.each(Object.keys(messages))('brings %s back as it was, also through another library', (name) => {
    fc.assert(
      fc.property(arbitraryMessage(name), (value) => {
        const bytes = encode(name, value);
        expect(decode(name, bytes)).toStrictEqual(value);
        const read = peerType(name).deserialize(Buffer.from(bytes));
        expect(decode(name, peerType(name).serialize(read))).toStrictEqual(value);
      }),
      { numRuns: 30 },
    );
  });
});
