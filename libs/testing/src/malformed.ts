import fc from 'fast-check';

const RUNS = 200;
const TIMEOUT_MS = 5_000;
const EDITS_MAX = 3;
/** What replaces a part of a JSON value. `undefined` removes it. */
const ODD_VALUES = [undefined, null, true, 0, -1, 1.5, 1e30, '', 'x', '__proto__', [], [null], [[]], {}, { x: null }];
/** Limits of integers, a DNS compression pointer, and characters that mean something in some syntax. */
const ODD_BYTES = [0, 1, 0x7f, 0x80, 0xc0, 0xff, ...Buffer.from('\n\r\t "\'\\%${}[]:,=-&*#.')];

type ErrorClass = abstract new (...parameters: never[]) => Error;

const byte = fc.oneof(fc.constantFrom(...ODD_BYTES), fc.nat(255));
/** Without bias, which would favour the start of the input. */
const position = fc.noBias(fc.nat());
const edit = fc.record({
  kind: fc.constantFrom('overwrite', 'insert', 'delete', 'repeat', 'truncate'),
  position,
  bytes: fc.array(byte, { minLength: 1, maxLength: 4 }),
});

/** Random bytes, and the samples with a few bytes overwritten, inserted, deleted or repeated, or cut short. */
export function malformedBytes(...samples: readonly (Uint8Array | string)[]): fc.Arbitrary<Buffer> {
  const edited = fc
    .tuple(fc.constantFrom(...samples), fc.array(edit, { minLength: 1, maxLength: EDITS_MAX }))
    .map(([sample, edits]) =>
      edits.reduce((before, { kind, position: anywhere, bytes }) => {
        const at = anywhere % (before.length + 1);
        const [head, tail] = [before.subarray(0, at), before.subarray(at)];
        if (kind === 'truncate') return head;
        if (kind === 'repeat') return Buffer.concat([head, tail.subarray(0, bytes[0]), tail]);
        const added = Buffer.from(kind === 'delete' ? [] : bytes);
        return Buffer.concat([head, added, kind === 'insert' ? tail : tail.subarray(bytes.length)]);
      }, Buffer.from(sample)),
    );
  const random = fc.uint8Array({ maxLength: 200, size: 'max' }).map((bytes) => Buffer.from(bytes));
  return fc.oneof({ arbitrary: edited, weight: 5 }, { arbitrary: random, weight: 1 });
}

/** As `malformedBytes`, decoded as UTF-8. */
export function malformedText(...samples: readonly string[]): fc.Arbitrary<string> {
  return malformedBytes(...samples).map(String);
}

/** The samples with one part, or the whole, removed or replaced by a value of another type. */
export function malformedValue(...samples: readonly unknown[]): fc.Arbitrary<unknown> {
  return fc.tuple(fc.constantFrom(...samples), position, fc.constantFrom(...ODD_VALUES)).map(([sample, at, odd]) => {
    let count = 0;
    JSON.stringify(sample, (_key, value: unknown) => {
      count += 1;
      return value;
    });
    let left = at % count;
    const text = JSON.stringify(sample, (_key, value: unknown) => (left-- === 0 ? odd : value)) as string | undefined;
    return JSON.parse(text ?? 'null') as unknown;
  });
}

/** JSON text that is damaged, or well-formed with the wrong shape. */
export function malformedJson(...samples: readonly unknown[]): fc.Arbitrary<string> {
  return fc.oneof(
    malformedText(...samples.map((sample) => JSON.stringify(sample))),
    malformedValue(...samples).map((value) => JSON.stringify(value)),
  );
}

/** The bytes as a stream of small chunks. */
export async function* inChunks(bytes: Uint8Array | string, chunkBytes = 7): AsyncGenerator<Buffer> {
  const whole = Buffer.from(bytes);
  for (let at = 0; at < whole.length; at += chunkBytes) yield whole.subarray(at, at + chunkBytes);
}

/** Rejects unless, for every input, `parse` ends in time with a result or with one of the given errors. */
export async function checkParser<T>(
  inputs: fc.Arbitrary<T>,
  parse: (input: T) => unknown,
  ...errors: readonly ErrorClass[]
): Promise<void> {
  const property = fc.asyncProperty(inputs, async (input) => {
    try {
      await parse(input);
    } catch (error) {
      if (!errors.some((type) => error instanceof type)) throw error;
    }
  });
  await fc.assert(property, { numRuns: Number(process.env['SKEP_PROPERTY_RUNS'] ?? RUNS), timeout: TIMEOUT_MS });
}
