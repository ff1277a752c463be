import { VirtualClock } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { failureOf } from '../../../testing/control-fixture.ts';
import { StackReaders } from './stack-readers.ts';

const SMALL = 'services:\n  web:\n    image: nginx\n';

function fixture() {
  const [readers, clock] = [new StackReaders(), new VirtualClock()];
  const read = (text: string, user = 'ann', signal = new AbortController().signal) =>
    readers.read({ stack: 'shop', text, attachments: [], prune: false, pinImages: false }, user, clock, signal);
  return { read, clock };
}

describe('reading a stack file for the dashboard', () => {
  it('gives the stack, or its problems', async () => {
    const { read } = fixture();
    expect((await read(SMALL)).stack?.desired.services).toMatchObject([
      { spec: { annotations: { name: 'shop_web' } } },
    ]);
    expect(await read(`${SMALL}    imag: x\n`)).toEqual({
      problems: [expect.stringMatching(/^compose\.yml:4/)],
      warnings: [],
    });
  });

  it('refuses a file whose aliases expand beyond the limit', async () => {
    const services = Array.from({ length: 100 }, (_, at) => `  s${at}: *s\n`).join('');
    const text = `x-s: &s\n  image: nginx\n  environment: { A: ${'a'.repeat(40_000)} }\nservices:\n${services}`;
    expect((await fixture().read(text)).problems).toEqual([expect.stringContaining('exceed 3 MiB')]);
  });

  it("refuses a user's third file, but not another user's, and frees the turn of a cancelled one", async () => {
    const { read } = fixture();
    const stop = new AbortController();
    const cancelled = Promise.allSettled([read(SMALL, 'ann', stop.signal), read(SMALL, 'ann', stop.signal)]);
    const other = read(SMALL, 'bob');
    expect((await failureOf(read(SMALL))).code).toBe('resource-exhausted');
    stop.abort();
    expect((await cancelled).map(({ status }) => status)).toEqual(['rejected', 'rejected']);
    expect((await Promise.all([other, read(SMALL)])).map(({ problems }) => problems)).toEqual([[], []]);
  });

  it('ends the thread at the deadline', async () => {
    const { read, clock } = fixture();
    clock.sleep = async () => undefined;
    expect((await failureOf(read(SMALL))).message).toContain('takes over 30 s');
  });
});
