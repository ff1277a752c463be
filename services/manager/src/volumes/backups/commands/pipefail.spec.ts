import { spawnSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { withPipefail } from './pipefail.ts';

function run([program, ...args]) {
  const { status, stdout } = spawnSync(program, args, { encoding: 'utf8', input: 'input\n', timeout: 10_000 });
  return { status, stdout };
}

const SHELLS = ['/bin/sh', 'bash', 'env sh'];

describe.each(SHELLS)('in %s', (shell) => {
  const commandOf = (script) => [...shell.split(' '), '-c', script];

  it.each([
    ["sh -c 'exit 7' | cat", 7, ''],
    ['no-such-program|cat', 127, ''],
    ["sh -c 'kill -9 $$' | cat", 137, ''],
    ['cd / && { echo half; exit 7; } | cat | cat && echo rest', 7, 'half\n'],
    ['set -e; for db in a b; do (echo $db; exit 7) | cat; done', 7, 'a\n'],
  ])('%j fails, although the shell alone hides that', (script, status, stdout) => {
    expect(run(commandOf(script)).status).toBe(0);
    expect(run(withPipefail(commandOf(script)))).toEqual({ status, stdout });
  });

  it.each(['cat | cat', '{ false || true; } | cat', 'set +o pipefail; false | cat', 'echo "$0 $1" | cat'])(
    '%j keeps its input, its arguments and its success',
    (script) => {
      const command = [...commandOf(script), 'name', '$(id) *'];
      expect(run(withPipefail(command))).toEqual({ status: 0, stdout: run(['bash', ...command.slice(-4)]).stdout });
    },
  );
});

it.each([[['sh', '-c', 'a || b']], [['psql', '-c', 'select 1 | 2']], [['./dump.sh']]])('leaves %j alone', (command) => {
  expect(withPipefail(command)).toBe(command);
});
