import type { UsageRow, WatchUsageResponse } from '@skep/contracts';
import { RpcError } from '@skep/ports';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runCommandLine } from '../../testing/captured-terminal.ts';
import { FakeManager } from '../../testing/fake-manager.ts';

let manager: FakeManager;
beforeEach(async () => {
  manager = await FakeManager.start();
});
afterEach(() => manager.stop());

const row = (name: string, figures: Partial<UsageRow> = {}) => ({
  id: 'id',
  name,
  serviceId: 'id',
  nodeId: '',
  taskCount: 1,
  ...figures,
});
const frame = (rows: UsageRow[], rest: Partial<WatchUsageResponse> = {}) => ({ atMs: 1, rows, warnings: [], ...rest });

/** Answers each call with the next list, and presses Ctrl-C when the output has `until`. */
function stats(args: string[], answers: (WatchUsageResponse | RpcError)[][], { until = '\0', isTty = false } = {}) {
  manager.watchUsage = async (_request, { signal }, out) => {
    for (const answer of answers.shift() ?? []) {
      if (answer instanceof RpcError) throw answer;
      await out.write(answer);
    }
    if (!signal.aborted) await new Promise((resolve) => signal.addEventListener('abort', resolve));
  };
  const interrupted = new AbortController();
  return runCommandLine(['stats', ...args], {
    environment: { SKEP_HOST: manager.address },
    isTty,
    interrupted: interrupted.signal,
    onOutput: ({ out }) => out.includes(until) && interrupted.abort(),
  });
}

describe('stats', () => {
  it('joins the parts of a frame, and tells unknown from zero', async () => {
    const web = row('web', { nanoCpus: 1_255_000_000, memoryBytes: 2 ** 20, sentBytesPerSecond: 0 });
    const parts = [frame([web], { continues: true }), frame([row('db')], { warnings: ['w2 is silent'] })];
    const { code, out, err } = await stats(['--no-stream'], [parts]);
    expect([code, err]).toEqual([0, 'warning: w2 is silent\n']);
    expect(out.replace(/ +/g, ' ')).toBe(
      'ID NAME TASKS CPU MEMORY LIMIT NET IN NET OUT\nid db 1 - - none - -\nid web 1 125.5% 1MiB none - 0B/s\n',
    );
  });

  it('prints a line of JSON for each frame, and reconnects when the leader is lost', async () => {
    const answers = [[frame([row('before')]), new RpcError('unavailable', 'Lost.')], [frame([row('after')])]];
    const { code, out, err } = await stats(['--format', 'json'], answers, { until: 'after' });
    const frames = out.trim().split('\n');
    expect(frames.map((line) => JSON.parse(line))).toEqual([[row('before')], [], [row('after')]]);
    expect([code, err]).toEqual([0, expect.stringContaining('Reconnecting')]);
  });

  it('redraws in place on a terminal, within the screen, and escapes names', async () => {
    const many = Array.from({ length: 50 }, (_, at) => row(`s${at}`));
    const { out } = await stats([], [[frame(many), frame([row('last\u001b[2J')])]], { until: 'last', isTty: true });
    const [first = '', second] = out.split('\u001b[23A\r\u001b[J');
    expect(first.split('\n').slice(-2)).toEqual(['… and 29 more; --no-stream shows all', '']);
    expect(second).toContain('last');
    expect(second).not.toContain('\u001b');
  });
});
