import { eventually, nodeBinary } from '@skep/testing';
import { containerOf, type Placement } from './data-plane-lab.ts';

/** The pair of addresses that something has: by IPv4 and by IPv6. */
export type Pair = readonly [ipv4: string, ipv6: string];

export function pairOf(host: { readonly address: string; readonly ipv6Address: string }): Pair {
  return [host.address, host.ipv6Address];
}

export function overlayPair({ task }: Placement): Pair {
  return [task.networks[0]?.address ?? '', task.networks[0]?.ipv6Address ?? ''];
}

/** Where a container is on its node's gateway. */
export async function gatewayPair(placement: Placement): Promise<Pair> {
  const { NetworkSettings } = await placement.node.host.engine.json<{
    NetworkSettings: { Networks: Record<string, { IPAddress: string; GlobalIPv6Address: string }> };
  }>('GET', `/containers/${containerOf(placement)}/json`);
  const { IPAddress = '', GlobalIPv6Address = '' } = NetworkSettings.Networks['skep_gw6'] ?? {};
  return [IPAddress, GlobalIPv6Address];
}

export async function pidOf(placement: Placement): Promise<number> {
  return (await placement.node.host.engine.inspect(containerOf(placement))).State.Pid;
}

/** A server beside a replica's program, in its network: it tells whoever calls which address it is called from. */
export async function startServer(placement: Placement): Promise<void> {
  const enter = ['nsenter', '-t', String(await pidOf(placement)), '-n'];
  await placement.node.host.spawn([...enter, nodeBinary(), '-e', SERVER], {
    what: `server-${placement.task.serviceName}`,
  });
  await eventually(
    async () => (await placement.node.host.exec([...enter, 'ss', '-Hltn', 'sport = :7000'])).stdout !== '',
    { timeoutMs: 10_000, what: 'the server listening' },
  );
}

export function renderMatrix(rows: readonly (readonly string[])[]): string {
  const columns = ['near', 'far'].flatMap((place) =>
    ['v4', 'v6'].flatMap((family) => ['TCP', 'UDP'].map((protocol) => `${place} ${protocol} ${family}`)),
  );
  const lines = [['client', ...columns], ['---', ...columns.map(() => '---')], ...rows];
  return lines.map((line) => `| ${line.join(' | ')} |`).join('\n');
}

/** Tells whoever calls port 7000 which address it is called from, and on port 7001 what it hears first. */
export const SERVER = `
  const plain = (address) => address.replace(/^::ffff:/, '');
  require('net').createServer((s) => { s.on('error', () => {}); s.end(plain(s.remoteAddress)); }).listen(7000, '::');
  require('net').createServer((s) => { s.on('error', () => {}); s.once('data', (data) => s.end(data)); })
    .listen(7001, '::');
  const u = require('dgram').createSocket({ type: 'udp6' });
  u.on('message', (_, c) => u.send(plain(c.address), c.port, c.address));
  u.bind(7000, '::');
`;

/** Makes all calls that it is given at once, and prints what came of them. */
export const CALLER = `
  const [calls, timeoutMs] = process.argv.slice(1).map((text) => JSON.parse(text));
  const tcp = ({ address, port }) => new Promise((resolve) => {
    const s = require('net').connect({ host: address, port });
    let heard = '';
    s.on('data', (data) => { heard += data; });
    s.on('end', () => resolve(heard));
    s.on('error', (error) => resolve(error.code));
  });
  const udp = ({ address, port }) => new Promise((resolve) => {
    const s = require('dgram').createSocket(address.includes(':') ? 'udp6' : 'udp4');
    const send = () => s.send('hello', () => {});
    const timer = setInterval(send, 1000);
    s.on('message', (data) => { clearInterval(timer); s.close(); resolve(String(data)); });
    s.on('error', (error) => { clearInterval(timer); resolve(error.code); });
    s.connect(port, address, send);
  });
  const late = () => new Promise((resolve) => setTimeout(() => resolve('nothing'), timeoutMs));
  Promise.all(calls.map((call) => Promise.race([call.protocol === 'tcp' ? tcp(call) : udp(call), late()]))).then(
    (answers) => { process.stdout.write(JSON.stringify(answers), () => process.exit()); },
  );
`;
