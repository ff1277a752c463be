import { describe, expect, it } from 'vitest';
import { findingLines } from '../file-problems.ts';
import { parseEnvFile } from './env-file.ts';
import { lookupIn } from './variables.ts';

function read(text: string, format?: 'raw') {
  const file = parseEnvFile(Buffer.from(text), 'e', { format, lookup: lookupIn({ OUTER: 'o' }) });
  if ('problems' in file) return { problems: findingLines(file.problems) };
  return { variables: Object.fromEntries(file.variables), warnings: findingLines(file.warnings) };
}

describe('an env file', () => {
  it.each([
    ["A=x#y\n\n  # comment\nB=\nC=it's", { A: 'x#y', B: '', C: "it's" }],
    ['export A=1\nB: 2\n C = 3  \r\nexport=4', { A: '1', B: '2', C: '3', export: '4' }],
    [String.raw`A="a\nb \$OUTER \\ \" \q \0101 $OUTER" # comment`, { A: 'a\nb $OUTER \\ " \\q A o' }],
    [String.raw`A='a\'b\n $OUTER'`, { A: "a'b\\n $OUTER" }],
    ['A="one\r\ntwo"\r\nB=3', { A: 'one\ntwo', B: '3' }],
    ['OUTER=own\nA=$OUTER$$', { OUTER: 'own', A: 'o$' }],
    ['OUTER\nNONE', { OUTER: 'o' }],
  ])('reads %j', (text, variables) => {
    expect(read(text).variables).toEqual(variables);
  });

  const QUOTED = '# Shop\nTITLE="Corner shop"\nWORKERS=4 # enough\nBANNER=${TITLE}!\nPLAIN=a b\n';

  it('warns about each line that docker stack deploy reads differently, without its value', () => {
    const { variables, warnings } = read(QUOTED);
    expect(variables).toEqual({ TITLE: 'Corner shop', WORKERS: '4', BANNER: 'Corner shop!', PLAIN: 'a b' });
    expect(warnings?.map((line) => line.split(' is read as Compose')[0])).toEqual([
      'e:2:1: TITLE',
      'e:3:1: WORKERS',
      'e:4:1: BANNER',
    ]);
    expect(warnings?.join()).not.toContain('Corner');
  });

  it('is literal with format raw', () => {
    expect(read(QUOTED, 'raw')).toEqual({
      variables: { TITLE: '"Corner shop"', WORKERS: '4 # enough', BANNER: '${TITLE}!', PLAIN: 'a b' },
      warnings: [],
    });
  });

  it.each([
    ['A="1\n2"\nB C=1', 'e:3:1: the variable name contains a space.'],
    ['A!=1', 'e:1:1: the variable name contains "!".'],
    ['=1', 'e:1:1: the variable name is missing.'],
    ['A=1\nB="x\n', 'e:2:1: the value has no closing quote.'],
    ['A=${secret-word', 'e:1:1: invalid variable'],
    [`A=aa\n${'A=$A$A\n'.repeat(60)}`, 'limit of 33,554,432 characters'],
  ])('is refused in case %#', (text, problem) => {
    expect(read(text).problems).toEqual([expect.stringContaining(problem)]);
  });
});
