import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { inChunks } from '@skep/testing/malformed';
import { expect, it } from 'vitest';
import { TrailedCommand } from './trailed-command.ts';

const textOf = async (chunks) => Buffer.concat(await Array.fromAsync(chunks)).toString();

it('gives the output and exit code of a command, whose arguments stay text', async () => {
  const trailed = new TrailedCommand(['sh', '-c', 'cat; printf %s "$0"; exit 7', '$(id) *']);
  const child = spawn(trailed.command[0], trailed.command.slice(1));
  expect(await textOf(trailed.output(child.stdout))).toBe('$(id) *');
  expect([trailed.exitCode, child.exitCode]).toEqual([7, null]);
  child.stdin.end();
  await once(child, 'exit');
});

it.each([1, 5, 1_000])('finds the end in chunks of %i bytes, and none in a stream that was cut', async (size) => {
  const trailed = new TrailedCommand(['true']);
  const stream = Buffer.from(`dump${trailed.command[4]}000`);
  await textOf(trailed.output(inChunks(stream.subarray(0, -1), size)));
  expect(trailed.exitCode).toBeUndefined();
  expect(await textOf(trailed.output(inChunks(stream, size)))).toBe('dump');
  expect(trailed.exitCode).toBe(0);
});

it.each([1, 7, 20, 1_000])('keeps output that begins like the trailer, in chunks of %i bytes', async (size) => {
  const trailed = new TrailedCommand(['true']);
  const marker = trailed.command[4];
  const output = `${marker.slice(0, -1)}-${marker.slice(0, 8)}`;
  expect(await textOf(trailed.output(inChunks(Buffer.from(`${output}${marker}003`), size)))).toBe(output);
  expect(trailed.exitCode).toBe(3);
});

it.for([
  ['hangs', 'echo started; exec sleep 7777', 143],
  ['ignores SIGTERM', 'trap "" TERM; echo started; exec sleep 7777', 137],
])('ends a command that %s, without making orphans', { tags: 'linux', timeout: 60_000 }, async ([, line, code]) => {
  // Only a parent that outlives its child can report how that ended.
  const { command } = new TrailedCommand(['sh', '-c', `sh -c '${line}'; echo "ended $?" >&3`]);
  // As in a container, the shell leads its process group.
  const child = spawn(command[0], command.slice(1), { detached: true, stdio: ['pipe', 'pipe', 'pipe', 'pipe'] });
  const report = textOf(child.stdio[3]);
  await once(child.stdout, 'data');
  child.stdin.end();
  expect(await once(child, 'close')).toEqual([0, null]);
  expect(await report).toBe(`ended ${code}\n`);
});
