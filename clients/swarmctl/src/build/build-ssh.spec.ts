import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, it, onTestFinished } from 'vitest';
import { openAgents } from './build-ssh.ts';

function setUp(passphrase) {
  const home = mkdtempSync(`${tmpdir()}/skep-ssh-`);
  const ended = new AbortController();
  onTestFinished(() => {
    ended.abort();
    rmSync(home, { recursive: true });
  });
  const key = { id: 'git', path: `${home}/key` };
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', passphrase, '-f', key.path]);
  const warnings = [];
  const open = (ssh, variables = {}) => {
    const environment = { PATH: process.env.PATH, HOME: home, ...variables };
    return openAgents(ssh, { environment, warn: (text) => warnings.push(text) }, ended.signal);
  };
  return { key, open, ended, warnings };
}

it('holds a key in an agent until the build ends, and uses a socket as it is', { tags: 'ssh' }, async () => {
  const { key, open, ended } = setUp('');
  const socket = (await open([key])).get('git');
  const agents = await open([{ id: 'default' }, { id: 'named', path: socket }], { SSH_AUTH_SOCK: socket });
  expect(Object.fromEntries(agents)).toEqual({ default: socket, named: socket });
  expect(existsSync(socket)).toBe(true);
  ended.abort();
  await expect.poll(() => existsSync(socket), { timeout: 3_000 }).toBe(false);
});

it('warns of a locked key and of a missing agent', { tags: 'ssh' }, async () => {
  const { key, open, warnings } = setUp('invented');
  expect((await open([key, { id: 'default' }])).size).toBe(0);
  expect(warnings).toEqual([expect.stringContaining('passphrase'), expect.stringContaining('SSH_AUTH_SOCK')]);
});
