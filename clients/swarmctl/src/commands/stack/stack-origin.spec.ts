import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { readOrigin } from './stack-origin.ts';

let folder;
const read = (address = 'context://prod', environment = {}) => readOrigin({ address, folder }, { environment });
const git = (...args) =>
  execFileSync('git', ['-C', folder, '-c', 'user.name=ci', '-c', 'user.email=ci@example.com', ...args]);

beforeEach(() => {
  folder = mkdtempSync(`${tmpdir()}/origin-`);
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true });
});

it('reads the commit, and does without a repository, a commit or Git', async () => {
  expect(await read()).toBeUndefined();
  git('init', '-q');
  expect(await read()).toBeUndefined();
  git('commit', '--allow-empty', '-m', 'Start\n\nThe body.');
  expect(await read()).toMatchObject({ commit: { subject: 'Start', dirty: false } });
  writeFileSync(`${folder}/new`, '');
  expect(await read()).toMatchObject({ commit: { dirty: true } });
  vi.stubEnv('PATH', folder);
  expect(await read()).toBeUndefined();
});

it.each([
  ['ssh://deploy@m1', {}, 'deploy'],
  ['ssh://m1', {}, 'configured'],
  ['unix:///m.sock', { SUDO_USER: 'deploy', USER: 'root' }, 'deploy'],
  ['unix:///m.sock', { SSH_CONNECTION: 'a', USER: 'root' }, 'root'],
  ['unix:///m.sock', { USER: 'root' }, undefined],
  ['context://prod', { SUDO_USER: 'deploy' }, undefined],
])('finds the login for %s with %j', async (address, environment, login) => {
  writeFileSync(`${folder}/ssh`, '#!/bin/sh\necho host m1; echo user configured', { mode: 0o755 });
  vi.stubEnv('PATH', folder);
  expect((await read(address, environment))?.login).toBe(login);
});
