import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

it('ends a process that something keeps alive, with its exit code and all of its output', async () => {
  const script = `import { exitWhenWritten } from '${new URL('./exit.ts', import.meta.url).href}';
    setTimeout(() => process.exit(9), 20_000);
    process.stdout.write('x'.repeat(50e6));
    exitWhenWritten(3);`;
  const run = promisify(execFile)(process.execPath, ['--input-type=module', '-e', script], { maxBuffer: 60e6 });
  expect(await run.catch(({ code, stdout }) => [code, stdout.length])).toEqual([3, 50e6]);
});
