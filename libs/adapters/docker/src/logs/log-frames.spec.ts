import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { demultiplexLog, type LogPiece, splitTerminalLog } from './log-frames.ts';

const STAMP = '2026-11-21T00:48:18.123456789Z';
const STAMP_MS = Date.parse('2026-11-21T00:48:18.123Z');

function frame(stream: 1 | 2, text: string): Buffer {
  const payload = Buffer.from(text);
  const header = Buffer.alloc(8);
  header[0] = stream;
  header.writeUInt32BE(payload.length, 4);
  return Buffer.concat([header, payload]);
}

async function* cut(bytes: Buffer, sizes: readonly number[]): AsyncGenerator<Uint8Array> {
  let offset = 0;
  for (let turn = 0; offset < bytes.length; turn += 1) {
    const end = offset + Math.max(1, sizes[turn % sizes.length] ?? 1);
    yield bytes.subarray(offset, end);
    offset = end;
  }
}

async function collect(pieces: AsyncIterable<LogPiece>): Promise<[string, number, string][]> {
  const found: [string, number, string][] = [];
  for await (const { stream, timestampMs, data } of pieces) {
    found.push([stream, timestampMs, new TextDecoder().decode(data)]);
  }
  return found;
}

describe('a log of frames', () => {
  it('comes out the same wherever the chunks are cut', async () => {
    const bytes = Buffer.concat([
      frame(1, `${STAMP} first line\n`),
      frame(2, `${STAMP} to stderr\n`),
      frame(1, ''),
      frame(1, `${STAMP} \n`),
    ]);
    const want = [
      ['stdout', STAMP_MS, 'first line\n'],
      ['stderr', STAMP_MS, 'to stderr\n'],
      ['stdout', 0, ''],
      ['stdout', STAMP_MS, '\n'],
    ];
    await fc.assert(
      fc.asyncProperty(fc.array(fc.integer({ min: 1, max: 40 }), { minLength: 1, maxLength: 8 }), async (sizes) => {
        expect(await collect(demultiplexLog(cut(bytes, sizes)))).toEqual(want);
      }),
    );
  });

  it('keeps text whole that has no time stamp', async () => {
    expect(await collect(demultiplexLog(cut(frame(1, 'no stamp here\n'), [3])))).toEqual([
      ['stdout', 0, 'no stamp here\n'],
    ]);
  });

  it('is refused when a frame claims an absurd size', async () => {
    await expect(collect(demultiplexLog(cut(Buffer.alloc(8, 0xff), [8])))).rejects.toThrow(/frame of 4294967295 bytes/);
  });
});

describe('the log of a container with a terminal', () => {
  it('is cut at line ends, with what is left at the end', async () => {
    const bytes = Buffer.from(`${STAMP} one\r\n${STAMP} two\r\n${STAMP} prompt>`);
    expect(await collect(splitTerminalLog(cut(bytes, [7])))).toEqual([
      ['stdout', STAMP_MS, 'one\r\n'],
      ['stdout', STAMP_MS, 'two\r\n'],
      ['stdout', STAMP_MS, 'prompt>'],
    ]);
  });
});

describe('long lines, details and errors', () => {
  const full = 'x'.repeat(16_384);

  it.each([1, 80])('leaves no time stamp in a terminal line of %i pieces', async (count) => {
    const bytes = Buffer.from(`${`${STAMP} ${full}`.repeat(count)}${STAMP} end\r\n${STAMP} says ${STAMP} too\r\n`);
    const pieces = await collect(splitTerminalLog(cut(bytes, [16_420, 7, 5_000])));
    expect(pieces.map(([, , text]) => text).join('')).toBe(`${full.repeat(count)}end\r\nsays ${STAMP} too\r\n`);
  });

  it('puts back the line feed that the local driver drops after a long line', async () => {
    const later = STAMP.replace('789Z', '790Z');
    const messages = [`${STAMP} ${full}`, `${STAMP} end\r`, `${later} ${full}`, `${later} never ended`];
    const framed = demultiplexLog(cut(Buffer.concat(messages.map((text) => frame(1, text))), [5_000]));
    for (const pieces of [framed, splitTerminalLog(cut(Buffer.from(messages.join('')), [5_000]))]) {
      expect((await collect(pieces)).map(([, , text]) => text).join('')).toBe(`${full}end\r\n${full}never ended`);
    }
  });

  it('separates details from the text, also empty ones', async () => {
    const bytes = Buffer.concat([frame(1, `${STAMP} tier=a+b one two\n`), frame(1, `${STAMP}  three four\n`)]);
    const found = [];
    for await (const { details, data } of demultiplexLog(cut(bytes, [9]), { details: true })) {
      found.push([details, new TextDecoder().decode(data)]);
    }
    expect(found).toEqual([
      ['tier=a+b', 'one two\n'],
      ['', 'three four\n'],
    ]);
  });

  it("does not pass the engine's own error off as output", async () => {
    const bytes = frame(1, 'Error grabbing logs: unexpected EOF\n').fill(3, 0, 1);
    await expect(collect(demultiplexLog(cut(bytes, [9])))).rejects.toThrow(/unexpected EOF/);
  });
});
