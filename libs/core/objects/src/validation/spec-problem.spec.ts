import { expect, it } from 'vitest';
import { describeProblems } from './spec-problem.ts';

it('describes the first twenty problems and counts the others', () => {
  const problems = Array.from({ length: 30_000 }, (_, at) => ({ path: `env[${at}]`, given: '', expected: 'a name' }));

  expect(describeProblems(problems)).toMatch(/ env\[19\]: missing value. Expected a name\. 29980 more not shown\.$/);
  expect(describeProblems(problems.slice(0, 20))).toMatch(/ env\[19\]: missing value. Expected a name\.$/);
});

it('keeps a value with a line feed on one line', () => {
  expect(describeProblems([{ path: 'user', given: 'a\nb', expected: 'a name' }])).toBe(
    'user: invalid value "a\\nb". Expected a name.',
  );
});
