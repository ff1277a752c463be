import { AcmeError } from '@skep/ports';
import { checkParser, malformedJson } from '@skep/testing/malformed';
import { expect, it } from 'vitest';
import { CloudflareProvider } from './dns/cloudflare.ts';
import { parseAuthorization, parseOrder, parseRenewalWindow, toError } from './replies.ts';

const url = 'https://ca.test/1';
const error = { type: 'urn:ietf:params:acme:error:dns', detail: 'No\u001b[2J record' };

it.each([
  [parseOrder, { status: 'valid', authorizations: [url], finalize: url, certificate: url, error }],
  [
    (reply) => parseAuthorization(reply, 'http-01'),
    { status: 'invalid', challenges: [{ type: 'http-01', url, status: 'invalid', error }] },
  ],
  [parseRenewalWindow, { suggestedWindow: { start: '2026-05-01T00:00:00Z', end: '2026-05-02T00:00:00Z' } }],
  [(reply) => toError(reply).message, error],
])("reads an authority's damaged response, and keeps no control character (%#)", (parse, sample) => {
  const check = (body) => expect(JSON.stringify(parse({ status: 400, headers: {}, body }))).not.toContain('\\u001b');
  check(JSON.stringify(sample));
  return checkParser(malformedJson(sample), check, AcmeError);
});

it.each(['add', 'remove'])("reads Cloudflare's damaged responses to %s", (method) => {
  const record = { zone: 'a.test', name: 'a.test', value: 'v' };
  const result = [{ id: 'z', name: 'a.test', content: 'v' }];
  const check = (body) =>
    new CloudflareProvider(async () => ({ status: 200, body }), 'token')[method](record, new AbortController().signal);
  return checkParser(malformedJson({ success: true, result, errors: [{ code: 1, message: 'No' }] }), check, AcmeError);
});
