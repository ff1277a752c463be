// @module-tag linux
import { describe, expect, it } from 'vitest';
import { ProcessCommandRunner } from './process-command-runner.ts';
import { ShellCommandRunner } from './shell-command-runner.ts';

const { signal } = new AbortController();

describe.each([
  ['ProcessCommandRunner', new ProcessCommandRunner()],
  ['ShellCommandRunner', new ShellCommandRunner()],
])('%s', (_name, commands) => {
  it('passes input and arguments unchanged, and returns the output', async () => {
    const options = { input: 'two words\n', timeoutMs: 5_000, signal };
    expect(await commands.run(['cat', '-', '/dev/null'], options)).toEqual({
      code: 0,
      stdout: 'two words\n',
      stderr: '',
    });
    const { stdout } = await commands.run(['echo', '$HOME; *'], { timeoutMs: 5_000, signal });
    expect(stdout).toBe('$HOME; *\n');
    const words = ["it's", '', 'two\nlines', '\\n'];
    const printed = await commands.run(['printf', '%s|', ...words], { timeoutMs: 5_000, signal });
    expect(printed).toEqual({ code: 0, stdout: words.map((word) => `${word}|`).join(''), stderr: '' });
  });

  it('returns a failing exit code as a result', async () => {
    expect(await commands.run(['false'], { timeoutMs: 5_000, signal })).toMatchObject({ code: 1 });
    expect(await commands.run(['sh', '-c', 'exit 127'], { timeoutMs: 5_000, signal })).toMatchObject({ code: 127 });
  });

  it('keeps the outputs of concurrent programs apart, whatever their size', async () => {
    const sizes = Array.from({ length: 12 }, (_, index) => index * 20_000);
    const inputs = sizes.map((size, index) => `${index} `.repeat(size / 2).concat('\n'));
    const results = await Promise.all(
      inputs.map((input) => commands.run(['cat'], { input, timeoutMs: 5_000, signal })),
    );
    expect(results.map(({ stdout }) => stdout)).toEqual(inputs);
  });

  it.each([1, 20_000])('gives %i lines of input as a file that can be opened, not as a socket', async (count) => {
    const input = '$HOME `id` \\ "é"\nEND\n'.repeat(count);
    const result = await commands.run(['sh', '-c', '[ ! -S /dev/stdin ] && cat /dev/stdin'], {
      input,
      timeoutMs: 20_000,
      signal,
    });
    expect(result).toEqual({ code: 0, stdout: input, stderr: '' });
  });

  it('treats a program with long input like any other: missing, failing or late', async () => {
    const options = { input: 'line\n'.repeat(50_000), timeoutMs: 20_000, signal };
    await expect(commands.run(['/no/such/program'], options)).rejects.toMatchObject({ code: 'not-found' });
    expect(await commands.run(['sh', '-c', 'exit 127'], options)).toMatchObject({ code: 127 });
    const late = commands.run(['sleep', '60'], { ...options, timeoutMs: 200 });
    await expect(late).rejects.toMatchObject({ code: 'timed-out' });
  });

  it('rejects with not-found for a missing program', async () => {
    await expect(commands.run(['/no/such/program'], { timeoutMs: 5_000, signal })).rejects.toMatchObject({
      code: 'not-found',
    });
  });

  it('kills a program at its deadline', async () => {
    await expect(commands.run(['sleep', '60'], { timeoutMs: 20, signal })).rejects.toMatchObject({ code: 'timed-out' });
  });

  it('kills a program when the signal aborts, and starts none afterwards', async () => {
    const giveUp = new AbortController();
    const run = commands.run(['sleep', '60'], { timeoutMs: 60_000, signal: giveUp.signal });
    giveUp.abort();
    await expect(run).rejects.toMatchObject({ code: 'aborted' });
    await expect(commands.run(['true'], { timeoutMs: 5_000, signal: giveUp.signal })).rejects.toMatchObject({
      code: 'aborted',
    });
  });
});
