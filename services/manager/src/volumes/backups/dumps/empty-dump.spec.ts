import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { HEAD_BYTES, isEmptyDump } from './empty-dump.ts';

const COMMANDS = ['cat', 'gzip', 'gzip -1', 'busybox gzip', 'bzip2', 'xz', 'zstd', 'zstd --no-check', 'lz4'];

it.for(COMMANDS)('tells whether %s had input', (command, { skip }) => {
  const run = (input) => spawnSync(command, { shell: true, input });
  skip(run('').status === 127, 'It is not installed.');
  const heads = ['', '\0', 'a', '\0'.repeat(100_000)].map((input) => run(input).stdout.subarray(0, HEAD_BYTES));
  expect(heads.map(isEmptyDump)).toEqual([true, false, false, false]);
});
