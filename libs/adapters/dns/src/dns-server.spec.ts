import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns/promises';
import { connect, createServer } from 'node:net';
import type { Logger } from '@skep/ports';
import dnsPacket from 'dns-packet';
import { afterEach, describe, expect, it } from 'vitest';
import { type DnsAnswer, DnsServer } from './dns-server.ts';

const logger: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  child: () => logger,
};

const closers: (() => Promise<void>)[] = [];

afterEach(async () => {
  await Promise.all(closers.splice(0).map((close) => close()));
});

/** A port that was free a moment ago, by UDP and by TCP. */
async function freePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  await new Promise((resolve) => server.close(resolve));
  return typeof address === 'object' && address !== null ? address.port : 0;
}

async function serve(resolve: (name: string, client: string) => DnsAnswer | Promise<DnsAnswer>): Promise<{
  readonly port: number;
  readonly resolver: Resolver;
}> {
  const port = await freePort();
  const server = new DnsServer({
    resolve: async (question, client) => resolve(question.name, client),
    logger,
    ttlSeconds: 1,
    port,
  });
  await server.listenOn(['127.0.0.1']);
  closers.push(() => server.close());
  const resolver = new Resolver({ timeout: 60_000, tries: 1 });
  resolver.setServers([`127.0.0.1:${port}`]);
  return { port, resolver };
}

async function askByUdp(port: number, query: Uint8Array): Promise<dnsPacket.DecodedPacket> {
  const socket = createSocket('udp4');
  try {
    const answer = new Promise<Buffer>((resolve) => socket.once('message', resolve));
    socket.send(query, port, '127.0.0.1');
    return dnsPacket.decode(await answer);
  } finally {
    socket.close();
  }
}

describe('DnsServer', () => {
  it('answers what its owner knows, and tells the owner who asks', async () => {
    const clients: string[] = [];
    const { resolver } = await serve((name, client) => {
      clients.push(client);
      return name === 'web' ? { kind: 'known', addresses: ['10.0.9.2'] } : { kind: 'no-such-name' };
    });
    expect(await resolver.resolve4('web')).toEqual(['10.0.9.2']);
    await expect(resolver.resolve4('nobody')).rejects.toMatchObject({ code: 'ENOTFOUND' });
    expect(clients[0]).toBe('127.0.0.1');
  });

  it('answers a question of another type for a known name with nothing, not with an error', async () => {
    const { resolver } = await serve(() => ({ kind: 'known', addresses: ['10.0.9.2'] }));
    await expect(resolver.resolve6('web')).rejects.toMatchObject({ code: 'ENODATA' });
  });

  it('answers each kind of question with what is known of that kind', async () => {
    const { port, resolver } = await serve((name) => {
      const locations = [{ target: 'web.1.front', port: 8080, addresses: ['10.0.9.2', 'fd00::2'] }];
      if (name === '2.9.0.10.in-addr.arpa') return { kind: 'known', addresses: [], names: ['web.1.front'] };
      return { kind: 'known', addresses: ['10.0.9.2', 'fd00::2'], locations };
    });
    expect(await resolver.resolve4('web')).toEqual(['10.0.9.2']);
    expect(await resolver.resolve6('web')).toEqual(['fd00::2']);
    expect(await resolver.resolveSrv('_http._tcp.web')).toEqual([
      expect.objectContaining({ name: 'web.1.front', port: 8080 }),
    ]);
    expect(await resolver.reverse('10.0.9.2')).toEqual(['web.1.front']);
    const asked = dnsPacket.encode({ type: 'query', id: 1, questions: [{ type: 'SRV', name: '_http._tcp.web' }] });
    const answer = await askByUdp(port, asked);
    const behind = (answer.additionals ?? []).map((one) => [one.name, one.type, 'data' in one ? one.data : '']);
    expect(behind).toEqual([
      ['web.1.front', 'A', '10.0.9.2'],
      ['web.1.front', 'AAAA', 'fd00::2'],
    ]);
  });

  it('searches the domains of a word elsewhere, and says where it was found', async () => {
    const upstream = await serve((name) =>
      name === 'printer.b.example' ? { kind: 'known', addresses: ['192.0.2.9'] } : { kind: 'no-such-name' },
    );
    const servers = [`127.0.0.1#${upstream.port}`];
    const { port, resolver } = await serve((name) => {
      return { kind: 'search', names: ['a', 'b'].map((domain) => `${name}.${domain}.example`), servers };
    });
    expect(await resolver.resolve4('printer')).toEqual(['192.0.2.9']);
    await expect(resolver.resolve4('nobody')).rejects.toMatchObject({ code: 'ENOTFOUND' });
    // There, though without an IPv6 address: musl takes "no such name" for any of the two as the answer to both.
    expect(await resolver.resolve6('printer')).toEqual([]);
    const asked = dnsPacket.encode({ type: 'query', id: 1, questions: [{ type: 'A', name: 'Printer' }] });
    expect((await askByUdp(port, asked)).answers).toMatchObject([
      { type: 'CNAME', name: 'Printer', data: 'printer.b.example' },
      { type: 'A', name: 'printer.b.example', data: '192.0.2.9' },
    ]);
  });

  it('says that a search failed when a server could not tell of a name, unless another one is found', async () => {
    const upstream = await serve((name) => {
      if (name === 'printer.b.example') return { kind: 'known', addresses: ['192.0.2.9'] };
      return { kind: name.endsWith('.a.example') ? 'failure' : 'no-such-name' };
    });
    const dead = await freePort();
    const { resolver } = await serve((name) => {
      const servers = [`127.0.0.1#${name === 'unheard' ? dead : upstream.port}`];
      return { kind: 'search', names: ['a', 'b'].map((domain) => `${name}.${domain}.example`), servers };
    });
    expect(await resolver.resolve4('printer')).toEqual(['192.0.2.9']);
    await expect(resolver.resolve4('nobody')).rejects.toMatchObject({ code: 'ESERVFAIL' });
    await expect(resolver.resolve4('unheard')).rejects.toMatchObject({ code: 'ESERVFAIL' });
  });

  it('searches for a name with dots that is none by itself, unless its last word is a domain', async () => {
    const known = ['printer.floor2.corp.example', 'printer.app.corp.example', 'app'];
    const upstream = await serve((name) =>
      known.includes(name) ? { kind: 'known', addresses: ['192.0.2.9'] } : { kind: 'no-such-name' },
    );
    const servers = [`127.0.0.1#${upstream.port}`];
    const { resolver } = await serve((name) => ({ kind: 'forward', servers, relatives: [`${name}.corp.example`] }));
    expect(await resolver.resolve4('printer.floor2')).toEqual(['192.0.2.9']);
    expect(await resolver.resolve6('printer.floor2')).toEqual([]);
    await expect(resolver.resolve4('nobody.floor2')).rejects.toMatchObject({ code: 'ENOTFOUND' });
    await expect(resolver.resolve4('printer.app')).rejects.toMatchObject({ code: 'ENOTFOUND' });
  });

  it('has who searches for a long answer come by TCP', async () => {
    const addresses = Array.from({ length: 200 }, (_, index) => `192.0.2.${index}`);
    const upstream = await serve(() => ({ kind: 'known', addresses }));
    const servers = [`127.0.0.1#${upstream.port}`];
    const { resolver } = await serve((name) => ({ kind: 'search', names: [`${name}.example`], servers }));
    expect(await resolver.resolve4('printers')).toHaveLength(200);
  });

  it('keeps to itself what it finds out after the address that was asked is given up', async () => {
    const asked = Promise.withResolvers<void>();
    const found = Promise.withResolvers<DnsAnswer>();
    const port = await freePort();
    const server = new DnsServer({
      resolve: () => {
        asked.resolve();
        return found.promise;
      },
      logger,
      ttlSeconds: 1,
      port,
    });
    closers.push(() => server.close());
    await server.listenOn(['127.0.0.1']);
    const client = createSocket('udp4');
    client.send(dnsPacket.encode({ type: 'query', id: 1, questions: [{ type: 'A', name: 'web' }] }), port, '127.0.0.1');
    await asked.promise;
    await server.listenOn([]);
    const unhandled: unknown[] = [];
    const note = (reason: unknown): number => unhandled.push(reason);
    process.on('unhandledRejection', note);
    found.resolve({ kind: 'known', addresses: ['10.0.9.2'] });
    await new Promise((resolve) => setImmediate(resolve));
    process.off('unhandledRejection', note);
    client.close();
    expect(unhandled).toEqual([]);
  });

  it('gives several addresses in turn first', async () => {
    const { resolver } = await serve(() => ({ kind: 'known', addresses: ['10.0.9.2', '10.0.9.3', '10.0.9.4'] }));
    const firsts = new Set<string | undefined>();
    for (let turn = 0; turn < 3; turn += 1) firsts.add((await resolver.resolve4('robin'))[0]);
    expect([...firsts].sort()).toEqual(['10.0.9.2', '10.0.9.3', '10.0.9.4']);
  });

  it('gives an answer too long for UDP by TCP', async () => {
    const addresses = Array.from({ length: 200 }, (_, index) => `10.0.9.${index}`);
    const { resolver } = await serve(() => ({ kind: 'known', addresses }));
    expect(await resolver.resolve4('tasks.web')).toHaveLength(200);
  });

  it('passes on what its owner does not know, past a server that is down', async () => {
    const upstream = await serve((name) => ({ kind: 'known', addresses: name === 'a.example' ? ['192.0.2.1'] : [] }));
    const dead = await freePort();
    const { resolver } = await serve(() => ({
      kind: 'forward',
      servers: [`127.0.0.1#${dead}`, `127.0.0.1#${upstream.port}`],
    }));
    expect(await resolver.resolve4('a.example')).toEqual(['192.0.2.1']);
  });

  it('passes on questions asked by TCP too', async () => {
    const addresses = Array.from({ length: 200 }, (_, index) => `192.0.2.${index}`);
    const upstream = await serve(() => ({ kind: 'known', addresses }));
    const { resolver } = await serve(() => ({ kind: 'forward', servers: [`127.0.0.1#${upstream.port}`] }));
    expect(await resolver.resolve4('a.example')).toHaveLength(200);
  });

  it('says that it failed when nobody answers, and when its owner throws', async () => {
    const { resolver } = await serve((name) => {
      if (name === 'odd') throw new Error('no idea');
      return { kind: 'forward', servers: [] };
    });
    await expect(resolver.resolve4('a.example')).rejects.toMatchObject({ code: 'ESERVFAIL' });
    await expect(resolver.resolve4('odd')).rejects.toMatchObject({ code: 'ESERVFAIL' });
  });

  it('answers others while one question waits', async () => {
    const gate = Promise.withResolvers<DnsAnswer>();
    const { resolver } = await serve((name) =>
      name === 'slow' ? gate.promise : { kind: 'known', addresses: ['10.0.9.2'] },
    );
    const slow = resolver.resolve4('slow');
    expect(await resolver.resolve4('web')).toEqual(['10.0.9.2']);
    gate.resolve({ kind: 'known', addresses: ['10.0.9.3'] });
    expect(await slow).toEqual(['10.0.9.3']);
  });

  it('survives noise by UDP and TCP', async () => {
    const { port, resolver } = await serve(() => ({ kind: 'known', addresses: ['10.0.9.2'] }));
    const noise = createSocket('udp4');
    await new Promise<void>((resolve) => noise.send(Buffer.from('noise'), port, '127.0.0.1', () => resolve()));
    noise.close();
    await new Promise<void>((resolve) => {
      const connection = connect(port, '127.0.0.1', () => connection.write(Buffer.from([0, 3, 1, 2, 3])));
      connection.once('close', () => resolve());
      connection.resume();
    });
    expect(await resolver.resolve4('web')).toEqual(['10.0.9.2']);
  });

  it('answers two questions in one segment of a connection', async () => {
    const { port } = await serve((name) => ({ kind: 'known', addresses: name === 'a' ? ['10.0.9.2'] : ['10.0.9.3'] }));
    const questions = ['a', 'b'].map((name, id) =>
      dnsPacket.streamEncode({ type: 'query', id, questions: [{ type: 'A', name }] }),
    );
    const answers = await new Promise<string[]>((resolve) => {
      let received = Buffer.alloc(0);
      const connection = connect(port, '127.0.0.1', () => connection.write(Buffer.concat(questions)));
      connection.on('data', (chunk: Buffer) => {
        received = Buffer.concat([received, chunk]);
        const first = received.length < 2 ? 0 : received.readUInt16BE(0) + 2;
        if (first === 0 || received.length < first + 2 || received.length < first + 2 + received.readUInt16BE(first))
          return;
        connection.destroy();
        const packets = [received, received.subarray(first)].map((bytes) => dnsPacket.streamDecode(bytes));
        resolve(packets.map((packet) => String((packet.answers?.[0] as { data?: unknown } | undefined)?.data)));
      });
    });
    expect(answers).toEqual(['10.0.9.2', '10.0.9.3']);
  });

  it('reports an address it cannot have and listens on the others', { tags: 'linux' }, async () => {
    const port = await freePort();
    const server = new DnsServer({ resolve: async () => ({ kind: 'no-such-name' }), logger, ttlSeconds: 1, port });
    closers.push(() => server.close());
    await server.listenOn(['192.0.2.77', '127.0.0.1']);
    expect(server.addresses).toEqual(['127.0.0.1']);
    expect([...server.failures]).toEqual([['192.0.2.77', expect.stringContaining('EADDRNOTAVAIL')]]);
    await server.listenOn(['127.0.0.2']);
    expect(server.addresses).toEqual(['127.0.0.2']);
    expect(server.failures.size).toBe(0);
  });
});

describe('DnsServer with unreachable servers and stubborn clients', () => {
  it('asks the next server when the kernel refuses to connect to the first', async () => {
    const upstream = await serve(() => ({ kind: 'known', addresses: ['10.0.9.2'] }));
    // connect(2) to loopback's broadcast address fails at once, as it does without a route.
    const servers = ['127.255.255.255', `127.0.0.1#${upstream.port}`];
    const { resolver } = await serve(() => ({ kind: 'forward', servers }));
    expect(await resolver.resolve4('shop.example.org')).toEqual(['10.0.9.2']);
  });

  it('gives up an address although a client keeps a connection to it busy', async () => {
    const port = await freePort();
    const server = new DnsServer({ resolve: async () => ({ kind: 'no-such-name' }), logger, ttlSeconds: 1, port });
    closers.push(() => server.close());
    await server.listenOn(['127.0.0.1']);
    const query = dnsPacket.streamEncode({ type: 'query', id: 1, questions: [{ type: 'A', name: 'web' }] });
    const connection = connect(port, '127.0.0.1', () => connection.write(query));
    connection.on('error', () => undefined).on('data', () => connection.write(query));
    const closed = new Promise((resolve) => connection.once('close', resolve));
    await new Promise((resolve) => connection.once('data', resolve));
    await server.listenOn([]);
    await closed;
    expect(server.addresses).toEqual([]);
  });
});
