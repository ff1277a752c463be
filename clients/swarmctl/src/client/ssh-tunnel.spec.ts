import { chmod, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { runCommandLine } from '../../testing/captured-terminal.ts';
import { FakeManager } from '../../testing/fake-manager.ts';
import { SshRelay } from './ssh-relay.ts';

/** Stands for ssh: keeps what it was asked for, and leads connections to its end of the tunnel to the other. */
const FAKE_SSH = `#!${process.execPath}
const { connect, createServer } = require('node:net');
const args = process.argv.slice(2);
require('node:fs').writeFileSync(__dirname + '/asked', args.join(' '));
if (args[0] === '-W') {
  process.stdin.pipe(connect(args[1]).on('error', () => process.exit(255))).pipe(process.stdout);
  return;
}
const [here, there] = args[args.indexOf('-L') + 1].split(':');
createServer((socket) => {
  const other = connect(there);
  for (const end of [socket, other]) end.on('error', () => {}).on('close', () => (socket.destroy(), other.destroy()));
  socket.pipe(other).pipe(socket);
}).listen(here);
`;

let manager: FakeManager;
let directory: string;

beforeEach(async () => {
  manager = await FakeManager.start();
  directory = await mkdtemp(path.join(tmpdir(), 'fake-ssh-'));
  await writeFile(path.join(directory, 'ssh'), FAKE_SSH);
  await chmod(path.join(directory, 'ssh'), 0o755);
  vi.stubEnv('PATH', `${directory}:${process.env['PATH'] ?? ''}`);
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await manager.stop();
  await rm(directory, { recursive: true, force: true });
});

const socketPath = (): string => manager.address.slice('unix://'.length);

describe('a manager on another machine', () => {
  it('is reached through ssh', async () => {
    const host = `ssh://root@m1:2222${socketPath()}`;
    const { code, out } = await runCommandLine(['--host', host, 'node', 'ls', '--format', '{{.Hostname}}']);
    expect({ code, out }).toEqual({ code: 0, out: 'node-1\n' });
    expect(await readFile(path.join(directory, 'asked'), 'utf8')).toMatch(/^-N .*-p 2222 root@m1$/);
  });

  it('that does not answer is told apart from one that does', async () => {
    const { code, err } = await runCommandLine(['--host', 'ssh://root@m1/nowhere/manager.sock', 'node', 'ls']);
    expect(code).toBe(4);
    expect(err).toMatch(/^Cannot reach ssh:\/\/root@m1\/nowhere\/manager\.sock: the remote socket is not listening/);
  });

  it('is not where a machine joins or leaves', async () => {
    const { code, err } = await runCommandLine(['--host', 'ssh://root@m1', 'leave']);
    expect(code).toBe(2);
    expect(err).toContain('Run it on the node itself.');
  });

  it.each(['ssh://', 'ssh://-oProxyCommand=x', 'ssh://a b'])('is not %j', async (host) => {
    const { code, err } = await runCommandLine(['--host', host, 'node', 'ls']);
    expect(code).toBe(2);
    expect(err).toContain('Expected ssh://[user@]host[:port][/path]');
  });
});

describe('the relay for Windows', () => {
  const open = (remoteSocket: string) =>
    SshRelay.open(path.join(directory, 'pipe'), ['-W', remoteSocket, 'root@m1'], 'ssh://root@m1', {
      timeoutMs: 10_000,
    });

  it('carries the connections of a command', async () => {
    const relay = await open(socketPath());
    try {
      const list = ['--host', `unix://${directory}/pipe`, 'node', 'ls', '--format', '{{.Hostname}}'];
      expect(await runCommandLine(list)).toMatchObject({ code: 0, out: 'node-1\n' });
    } finally {
      relay.close();
    }
  });

  it('reports that ssh ended without an answer', async () => {
    await expect(open('/nowhere/manager.sock')).rejects.toThrow(
      /^Cannot reach ssh:\/\/root@m1: ssh exited with code 255/,
    );
  });
});
