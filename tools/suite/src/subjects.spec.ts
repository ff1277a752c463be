import { globSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { ROOT } from './program.ts';
import { labSubjects } from './subjects.ts';

const filesOf = (suite) => [...labSubjects(suite).values()].flat();

it('gives each file of the lab to one suite, and one with tags also to the release suite', () => {
  const files = globSync('**/*.spec.ts', { cwd: `${ROOT}/test/integration`, exclude: ['node_modules'] });
  const tagged = files.filter((file) => /\btags: [['"]/.test(readFileSync(`${ROOT}/test/integration/${file}`, 'utf8')));
  expect(['quick', 'full', 'release'].flatMap(filesOf).sort()).toEqual([...files, ...tagged].sort());
  expect(filesOf('release')).toEqual(expect.arrayContaining(tagged));
});
