import { describe, expect, it } from 'vitest';
import { readFileMode } from './file-mode.ts';

describe('permission bits in YAML', () => {
  it.each([0o400, 0o440, 0o444, 0o600, 0o640, 0o644, 0o660, 0o700, 0o755, 0o775, 0o1770, 0o1777])(
    'reads %d from octal and decimal digits, in either base',
    (bits) => {
      for (const base of [8, 10] as const) {
        for (const text of [bits.toString(8), `0${bits.toString(8)}`, `0o${bits.toString(8)}`, String(bits)]) {
          expect(readFileMode(text, base)?.bits, `${text} in base ${base}`).toBe(bits);
        }
      }
    },
  );

  it('uses the given base when both readings are usable', () => {
    expect(readFileMode('500', 8)).toEqual({ bits: 0o500, isOtherBase: false });
    expect(readFileMode('511', 10)).toEqual({ bits: 0o777, isOtherBase: false });
  });

  it.each(['', 'rw', '0999', '-1', '4.4'])('refuses "%s"', (text) => {
    expect(readFileMode(text, 8)).toBeUndefined();
  });
});
