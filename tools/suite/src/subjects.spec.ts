import { globSync } from 'node:fs';
import { expect, it } from 'vitest';
import { ROOT } from './program.ts';
import { labSubjects } from './subjects.ts';

it('gives each file of the lab to one suite', () => {
  const files = globSync('**/*.spec.ts', { cwd: `${ROOT}/test/integration`, exclude: ['node_modules'] });
  const given = ['quick', 'full', 'release'].flatMap((suite) => [...labSubjects(suite).values()].flat());
  expect(given.sort()).toEqual(files.sort());
});
