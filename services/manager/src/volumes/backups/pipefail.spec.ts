import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { withPipefail } from './pipefail.ts';

it.each([
  ['echo rows | cat', 0, 'rows\n'],
  ["sh -c 'exit 7' | cat", 7, ''],
  ['cd / && { echo half; exit 7; } | cat', 7, 'half\n'],
  ['{ echo rows; false || true; } | cat', 0, 'rows\n'],
  ['set -o pipefail; echo rows | cat', 0, 'rows\n'],
  ['set +o pipefail; false | cat', 0, ''],
  ['yes | head -1', 0, 'y\n'],
  ['yes | head -1 && echo rest', 141, 'y\n'],
  [`printf %s '$(id) "$1" *' | cat`, 0, '$(id) "$1" *'],
])('runs %s with the exit code %i', (script, status, stdout) => {
  const [program, ...args] = withPipefail(['/bin/sh', '-c', script]);
  expect(spawnSync(program, args, { encoding: 'utf8' })).toMatchObject({ status, stdout });
});

it.each([[['sh', '-c', 'a | b']], [['/bin/sh', '-c', 'a || b']]])('leaves %j as it is', (command) =>
  expect(withPipefail(command)).toBe(command),
);
