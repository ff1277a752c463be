// @module-tag linux
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

const SCRIPT = `
  import { closeSync, openSync } from 'node:fs';
  import { ProcessCommandRunner } from '${new URL('./process-command-runner.ts', import.meta.url).href}';
  import { ShellCommandRunner } from '${new URL('./shell-command-runner.ts', import.meta.url).href}';
  const options = { timeoutMs: 10000, signal: new AbortController().signal };
  const runners = [new ProcessCommandRunner(), new ShellCommandRunner()];
  const runAll = () => Promise.all(runners.map((one) => one.run(['true'], options).then((end) => end.code, String)));
  const held = [];
  try { for (;;) held.push(openSync('/dev/null')); } catch {}
  const without = await runAll();
  held.forEach((descriptor) => closeSync(descriptor));
  console.log(JSON.stringify([...without, ...(await runAll())]));
`;

it('reports a lack of file descriptors as an error, and runs programs again when there are some', async () => {
  const node = [process.execPath, '--conditions=@skep/source', '--input-type=module', '-e', SCRIPT];
  const { stdout } = await promisify(execFile)('sh', ['-c', 'ulimit -n 256; exec "$@"', 'sh', ...node]);
  const refused: unknown = expect.stringContaining('too many open files');
  expect(JSON.parse(stdout)).toEqual([refused, refused, 0, 0]);
});
