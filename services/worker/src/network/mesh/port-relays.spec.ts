// @module-tag linux
import { createServer, connect, type Socket } from 'node:net';
import { once } from 'node:events';
import type { Logger } from '@skep/ports';
import { afterEach, describe, expect, it } from 'vitest';
import type { RelayedPort } from './mesh-port.ts';
import { PortRelays } from './port-relays.ts';

const logger: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  child: () => logger,
};

const ending: (() => void)[] = [];

afterEach(() => {
  for (const end of ending.splice(0)) end();
});

/** Starts a replica on its own loopback address, which echoes what it received once the client half-closes. */
async function startReplica(address: string): Promise<number> {
  const sockets = new Set<Socket>();
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    sockets.add(socket);
    const heard: Buffer[] = [];
    socket.on('data', (chunk) => heard.push(chunk));
    socket.on('end', () => socket.end(`${address}|${Buffer.concat(heard).toString('latin1')}`));
    socket.on('error', () => undefined);
  });
  server.listen(0, address);
  await once(server, 'listening');
  ending.push(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  const bound = server.address();
  return typeof bound === 'object' && bound !== null ? bound.port : 0;
}

async function startRelay(plan: Partial<RelayedPort>): Promise<{ relays: PortRelays; port: number }> {
  const relays = new PortRelays({ logger, address: '127.0.0.1', nodeAddress: '10.1.0.3' });
  ending.push(() => relays.close());
  await relays.reconcile([relayed(plan)]);
  return { relays, port: relays.sockets.get(8080)?.port ?? 0 };
}

function relayed(plan: Partial<RelayedPort>): RelayedPort {
  return { publishedPort: 8080, targetPort: 0, version: 'v1', backends: [], staysWithClient: false, ...plan };
}

function backend(address: string, weight = 1) {
  return { taskId: address, weight, address };
}

async function ask(port: number, text: string): Promise<{ answer: string; localPort: number }> {
  const socket = connect({ host: '127.0.0.1', port, allowHalfOpen: true });
  await once(socket, 'connect');
  const { localPort = 0 } = socket;
  socket.end(text);
  let answer = '';
  for await (const chunk of socket) answer += String(chunk);
  return { answer, localPort };
}

describe('a relayed port', () => {
  it("sends the PROXY header and then the client's data, and returns the reply", async () => {
    const targetPort = await startReplica('127.0.0.2');
    const { port } = await startRelay({ targetPort, backends: [backend('127.0.0.2')] });
    const text = 'x'.repeat(300_000);
    const { answer, localPort } = await ask(port, text);
    expect(answer).toBe(`127.0.0.2|PROXY TCP4 127.0.0.1 10.1.0.3 ${localPort} 8080\r\n${text}`);
  });

  it('sends no header if none is configured', async () => {
    const targetPort = await startReplica('127.0.0.2');
    const { version: _, ...plan } = relayed({ targetPort, backends: [backend('127.0.0.2')] });
    const relays = new PortRelays({ logger, address: '127.0.0.1', nodeAddress: '' });
    ending.push(() => relays.close());
    await relays.reconcile([plan]);
    expect((await ask(relays.sockets.get(8080)?.port ?? 0, 'hello')).answer).toBe('127.0.0.2|hello');
  });

  it('fails over to another replica when one does not answer', async () => {
    const targetPort = await startReplica('127.0.0.2');
    const backends = [backend('127.0.0.2', 1), backend('127.0.0.3', 10_000)];
    const { port } = await startRelay({ targetPort, backends });
    expect((await ask(port, 'hello')).answer).toMatch(/^127\.0\.0\.2\|PROXY TCP4 .*hello$/s);
  });

  it('resets the client when no replica answers', async () => {
    const { port } = await startRelay({ targetPort: 1, backends: [backend('127.0.0.2')] });
    await expect(ask(port, 'hello')).rejects.toThrow(/ECONNRESET/);
  });

  it('that is removed refuses new connections, and lets open ones finish', async () => {
    const targetPort = await startReplica('127.0.0.2');
    const { relays, port } = await startRelay({ targetPort, backends: [backend('127.0.0.2')] });
    const open = connect({ host: '127.0.0.1', port, allowHalfOpen: true });
    await once(open, 'connect');
    open.write('before ');
    // Connections are accepted in order, so once a second one is served, the relay has accepted the first.
    await ask(port, 'another');
    await relays.reconcile([]);
    await expect(ask(port, 'hello')).rejects.toThrow(/ECONNREFUSED/);
    open.end('after');
    let answer = '';
    for await (const chunk of open) answer += String(chunk);
    expect(answer).toMatch(/before after$/);
  });
});
