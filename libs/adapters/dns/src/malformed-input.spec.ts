import { checkParser, malformedBytes, malformedText } from '@skep/testing/malformed';
import { expect, it } from 'vitest';
import { addressRecords, encodeFound, encodeQuery, encodeReply, parseQuery } from './message.ts';
import { parseResolvConf, renderResolvConf } from './resolv-conf.ts';

const QUERY = encodeQuery('web.example.com', 'A');
const REPLY = { code: 'ok', records: addressRecords(['10.0.0.1', 'fd00::1']), ttlSeconds: 5 } as const;

it('ignores or answers any query', () =>
  checkParser(malformedBytes(QUERY), (bytes) => {
    const query = parseQuery(bytes);
    if (query !== undefined) expect(encodeReply(query, REPLY, 512).length).toBeLessThanOrEqual(512);
  }));

it("passes on or rejects any of another server's answers", () => {
  const query = parseQuery(QUERY);
  const records = [...REPLY.records, { type: 'SRV', port: 80, target: 'a.b' }, { type: 'PTR', target: 'a.b' }];
  return checkParser(malformedBytes(encodeReply(query, { ...REPLY, records }, 512)), (bytes) => {
    const found = encodeFound(query, 'web.other', bytes, 512);
    if (typeof found !== 'string') expect(found.length).toBeLessThanOrEqual(512);
  });
});

it('reads any resolv.conf, and writes only its three keywords back', () =>
  checkParser(malformedText('nameserver 10.0.0.1 # a\nsearch a b\noptions ndots:1\n'), (text) => {
    expect(renderResolvConf(parseResolvConf(text))).toMatch(/^(((nameserver|search|options) [^\n]*)?\n)+$/);
  }));
