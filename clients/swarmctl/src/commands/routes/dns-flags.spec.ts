import { expect, it } from 'vitest';
import { FlagReader } from '../../spec/flag-reader.ts';
import { readDnsFlags } from './dns-flags.ts';

const STORED = { zones: ['a.test'], provider: 'cloudflare', secret: { source: 'id', name: '' } };
const read = (given, stored) => readDnsFlags(new FlagReader(given, 'create'), stored);

it.each([
  [{}, undefined],
  [{ dnsZone: [''] }, { zones: [], provider: '' }],
  [{ dnsZone: ['B.test.'] }, { ...STORED, zones: ['b.test'] }],
  [{ dnsSecret: 'next' }, { ...STORED, secret: { source: 'next', name: '' } }],
])('applies %o to the stored settings', (given, wanted) => {
  expect(read(given, STORED)).toEqual(wanted);
});

it.each([
  [{ dnsZone: ['a.test'] }, undefined, '--dns-provider and --dns-secret'],
  [{ dnsProvider: 'https://dns.test' }, STORED, '--dns-secret'],
  [{ dnsZone: [''], dnsSecret: 'next' }, STORED, '--dns-zone'],
])('refuses %o as incomplete', (given, stored, missing) => {
  expect(() => read(given, stored)).toThrow(`needs ${missing}.`);
});
