import { createHash, randomBytes } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Readable } from 'node:stream';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { formatSshAddress, parseSshAddress } from './address.ts';
import { quote, RootShell } from './root-shell.ts';

let directory = '';

beforeEach(async () => {
  directory = await mkdtemp(path.join(tmpdir(), 'fake-ssh-'));
  vi.stubEnv('PATH', `${directory}:${process.env['PATH']}`);
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await rm(directory, { recursive: true });
});

/** `ssh` is this script. By default it is a local shell behind a banner. */
async function open(ssh = 'echo banner >&2; printf welcome; for last; do :; done; exec sh -c "$last"') {
  await writeFile(`${directory}/ssh`, `#!/bin/sh\n[ "$1" != -G ] || exit\n${ssh}\n`, { mode: 0o755 });
  await writeFile(`${directory}/id`, '#!/bin/sh\necho 0\n', { mode: 0o755 });
  const shell = await RootShell.open({ user: 'admin', host: 'm1', port: '' });
  onTestFinished(() => shell.close());
  return shell;
}

describe('a root shell', () => {
  it('keeps the outputs and exit codes of scripts apart', async () => {
    const shell = await open();
    expect(await shell.run('printf größe; echo bad >&2; false; echo never')).toEqual({
      code: 1,
      stdout: 'größe',
      stderr: 'bad',
    });
    expect((await shell.run('if then')).code).toBe(2);
    expect(await shell.run('cat; echo next')).toEqual({ code: 0, stdout: 'next\n', stderr: '' });
  });

  it.each(["it's", '$(id) `id` \\ "', 'two\nlines', ''])('passes %j as text', async (text) => {
    expect((await (await open()).run(`printf %s ${quote(text)}`)).stdout).toBe(text);
  });

  it('gives a script its input, and goes on afterwards', { tags: 'linux' }, async () => {
    const shell = await open();
    const bytes = randomBytes(3_000_001);
    const { stdout } = await shell.run(`head -c ${bytes.length} | sha256sum`, { input: Readable.from([bytes]) });
    expect(stdout).toContain(createHash('sha256').update(bytes).digest('hex'));
    expect((await shell.run('echo on')).stdout).toBe('on\n');
  });

  it('reports a lost connection, and one that is silent', async () => {
    await expect((await open()).run('kill $$')).rejects.toThrow('The SSH connection to admin@m1 was lost.');
    await expect((await open()).run('sleep 2', { timeoutMs: 50 })).rejects.toThrow('gave no answer in time');
  });

  it.each([
    ['echo "Permission denied (publickey)." >&2; exit 255', 'login', /^Cannot log in to admin@m1: Permission denied/],
    ['echo "sudo: a password is required" >&2; exit 1', 'root', /password is required\n.*"admin ALL=\(ALL\) NOPASSWD/],
    ['echo "Please login as the user ubuntu."; exit 142', 'root', /: Please login as the user ubuntu/],
  ])('explains the failure of: %s', async (ssh, stage, message) => {
    await expect(open(ssh)).rejects.toMatchObject({ stage, message: expect.stringMatching(message) });
  });

  it('says that ssh is missing', async () => {
    vi.stubEnv('PATH', directory);
    await expect(RootShell.open({ user: '', host: 'm1', port: '' })).rejects.toThrow(/ssh did not start.*OpenSSH/);
  });
});

describe('an SSH address', () => {
  it.each(['m1', 'admin@m1.example.com:2222', 'root@[2001:db8::1]:22', 'me@example.com@m1'])('can be %s', (text) => {
    expect(formatSshAddress(parseSshAddress(text))).toBe(text);
  });

  it.each(['', '-oProxyCommand=x', 'a@-b', '-a@b', 'a b', 'a@`id`', '$(id)', 'm1:ssh', 'm1\n'])('is not %j', (text) => {
    expect(parseSshAddress(text)).toBeUndefined();
  });
});
