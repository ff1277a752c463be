import { afterEach, describe, expect, it } from 'vitest';
import { ResidentNft } from './resident-nft.ts';

// A fake interactive nft, which prints only listings and errors. $1 is its error format.
const STAND_IN = `
format=$1
complain() { printf "$format" "$1" "$2" >&2; }
while read -r line; do
  case "$line" in
    end_of_line) complain 'syntax error, unexpected newline' "$line" ;;
    'list '*) printf 'table ip t {\\n\\tchain a {\\n'; printf '\\t}\\n}\\n' ;;
    'refuse '*) complain 'Could not process rule: No such file or directory' "$line" ;;
    die) exit 1 ;;
    hang) exec sleep 60 ;;
  esac
done`;

const WORDINGS = {
  'nft 1.0.6': 'Error: %s\\n%s\\n    ^^^\\n',
  'nft 1.1.7': 'Error: %s\\nexpected any of: <string>, last\\n%s\\n    ^^^\\n',
  'an nft to come': 'Problem (%s)\\n%s\\n    ^^^\\nhint: see the manual\\n\\n',
};

let resident: ResidentNft;

async function start(timeoutMs = 60_000, wording = WORDINGS['nft 1.0.6']) {
  resident = new ResidentNft(['sh', '-c', STAND_IN, 'nft', wording], timeoutMs);
  expect(await resident.handshake(60_000)).toBe(true);
  return resident;
}

afterEach(() => resident.close());

describe('ResidentNft', () => {
  it.each(Object.entries(WORDINGS))('tells silence, a listing and a refusal of %s apart', async (_, wording) => {
    const nft = await start(60_000, wording);
    const answers = await Promise.all([
      nft.run('add rule', false),
      nft.run('refuse this', false),
      nft.run('list table', true),
      nft.run('add rule', false),
    ]);
    expect(answers.map((answer) => answer?.code)).toEqual([0, 1, 0, 0]);
    expect(answers[1]?.stderr).toMatch(/^\S+ \(?Could not process rule[^]*\nrefuse this\n/);
    expect(answers[1]?.stderr).not.toContain('syntax error');
    expect(answers[2]?.stdout).toBe('table ip t {\n\tchain a {\n\t}\n}\n');
    expect(nft.isOver).toBe(false);
  });

  it.each([
    { name: 'ends', line: 'die' },
    { name: 'says nothing for too long', line: 'hang' },
  ])('returns no result, and accepts no more lines, when nft $name', async ({ line }) => {
    const nft = await start(200);
    const [answer, next] = await Promise.all([nft.run(line, false), nft.run('add rule', false)]);
    expect([answer, next]).toEqual([undefined, undefined]);
    expect(nft.isOver).toBe(true);
  });

  it.each([
    { name: 'is not there', argv: ['no-such-program'] as const },
    { name: 'does not quote what it rejects', argv: ['sh', '-c', STAND_IN, 'nft', 'Error: %s%.0s\\n'] as const },
  ])('fails the handshake with a program that $name', async ({ argv }) => {
    resident = new ResidentNft(argv, 60_000);
    expect(await resident.handshake(200)).toBe(false);
    expect(await resident.run('add rule', false)).toBeUndefined();
  });
});
