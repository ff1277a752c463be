import { CommandError } from '@skep/ports';
import { expect, it } from 'vitest';
import { findOptionalPrograms } from './optional-programs.ts';

const checks = { run: (_, check) => check(new AbortController().signal) };
const find = (answers) =>
  findOptionalPrograms(
    { run: async ([program]) => answers[program] ?? Promise.reject(new CommandError('not-found', program)) },
    checks,
  );

it("reports restic's version, and a program that is not on the PATH", async () => {
  const restic = { code: 0, stdout: 'restic 0.12.1 compiled with go1.18.1 on linux/amd64\n' };
  expect(await find({ restic })).toMatchObject({ missing: ['rsync'], resticVersion: '0.12.1' });
});

it("reports a program that the container's script does not find on the machine", async () => {
  const found = await find({ rsync: { code: 0, stdout: 'rsync  version 3.2.7' }, restic: { code: 127, stdout: '' } });
  expect(found.missing).toEqual(['restic']);
});
