import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { expect, it, vi } from 'vitest';
import { IprouteHost } from './iproute-host.ts';

vi.mock('node:fs');
vi.mock('node:fs/promises');

const tableOf = (locals) => ['sl local_address', ...locals.map((one) => `0: ${one} 00000000:0000 0A`)].join('\n');
const RESOLVER = '0B00007F:9C40';
const [ANY_IPV4, ANY_IPV6, LOOPBACK_IPV6] = [
  '00000000:0050',
  `${'0'.repeat(32)}:0050`,
  `${'0'.repeat(24)}01000000:0050`,
];

it.each([
  ['nothing but the resolver', [RESOLVER], [], false, ['tcp']],
  ['a server on IPv4', [RESOLVER, ANY_IPV4], [], true, ['tcp']],
  ['a server on both families', [RESOLVER], [ANY_IPV6], true, ['tcp6']],
  ['a server on IPv4, and one on loopback', [ANY_IPV4], [LOOPBACK_IPV6], true, ['tcp6', 'tcp']],
  ['a server on loopback', [RESOLVER], [LOOPBACK_IPV6], false, ['tcp6', 'tcp']],
  ['no process any more', undefined, [], undefined, ['tcp']],
])('reads only the tables that tell whether a container with %s listens', async (_, tcp, tcp6, wanted, files) => {
  const read = [];
  vi.mocked(readFileSync).mockImplementation((path) => (path.endsWith('6') ? `TCP6: inuse ${tcp6.length}\n` : ''));
  vi.mocked(readFile).mockImplementation(async (path) => {
    read.push(path.replace('/proc/7/net/', ''));
    if (tcp === undefined) throw new Error('ENOENT');
    return tableOf(path.endsWith('6') ? tcp6 : tcp);
  });
  expect([await new IprouteHost({}).isListening(7), read]).toEqual([wanted, files]);
});
