import { AcmeError, type DnsProvider, type HttpClient, type TxtRecord } from '@skep/ports';
import { askProvider } from './provider-request.ts';

/** For a server of lego's "httpreq" protocol. Response bodies are not read, because they may quote credentials. */
export function createHttpreqProvider(http: HttpClient, url: string, credentials: string): DnsProvider {
  const post = async (path: string, { name, value }: TxtRecord, signal: AbortSignal): Promise<void> => {
    const { status } = await askProvider(http, {
      url: url.replace(/\/$/, '') + path,
      method: 'POST',
      headers: { authorization: `Basic ${Buffer.from(credentials).toString('base64')}` },
      body: JSON.stringify({ fqdn: `${name}.`, value }),
      direct: 'private',
      signal,
    });
    if (status >= 200 && status < 300) return;
    const suspect = [401, 403].includes(status) ? 'the user and password in --dns-secret' : 'its URL and its log';
    throw new AcmeError(`The DNS provider answered ${path} for ${name} with status ${status}. Check ${suspect}.`);
  };
  return {
    add: (record, signal) => post('/present', record, signal),
    remove: (record, signal) => post('/cleanup', record, signal),
  };
}
