import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { eventually, type LabHost, mustRunCommand } from '@skep/testing';
import { onTestFinished } from 'vitest';
import { REDIS_CLI, REDIS_SERVER } from '../redis-image.ts';

export interface RedisProcess {
  readonly port: number;
  readonly process: ChildProcess;
}

/** A directory that is removed after the test. */
export function testDirectory(): string {
  const directory = mkdtempSync(`${tmpdir()}/skep-redis-`);
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

export async function freePort(): Promise<number> {
  const server = createServer();
  const port = await listen(server);
  await once(server.close(), 'close');
  return port;
}

/** Runs a server on loopback until the end of the test. PORT in the configuration stands for its port. */
export async function startRedis(
  configuration: readonly string[],
  options: { readonly port?: number; readonly isSentinel?: boolean } = {},
): Promise<RedisProcess> {
  const port = options.port ?? (await freePort());
  const cwd = testDirectory();
  const lines = ['bind 127.0.0.1', 'port PORT', ...configuration];
  writeFileSync(`${cwd}/redis.conf`, lines.join('\n').replaceAll('PORT', String(port)));
  const process = spawn(REDIS_SERVER, ['redis.conf', ...(options.isSentinel === true ? ['--sentinel'] : [])], { cwd });
  const exited = once(process, 'exit');
  onTestFinished(async () => {
    process.kill('SIGKILL');
    await exited;
  });
  let log = '';
  for (const output of [process.stdout, process.stderr]) output.on('data', (text) => (log += String(text)));
  await eventually(
    () => {
      if (!/Ready to accept connections|Sentinel ID is/.test(log)) throw new Error(log);
    },
    { timeoutMs: 30_000, what: 'Redis starts' },
  );
  return { port, process };
}

export async function redisCli(port: number, ...args: readonly string[]): Promise<string> {
  return (await mustRunCommand([REDIS_CLI, '-p', String(port), ...args])).trim();
}

/** Makes a port of a lab host reachable on this machine's loopback interface. */
export async function relayTo(host: LabHost, port: number): Promise<{ port: number; close: () => void }> {
  const [program = '', ...args] = [...host.enterCommand, 'busybox', 'nc', '127.0.0.1', String(port)];
  const server = createServer((socket) => {
    const relay = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    socket.pipe(relay.stdin).on('error', () => socket.destroy());
    relay.stdout.pipe(socket).on('error', () => socket.destroy());
    socket.on('close', () => relay.kill());
  });
  return { port: await listen(server), close: () => server.close() };
}
