import { spawnSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { withPipefail } from './pipefail.ts';

function run([program, ...args]) {
  const { status, stdout } = spawnSync(program, args, { encoding: 'utf8', input: 'input\n', timeout: 10_000 });
  return { status, stdout };
}

const SHELLS = ['/bin/sh', 'bash', 'busybox sh'].filter((shell) => run([...shell.split(' '), '-c', ':']).status === 0);

describe.each(SHELLS)('in %s', (shell) => {
  const commandOf = (script) => [...shell.split(' '), '-c', script];

  it.each([
    ["sh -c 'exit 7' | cat", 7, ''],
    ['no-such-program|cat', 127, ''],
    ["sh -c 'kill -9 $$' | cat", 137, ''],
    ["sh -c 'kill -PIPE $$' | cat", 141, ''],
    ['cd / && { echo half; exit 7; } | cat | cat && echo rest', 7, 'half\n'],
    ['yes | (exit 7) | cat', 7, ''],
    ['false | cat || exit 3', 3, ''],
    ['set -eux; { false; echo no; } | cat; echo rest', 1, ''],
    ['set -e; for db in a b; do (echo $db; exit 7) | cat; done', 7, 'a\n'],
    ['dump() { false | cat; }; (dump|cat) | cat # a comment', 1, ''],
    ['if false; then :; elif :; then case a in a|b) false |\n cat;; esac; fi', 1, ''],
    ['sh <<EOF | cat\necho é😀 | cat; exit 7\nEOF\n', 7, 'é😀\n'],
    ['IFS=01; echo 😀; false | cat', 1, '😀\n'],
    ['if ! (echo half; exit 7) | cat; then exit 4; fi', 4, 'half\n'],
    ['# no $PIPESTATUS, and never set +o pipefail\nfalse | cat', 1, ''],
    ['for db in a b; do [ $db = b ] && (exit 7); done | cat', 7, ''],
    ['for db in a b c; do [ $db = a ] && (echo half; exit 7) | cat; done | cat', 7, 'half\n'],
    ['for code in 7 0; do echo $code; (exit $code); done', 7, '7\n0\n'],
    ['for code in 7 0; do sh -c "echo $code; exit $code" 2>&1; done|cat', 7, '7\n0\n'],
    ['for code in 7 0; do (exit $code) | cat; done 2>&1 && echo rest', 7, ''],
    ['for a in 7 0; do for b in $a 0; do if :; then (exit $b); fi; done; done', 7, ''],
    ["printf '7\\n0\\n' | while IFS= read -r code; do sh <<EOF\nexit $code\nEOF\ndone", 7, ''],
    ['for a in 7 0; do echo $a | while read b; do (exit $b); done done', 7, ''],
    ['grep rows /no/such/file | cat', 2, ''],
    ['(echo rows; exit 7) | grep -v comment', 7, 'rows\n'],
  ])('%j fails, although the shell alone hides that', (script, status, stdout) => {
    expect(run(commandOf(script)).status).toBe(0);
    expect(run(withPipefail(commandOf(script)))).toEqual({ status, stdout });
  });

  it.each([
    'cat | tr a-z A-Z',
    'echo rows | (cat; exit 5)',
    'echo rows | grep other',
    'yes | cat | head -1 && echo rest',
    '(trap "" PIPE; yes) | head -1 && echo rest',
    '{ false || true; } | cat',
    'false | cat; echo rest',
    'echo rows | grep error | wc -l',
    '(echo ok; exit 1) | sort | grep -q ok',
    '! echo a | cat',
    '! (echo bad; exit 1) | grep bad',
    'for db in a b c; do [ $db != b ] && test $db != c && echo $db; done 2>&1 | cat',
    'while read -r line; do [ $line = other ] && echo $line | cat; done | cat',
    'for code in 7 0; do (exit $code) && break; false; done',
    'for code in 7 0; do (exit $code); done; echo rest',
    'for code in 7 0; do (exit $code) || true; done',
    'for word in a b; do echo b | grep $word; done',
    'for word in a b; do test $word = b; done && echo rest',
    'set -eu; for word in a b; do [ $word = b ] && echo $word; done; for word in c; do last=$word; done; echo $last',
    'n=0; while [ $n -lt 2 ]; do n=$((n + 1)); (exit $((2 - n))); done',
    'for word in a b; do if :; then echo $word; fi done',
    'for word in a b\ndo\n  echo $word # a comment\ndone',
    'count=$(false | wc -l) && echo $count',
    'false; echo $? | cat',
    'false | cat & wait $!',
    'exec 9>&1 8>&1; { echo a >&9; echo b >&8; } | wc -l',
    'trap "echo end" EXIT; set -- a b; code=c; echo "$@" | cat; echo $code',
    'echo a | cat <<EOF && echo c\nb | $(echo d | cat)\nEOF',
    'echo a | while read -r line; do echo "$line"; done 2>&1 | cat >&2',
    `#!/bin/sh\nprintf %s '$(id) | "$1" *' {a,b} \\\n | cat`,
    'echo a | | cat',
  ])('%j keeps its result', (script) => expect(run(withPipefail(commandOf(script)))).toEqual(run(commandOf(script))));

  it('fails a script that sets pipefail only if the shell has it', () => {
    const script = '(set -o pipefail) 2>/dev/null && set -o pipefail; (exit 7) | cat';
    expect(run(withPipefail(commandOf(script))).status).toBe(7);
  });
});

it('finds the script after a wrapper and options, and keeps its arguments', () => {
  const command = ['env', 'A=b', 'sh', '-uo', 'noglob', '+x', '-ec', '(echo "$1"; exit 7) | cat', 'name', 'a | b'];
  expect(run(withPipefail(command))).toEqual({ status: 7, stdout: 'a | b\n' });
});

it("is no more lenient than the shell's own option", () => {
  const command = ['bash', '-o', 'pipefail', '-c', 'echo rows | grep other | cat'];
  expect(run(withPipefail(command)).status).toBe(1);
});

it.each([
  [['psql', '-c', 'select a | b']],
  [['psql', '-d', 'dash', '-c', 'select a | b']],
  [['sh', 'dump.sh', '-c', 'a | b']],
  [['bash', '-c', 'set +o pipefail; a | b']],
  [['bash', '-c', 'a | b; exit $PIPESTATUS']],
  [['/bin/sh', '-c', 'a "|" || b']],
])('leaves %j as it is', (command) => expect(withPipefail(command)).toBe(command));
