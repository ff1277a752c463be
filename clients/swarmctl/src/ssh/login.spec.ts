import { execSync } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { connect, createServer } from 'node:net';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { runCommandLine } from '../../testing/captured-terminal.ts';
import { FakeManager } from '../../testing/fake-manager.ts';
import { KeptLogins } from './kept-logins.ts';
import { startAsRoot } from './login.ts';
import { withPortTunnel } from './port-tunnel.ts';
import { readSettings, timeoutOptions } from './settings.ts';
import { findSharing } from './sharing.ts';

const M1 = { user: 'admin', host: 'm1', port: '' };
let directory = '';

beforeEach(() => {
  directory = mkdtempSync('/tmp/login-');
  vi.stubEnv('XDG_RUNTIME_DIR', directory);
  vi.stubEnv('SKEP_SSH_SHARING', '');
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(directory, { recursive: true });
});

/** The real `ssh` reads the configuration. In place of a login, `script` and then the command run locally. */
function installSsh(config = '', script = '') {
  const ssh = `#!/bin/sh
cd ${directory}
[ "$1" != -G ] || exec ${String(execSync('command -v ssh')).trim()} -F "$PWD/config" "$@"
case "$*" in *' -O forward '*) exec ln -s "\${8#*:}" "\${8%:*}" ;; *' -O '*) exit 255 ;; esac
for last; do case $last in ControlPath=*) socket=\${last#*=} ;; esac; done
[ -e "$socket" ] || echo login >> logins
${script}
[ -z "$socket" ] || touch "$socket"
exec sh -c "$(printf %s "$last" | sed 's,/usr/lib/skep/bin/node,${process.execPath},')"`;
  writeFileSync(`${directory}/config`, config);
  writeFileSync(`${directory}/ssh`, ssh, { mode: 0o755 });
  writeFileSync(`${directory}/id`, '#!/bin/sh\necho 0', { mode: 0o755 });
  vi.stubEnv('PATH', `${directory}:${process.env['PATH']}`);
}

const loginCount = () => readFileSync(`${directory}/logins`, 'utf8').split('\n').length - 1;
const sharing = async (address = M1) => findSharing(address, await readSettings(address));

async function greet(options = {}) {
  const started = await startAsRoot(M1, ['sh', '-c', 'echo hello; exec cat'], options);
  expect(await text(started.toStream().end())).toBe('hello\n');
}

describe('the settings of a login', { tags: 'ssh' }, () => {
  it.each([
    ['', 'ControlPersist=300'],
    ['Host other\nControlMaster no', 'ControlPersist=300'],
    ['Host other\nInclude DIRECTORY/off', 'ControlPersist=300'],
    ['ControlPersist 1h', 'ControlPersist=3600'],
    ['Host m1\n  ControlMaster no', undefined],
    ['Include DIRECTORY/off', undefined],
    ['ControlPath none', undefined],
    ['ControlPersist no', undefined],
    ['ControlMaster auto\nControlPath DIRECTORY/own', undefined],
  ])('after %j add %s', async (config, option) => {
    writeFileSync(`${directory}/off`, 'ControlMaster no', { mode: 0o600 });
    installSsh(config.replace('DIRECTORY', directory));
    expect((await sharing())?.options.at(-1)).toBe(option);
  });

  it("keep the user's timeouts", async () => {
    installSsh('ConnectTimeout 50');
    expect(timeoutOptions(await readSettings(M1))).toEqual(['ServerAliveInterval=10']);
  });

  it('name a private socket for each account', async () => {
    installSsh();
    const { controlPath } = await sharing();
    expect(statSync(path.dirname(controlPath)).mode & 0o777).toBe(0o700);
    expect((await sharing({ ...M1, user: 'other' })).controlPath).not.toBe(controlPath);
  });

  it.each([
    ['is open to others', (at) => (mkdirSync(at), chmodSync(at, 0o777))],
    ['is a link', (at) => symlinkSync(directory, at)],
    ['has a long path', () => vi.stubEnv('XDG_RUNTIME_DIR', `${directory}/${'x'.repeat(60)}`)],
    ['has a space', () => vi.stubEnv('XDG_RUNTIME_DIR', `${directory}/a b`)],
  ])('avoid a directory that %s', async (_, spoil) => {
    installSsh();
    vi.stubEnv('TMPDIR', `${directory}/next`);
    spoil(`${directory}/swarmctl-${process.getuid()}`);
    expect((await sharing()).controlPath).toContain('/next/');
  });

  it('share nothing on Windows', async () => {
    installSsh();
    const settings = await readSettings(M1);
    const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('win32');
    const found = findSharing(M1, settings);
    platform.mockRestore();
    expect(await found).toBeUndefined();
  });
});

describe('a login', { tags: 'ssh', timeout: 30_000 }, () => {
  it.each([
    ['true', 1],
    ['false', 3],
  ])('with SKEP_SSH_SHARING=%s happens %i times for three commands at once', async (value, count) => {
    vi.stubEnv('SKEP_SSH_SHARING', value);
    installSsh('', 'sleep 0.1');
    await Promise.all([greet(), greet(), greet()]);
    expect(loginCount()).toBe(count);
  });

  it('replaces a shared connection that is silent', async () => {
    installSsh('', '[ ! -e "$socket" ] || exec cat');
    await greet();
    await greet();
    expect(loginCount()).toBe(2);
  });

  it('is repeated once for all the commands that a full connection refuses', async () => {
    installSsh(
      '',
      '[ ! -s "$socket" ] || case "$*" in *ProxyCommand=false*) exit 255 ;; *) echo login >> logins ;; esac',
    );
    writeFileSync((await sharing()).controlPath, 'full');
    await Promise.all([greet(), greet(), greet()]);
    expect(loginCount()).toBe(1);
  });

  it('goes on unshared where ssh cannot create its socket', async () => {
    installSsh('', '[ "$socket" = none ] || { echo "unix_listener: cannot bind" >&2; exit 255; }');
    await greet();
    expect(loginCount()).toBe(2);
  });

  it('pauses after a refusal, unless it is unattended', async () => {
    installSsh('', 'echo "ssh: connect to host m1 port 22: Connection refused" >&2; exit 255');
    const stop = new AbortController();
    const options = { signal: stop.signal, onWait: (line) => stop.abort(line) };
    await expect(greet({ ...options, isUnattended: true })).rejects.toThrow('Connection refused');
    await expect(greet(options)).rejects.toMatchObject({ cause: expect.stringContaining('Trying again in 31 s') });
    expect(loginCount()).toBe(2);
  });

  it('that is kept carries many connections, and is repeated once it is lost', async () => {
    installSsh('ControlMaster no', 'echo $$ > pid; last="exec $last"');
    const kept = new KeptLogins();
    onTestFinished(() => kept.close());
    const dial = () => kept.dial(M1, { path: `${directory}/far` }, {});
    expect(await text(await dial()).catch(() => '')).toBe('');
    const page = 'x'.repeat(3_000_000);
    const far = createServer((socket) => socket.end(page)).listen(`${directory}/far`);
    onTestFinished(() => void far.close());
    await once(far, 'listening');
    await withPortTunnel(0, dial, async (port) => {
      const fetchLength = async () => (await text(connect(port, '127.0.0.1'))).length;
      expect(await Promise.all([fetchLength(), fetchLength()])).toEqual([page.length, page.length]);
      expect(loginCount()).toBe(1);
      process.kill(Number(readFileSync(`${directory}/pid`, 'utf8')), 'SIGKILL');
      expect(await fetchLength()).toBe(page.length);
      expect(loginCount()).toBe(2);
    });
  });
});

describe('a later command', { tags: 'ssh' }, () => {
  const sessionCount = () => readFileSync(`${directory}/sessions`, 'utf8').length;
  const sockets = () => `${directory}/swarmctl-${process.getuid()}`;
  const forwards = () => readdirSync(sockets()).filter((name) => name.includes('.'));

  async function listerFor(user) {
    installSsh('', 'echo >> sessions');
    const manager = await FakeManager.start();
    onTestFinished(() => manager.stop());
    const host = manager.address.replace('unix://', `ssh://${user}@m1`);
    return async () => expect((await runCommandLine(['--host', host, 'node', 'ls'])).out).toContain('node-1');
  }

  it('of root opens no session, unless the forwarded socket has failed', async () => {
    const list = await listerFor('root');
    await list();
    await vi.waitFor(() => expect(forwards()).toHaveLength(1));
    await list();
    expect(sessionCount()).toBe(1);

    const forward = `${sockets()}/${forwards()[0]}`;
    rmSync(forward);
    writeFileSync(forward, '');
    await list();
    expect(sessionCount()).toBe(2);
    await vi.waitFor(() => expect(statSync(forward).isSocket()).toBe(true));
  });

  it('of another account asks for no forwarding', async () => {
    const list = await listerFor('admin');
    await list();
    await list();
    expect([sessionCount(), forwards()]).toEqual([2, []]);
  });
});
