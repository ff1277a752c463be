import fc from 'fast-check';
import { afterEach, expect, it, vi } from 'vitest';
import { escapingSink } from '../../cli/terminal.ts';
import { LogPrinter } from './log-printer.ts';

function bare() {
  const chunks: Buffer[] = [];
  const sink = escapingSink({ writeRaw: (data) => void chunks.push(Buffer.from(data)), isTty: false, columns: 80 });
  const printer = new LogPrinter({ stdout: sink, stderr: sink }, { timestamps: false, prefixOf: async () => '' });
  const print = (data: Uint8Array) =>
    printer.print({ serviceId: 's', taskId: 't', nodeId: 'n', timestampMs: 1, stream: 'stdout', data });
  return { printer, print, printed: () => Buffer.concat(chunks) };
}

afterEach(() => {
  vi.useRealTimers();
});

it('prints any bytes unchanged, and adds none', async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(fc.uint8Array()), async (pieces) => {
      const { printer, print, printed } = bare();
      for (const piece of pieces) await print(piece);
      printer.finish();
      expect(printed()).toEqual(Buffer.concat(pieces));
    }),
  );
});

it('prints the start of a followed line whose end does not come', async () => {
  vi.useFakeTimers();
  const { print, printed } = bare();
  await print(Buffer.alloc(16_384, 'x'));
  expect(printed().length).toBe(0);
  vi.advanceTimersByTime(1_000);
  expect(printed().length).toBe(16_384);
});
