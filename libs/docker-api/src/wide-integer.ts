const { rawJSON } = JSON as unknown as { readonly rawJSON: (text: string) => unknown };

/** A number in JSON that may be too large for a double. Text in a string can match too, which only costs time. */
const LONG_NUMBER = /[:,[]\s*-?\d{16,20}\s*[,}\]]/;

/** An integer in JSON that a double cannot hold. It is written as it was read, and counts as the nearest safe one. */
export class WideInteger {
  readonly digits: string;

  constructor(digits: string) {
    this.digits = digits;
  }

  valueOf(): number {
    return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number(this.digits), Number.MAX_SAFE_INTEGER));
  }

  toJSON(): unknown {
    return rawJSON(this.digits);
  }
}

/** Like JSON.parse, with a WideInteger for each integer of up to 20 digits that it would round. */
export function parseExactJson(text: string): unknown {
  if (!LONG_NUMBER.test(text)) return JSON.parse(text);
  return JSON.parse(text, (_key, value: unknown, { source = '' }: { readonly source?: string } = {}) =>
    !Number.isSafeInteger(value) && /^-?\d{16,20}$/.test(source) ? new WideInteger(source) : value,
  );
}
