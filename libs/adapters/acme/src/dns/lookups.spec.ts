import { expect, it } from 'vitest';
import { createDnsLookups } from './lookups.ts';

const NAME = '_acme-challenge.int.app.test';
const lookupsOf = (answers) =>
  createDnsLookups(async (name, type, servers = []) => answers[[type, name, ...servers].join(' ')] ?? []);

it.each([
  ['no CNAME', {}, NAME],
  ['a chain', { [`CNAME ${NAME}`]: ['A.test'], 'CNAME a.test': ['b.test'] }, 'b.test'],
  ['a loop', { [`CNAME ${NAME}`]: ['a.test'], 'CNAME a.test': ['a.test'] }, NAME],
  ['a wildcard CNAME', { [`CNAME ${NAME}`]: ['a.test'], 'CNAME _skep-absent.int.app.test': ['a.test'] }, NAME],
])("finds the record's name with %s", async (_, answers, name) => {
  expect(await lookupsOf(answers).followAliases(NAME)).toBe(name);
});

it.each([
  ['every server has it', {}, true],
  ['a secondary lags', { [`TXT ${NAME} 2001:db8::2`]: ['other'] }, false],
  ['a server has no address', { 'AAAA ns2.test': [], [`TXT ${NAME}`]: ['ours'] }, false],
  ['no server is found', { 'NS app.test': [] }, false],
])('knows whether a record has propagated if %s', async (_, answers, wanted) => {
  const lookups = lookupsOf({
    'NS app.test': ['ns1.test', 'ns2.test'],
    'A ns1.test': ['192.0.2.1'],
    'AAAA ns2.test': ['2001:db8::2'],
    [`TXT ${NAME} 192.0.2.1`]: ['ours'],
    [`TXT ${NAME} 2001:db8::2`]: ['other', 'ours'],
    ...answers,
  });
  expect(await lookups.isPropagated({ zone: 'int.app.test', name: NAME, value: 'ours' })).toBe(wanted);
});
