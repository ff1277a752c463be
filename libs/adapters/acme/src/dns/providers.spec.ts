import { HttpError } from '@skep/ports';
import { describe, expect, it } from 'vitest';
import { createDnsProvider } from './providers.ts';

const RECORD = { zone: 'int.app.test', name: '_acme-challenge.int.app.test', value: 'ours' };
const { signal } = new AbortController();

/** Cloudflare's API in memory, with a token that may see only the zone app.test. */
function cloudflare(credentials, contents = []) {
  const records = new Map(contents.map((content, index) => [`r${index}`, content]));
  const reply = (status, body) => ({ status, headers: {}, body: JSON.stringify({ success: status === 200, ...body }) });
  const failure = (status, code, message) => reply(status, { result: null, errors: [{ code, message }] });
  const http = async ({ url, method, headers, body }) => {
    const { pathname, searchParams } = new URL(url);
    const name = searchParams.get('name');
    if (headers.authorization !== 'Bearer right') return failure(403, 9109, `Invalid ${headers.authorization}`);
    if (pathname === '/client/v4/zones') {
      return name === 'app.test' ? reply(200, { result: [{ id: 'z', name }] }) : failure(403, 0, 'Cannot list zones');
    }
    expect(pathname).toContain('/client/v4/zones/z/dns_records');
    if (method === 'DELETE') return reply(records.delete(pathname.split('/').at(-1)) ? 200 : 404, { result: {} });
    const fields = method === 'GET' ? Object.fromEntries(searchParams) : JSON.parse(body);
    expect(fields).toMatchObject({ type: 'TXT', name: RECORD.name });
    if (method === 'GET') return reply(200, { result: [...records].map(([id, content]) => ({ id, content })) });
    if ([...records.values()].includes(fields.content)) return failure(400, 81058, 'It already exists');
    records.set(`r${records.size}`, fields.content);
    return reply(200, { result: {} });
  };
  const provider = createDnsProvider(http, { provider: 'cloudflare', credentials });
  return { provider, contents: () => [...records.values()] };
}

describe('Cloudflare', () => {
  it('adds a value beside others, once', async () => {
    const { provider, contents } = cloudflare('right', ['other']);
    await provider.add(RECORD, signal);
    await provider.add(RECORD, signal);
    expect(contents()).toEqual(['other', '"ours"']);
  });

  it('removes only its value, quoted or not, and can repeat that', async () => {
    const { provider, contents } = cloudflare('right', ['ours', '"other"', '"ours"']);
    await provider.remove(RECORD, signal);
    await provider.remove(RECORD, signal);
    expect(contents()).toEqual(['"other"']);
  });

  it('reports a wrong token without quoting it, and not as a verdict on the order', async () => {
    await expect(cloudflare('hunter2').provider.add(RECORD, signal)).rejects.toMatchObject({
      message: expect.stringContaining('(status 403): Invalid Bearer (token). --dns-secret needs'),
      isRejection: false,
    });
  });
});

describe('an httpreq server', () => {
  const providerOf = (http) => createDnsProvider(http, { provider: 'https://dns.test/acme/', credentials: 'a:b' });

  it('gets the name with a final dot, below its own path', async () => {
    const requests = [];
    const provider = providerOf(async (request) => (requests.push(request), { status: 204 }));
    await provider.add(RECORD, signal);
    await provider.remove(RECORD, signal);
    const sent = { headers: { authorization: 'Basic YTpi' }, body: `{"fqdn":"${RECORD.name}.","value":"ours"}` };
    expect(requests).toMatchObject(
      ['present', 'cleanup'].map((to) => ({ url: `https://dns.test/acme/${to}`, ...sent })),
    );
  });

  it.each([
    ['status 401. Check the user and password', async () => ({ status: 401 })],
    ['status 302. Check its URL', async () => ({ status: 302 })],
    ['cannot reach the DNS provider: connection refused', () => Promise.reject(new HttpError('connection refused'))],
  ])('fails with %s', async (text, http) => {
    await expect(providerOf(http).add(RECORD, signal)).rejects.toThrow(text);
  });
});
