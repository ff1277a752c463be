import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { mustRunCommand, runCommand } from './command.ts';

describe('a command', () => {
  it('gives its output and code, failing or not', async () => {
    const result = await runCommand(['sh', '-c', 'cat; echo "$WORD" >&2; exit 3'], {
      input: 'in',
      env: { WORD: 'err' },
    });
    expect(result).toEqual({ stdout: 'in', stderr: 'err\n', code: 3 });
  });

  it('is an error that repeats what it said when it had to succeed', async () => {
    await expect(mustRunCommand(['sh', '-c', 'echo no such host >&2; exit 2'])).rejects.toMatchObject({
      code: 'command-failed',
      message: expect.stringContaining('code 2: no such host') as string,
    });
  });

  it('is ended at its deadline, also when a child of it holds the output open', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    const folder = mkdtempSync(`${tmpdir()}/skep-command-`);
    onTestFinished(() => {
      vi.useRealTimers();
      rmSync(folder, { recursive: true });
    });
    // The child lives for as long as the folder does.
    const script = '(touch "$0/started"; while [ -d "$0" ]; do sleep 0.1; done) & wait';
    const hanging = runCommand(['sh', '-c', script, folder], { timeoutMs: 50 });
    while (!existsSync(`${folder}/started`)) await new Promise((resolve) => setImmediate(resolve));
    vi.advanceTimersByTime(50);
    await expect(hanging).rejects.toMatchObject({ code: 'deadline' });
  });

  it('that does not exist is an error', async () => {
    await expect(runCommand(['skep-no-such-program'])).rejects.toMatchObject({ code: 'command-failed' });
  });
});
