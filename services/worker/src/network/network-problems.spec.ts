import { EngineError } from '@skep/ports';
import { VirtualClock } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { NetworkProblems, WHOLE_NODE } from './network-problems.ts';

const refused = new Error('nft refused');
const engineDown = new EngineError('unavailable', 'no socket', 'temporary');

async function after(durationMs: number, id: string, message: string, failures: readonly Error[]) {
  const clock = new VirtualClock();
  const problems = new NetworkProblems(clock);
  problems.noteFailures(failures);
  problems.replace(new Map([[id, message]]));
  await clock.advance(durationMs);
  return problems;
}

describe('a network problem', () => {
  it.each([
    ['of the whole node blocks tasks', 5_000, WHOLE_NODE, [refused], ['broken']],
    ['that has just begun does not', 4_999, WHOLE_NODE, [refused], []],
    ['of one network does not', 60_000, 'front', [], []],
    ['in removing what is obsolete does not', 60_000, WHOLE_NODE, [], []],
    ['that comes from a stopped engine does not', 60_000, WHOLE_NODE, [engineDown], []],
  ])('%s', async (_what, durationMs, id, failures, blocking) => {
    expect((await after(durationMs, id, 'broken', failures)).blocking()).toEqual(blocking);
  });

  it('begins with the remedy when iptables lacks an extension', async () => {
    const message = '"iptables-restore": Extension comment revision 0 not supported, missing kernel module?';
    const [told = ''] = (await after(5_000, WHOLE_NODE, message, [])).lasting();
    expect(told).toMatch(/modprobe.*missing kernel module/);
  });
});
