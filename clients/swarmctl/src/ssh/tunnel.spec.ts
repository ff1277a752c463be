import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { chmod, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { runCommandLine } from '../../testing/captured-terminal.ts';
import { FakeManager } from '../../testing/fake-manager.ts';
import { withConnection } from '../client/connection.ts';
import { ContextStore } from '../context/context-store.ts';
import { Relay } from './relay.ts';
import { dialForwarded, openTunnel } from './tunnel.ts';

/** Stands for ssh to an account that may only forward. It keeps what it was asked for. */
const FAKE_SSH = `#!/usr/bin/env node
const { connect, createServer } = require('node:net');
const args = process.argv.slice(2);
if (args[0] === '-G') return;
require('node:fs').writeFileSync(__dirname + '/asked', args.join(' '));
if (args.includes('root@down')) {
  console.error('ssh: connect to host down port 22: No route to host');
  process.exit(255);
}
if (args[0] === '-o') {
  console.error('This account is currently not available.');
  process.exit(1);
}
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
  await symlink(process.execPath, path.join(directory, 'node'));
  vi.stubEnv('PATH', `${directory}:${process.env['PATH'] ?? ''}`);
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await manager.stop();
  await rm(directory, { recursive: true, force: true });
});

const socketPath = (): string => manager.address.slice('unix://'.length);

describe('a manager on another machine', () => {
  it('is reached by forwarding if the account has no root shell', async () => {
    const host = `ssh://root@m1:2222${socketPath()}`;
    const { code, out } = await runCommandLine(['--host', host, 'node', 'ls', '--format', '{{.Hostname}}']);
    expect({ code, out }).toEqual({ code: 0, out: 'node-1\n' });
    expect(await readFile(path.join(directory, 'asked'), 'utf8')).toMatch(/^-N .*-p 2222 root@m1$/);
  });

  it('that does not answer is told apart from one that does', async () => {
    const { code, err } = await runCommandLine(['--host', 'ssh://root@m1/nowhere/manager.sock', 'node', 'ls']);
    expect(code).toBe(4);
    expect(err).toMatch(/^Cannot reach ssh:\/\/root@m1: the remote socket is not listening.*\nCannot become root/m);
  });

  it('is named by its SSH address when a call fails', async () => {
    const host = `ssh://root@m1${socketPath()}`;
    manager.localNode.getLocalStatus = (_, { signal }) => once(signal, 'abort');
    const call = withConnection(host, ({ localNode }) => localNode.getLocalStatus({}, { deadlineMs: 1 }));
    await expect(call).rejects.toThrow(`${host} did not answer`);
  });

  it('leaves no socket directory if the process exits during a command', async () => {
    const before = process.listeners('exit');
    const tunnel = await openTunnel({ address: { user: 'root', host: 'm1', port: '' }, socketPath: socketPath() });
    onTestFinished(() => tunnel.close());
    for (const listener of process.listeners('exit')) if (!before.includes(listener)) listener(0);
    expect(existsSync(path.dirname(tunnel.socketPath))).toBe(false);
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
    Relay.open(path.join(directory, 'pipe'), () =>
      dialForwarded({ address: { user: 'root', host: 'm1', port: '' }, socketPath: remoteSocket }),
    );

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
      /^Cannot reach ssh:\/\/root@m1: forwarding to its socket failed/,
    );
  });
});

describe('a context of SSH addresses', () => {
  const save = (clusterId: string, ...hosts: string[]) => {
    const environment = { SKEP_CONFIG: directory };
    const store = new ContextStore(environment);
    const managerAddresses = hosts.map((host) => `ssh://root@${host}${socketPath()}`);
    store.write('prod', { transport: 'ssh', clusterId, managerAddresses });
    store.use('prod');
    manager.localNode.getLocalStatus = async () => ({
      process: 'manager',
      nodeId: 'n1',
      clusterId: 'ours',
      role: 'manager',
      version: '1',
    });
    return (...words: string[]) => runCommandLine(words, { environment });
  };

  it('goes on to the next machine', async () => {
    const run = save('ours', 'down', 'm1');
    expect(await run('node', 'ls', '--format', '{{.Hostname}}')).toMatchObject({ code: 0, out: 'node-1\n' });
  });

  it('is claimed by one of two commands that create a cluster', () => {
    const store = new ContextStore({ SKEP_CONFIG: directory });
    const claim = (host) => store.create('skep', { transport: 'ssh', clusterId: '', managerAddresses: [host] });
    expect([claim('ssh://a'), claim('ssh://b')]).toEqual([true, false]);
    expect(store.read('skep').managerAddresses).toEqual(['ssh://a']);
  });

  it('does not use another cluster that has taken the address', async () => {
    const { code, err } = await save('former', 'm1')('node', 'ls');
    expect({ code, err }).toEqual({ code: 4, err: expect.stringContaining('is not a manager of cluster former') });
  });

  it('keeps "node add" from creating a second cluster while it is out of reach', async () => {
    const run = save('ours', 'down');
    expect(await run('node', 'add', 'root@new')).toMatchObject({ code: 4, err: expect.stringContaining('No route') });
    expect(await readFile(path.join(directory, 'asked'), 'utf8')).not.toContain('root@new');
  });
});
