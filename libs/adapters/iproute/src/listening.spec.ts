// @module-tag linux
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, it, onTestFinished } from 'vitest';
import { IprouteHost } from './iproute-host.ts';

const tableOf = (locals) => ['sl local_address', ...locals.map((one) => `0: ${one} 00000000:0000 0A`)].join('\n');
const RESOLVER = '0B00007F:9C40';
const [ANY_IPV4, ANY_IPV6, LOOPBACK_IPV6] = [
  '00000000:0050',
  `${'0'.repeat(32)}:0050`,
  `${'0'.repeat(24)}01000000:0050`,
];

// A table that need not be read is left out. Reading it would look as if the process had ended.
it.each([
  ['nothing but the resolver', { tcp: [RESOLVER] }, false],
  ['a server on IPv4', { tcp: [RESOLVER, ANY_IPV4] }, true],
  ['a server on both families', { tcp6: [ANY_IPV6] }, true],
  ['a server on IPv4, and one on loopback', { tcp: [ANY_IPV4], tcp6: [LOOPBACK_IPV6] }, true],
  ['a server on loopback', { tcp: [RESOLVER], tcp6: [LOOPBACK_IPV6] }, false],
  ['no process any more', {}, undefined],
])('reads only the tables that tell whether a container with %s listens', async (_, tables, wanted) => {
  const root = mkdtempSync(`${tmpdir()}/skep-process-`);
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(`${root}/net`);
  writeFileSync(`${root}/net/sockstat6`, `TCP6: inuse ${tables.tcp6?.length ?? 0}\n`);
  for (const [name, locals] of Object.entries(tables)) writeFileSync(`${root}/net/${name}`, tableOf(locals));
  expect(await new IprouteHost({}).isListening(`..${root}`)).toBe(wanted);
});
