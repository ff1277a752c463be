import { expect, it } from 'vitest';
import { parseCommandLine } from './command-line.ts';

it('reads which seeds to run, and with which deliberate bug', () => {
  const wish = parseCommandLine(['--seed', '7', '--mutation', 'skips fsync']);
  expect(wish).toMatchObject({ first: 7, count: undefined, isHunt: false, mutation: { name: 'skips fsync' } });
});

it.each([
  [['--mutation', 'skips fsyncs'], 'Unknown mutation "skips fsyncs"'],
  [['--mutation', ''], 'Unknown mutation ""'],
  [['--seeds', 'many'], 'Invalid value "many" for --seeds'],
  [['--seed', '0'], 'Invalid value "0" for --seed'],
  [['--control-plane', '--mutation', 'skips fsync'], 'Unknown mutation "skips fsync" with --control-plane'],
  [['--mutants'], "Unknown option '--mutants'"],
])('refuses %j with a clear error', (args, sentence) => {
  expect(() => parseCommandLine(args)).toThrow(sentence);
});
