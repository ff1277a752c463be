import { describe, expect, it } from 'vitest';
import { findingLines } from '../file-problems.ts';
import { Budget } from './limits.ts';
import { parseYaml } from './parse-yaml.ts';
import { orRefused } from './refusal.ts';
import { nodeAt, placeOf, toPlain } from './tree.ts';

const parse = (text: string) => parseYaml({ name: 'f', bytes: Buffer.from(text) }, new Budget());
const problemsOf = (text: string) => findingLines(orRefused(() => parse(text)).problems).join('\n');
const lines = (count: number, line: (index: number) => string) =>
  Array.from({ length: count }, (_, index) => `${line(index)}\n`).join('');

describe('YAML', () => {
  it.each([
    ['%YAML 1.1\n---\n[22:22, no, 2001-01-01]', [['22:22', 'no', '2001-01-01']]],
    ['[1, "1", !!str 1, !!int "1", True, ~, ""]', [[1, '1', '1', 1, true, null, '']]],
    ['---\na: 1\n---\n---\n# nothing\n---\nb:\n', [{ a: 1 }, { b: null }]],
    [
      '- &a {x: 1, y: 1}\n- &b {y: 2, z: 2}\n- {x: 3, <<: [*a, *b]}',
      [
        [
          { x: 1, y: 1 },
          { y: 2, z: 2 },
          { x: 3, y: 1, z: 2 },
        ],
      ],
    ],
    ['a:\n  b: [\n  1,\n2\n]\n  c: "x\n  y"#z\n  d: e\n   f\ng: 1', [{ a: { b: [1, 2], c: 'x y', d: 'e f' }, g: 1 }]],
  ])('reads %j', (text, documents) => {
    expect(parse(text).documents.map(toPlain)).toEqual(documents);
  });

  it('keeps the text and the place of a scalar behind an alias', () => {
    const [root] = parse('x: &x\n  v: 1.10\ny:\n  <<: *x\n').documents;
    expect(nodeAt(root, ['y', 'v'])).toMatchObject({ text: '1.10', written: 'number' });
    expect(root && placeOf(root, ['y', 'v', 'missing'])).toEqual({ file: 'f', line: 2, column: 6 });
  });

  it('treats __proto__ as an ordinary key', () => {
    const plain = parse('__proto__: {a: 1}').documents.map(toPlain);
    expect(JSON.stringify(plain)).toBe('[{"__proto__":{"a":1}}]');
  });

  it.each([
    ['a: &shared 1\nb: *shraed', 'f:2:4: alias "*shraed" has no anchor. Did you mean "*shared"?'],
    ['a: &a [*a]', 'f:1:8: alias "*a" is inside its own anchor'],
    ['a: 1\n"a": 2', 'f:2:1: duplicate key "a"'],
    ['a: {{.Task.Slot}}', 'f:1:5: a key cannot be a list or a mapping'],
    ['<<: 1', 'f:1:1: invalid value for "<<"'],
    ['a: !rest 1', 'unknown tag "!rest"'],
    ['a:\n\tb: 1', 'f:2:1: invalid YAML: Tabs'],
    ['a: "x\nb: 1\nc: "y"\n', 'f:1:4: invalid YAML: this quoted value runs on to line 3'],
    ['a: 1\nb: "x\nc: 1\n', 'f:2:4: invalid YAML: this quoted value runs on'],
    ['```yaml\na: 1\n```\n', 'f:1:1: invalid YAML: this is a Markdown code fence'],
    ['a:\n  b:\u00a01\n  c: 2\n', 'f:2:5: invalid YAML: this is a non-breaking space'],
    [']', 'f:1:1: invalid YAML'],
  ])('refuses %j', (text, problem) => {
    expect(problemsOf(text)).toContain(problem);
  });
});

describe('the limits', () => {
  const bomb = (first: string, levels: number) =>
    `a0: &a0 ${first}\n${lines(levels, (index) => `a${index + 1}: &a${index + 1} [${`*a${index},`.repeat(10)}]`)}`;

  it.each([
    ['block nesting', `${'- '.repeat(10_000)}a`, '100 levels'],
    ['flow nesting', '['.repeat(10_000), '100 levels'],
    ['nesting through aliases', `- &a0 a\n${lines(200, (index) => `- &a${index + 1} [*a${index}]`)}`, '100 levels'],
    ['aliases of aliases', bomb('a', 9), '1,000,000 values'],
    ['aliases of a long text', bomb('a'.repeat(100_000), 3), '33,554,432 characters'],
    ['many values', `[${'a,'.repeat(100_001)}]`, '100,000 written'],
    ['many lines', `a: |\n${' a\n'.repeat(400_001)}`, '400,000 tokens'],
  ])('stop %s', (_, text, limit) => {
    expect(problemsOf(text)).toMatch(new RegExp(`^f:\\d+:\\d+: .*limit of ${limit}.*$`));
  });

  it('allow 100 levels', () => {
    expect(problemsOf(`${'['.repeat(100)}a${']'.repeat(100)}`)).toBe('');
  });
});
