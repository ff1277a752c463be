import { domainToASCII } from 'node:url';
import {
  AcmeError,
  type DnsProvider,
  type HttpClient,
  type HttpRequest,
  type HttpResponse,
  type TxtRecord,
} from '@skep/ports';
import { type Json, jsonOf, listOf, objectOf, toPrintable } from '../replies.ts';
import { enclosingNamesOf } from './enclosing-names.ts';
import { askProvider } from './provider-request.ts';

const API_URL = 'https://api.cloudflare.com/client/v4';
const RESPONSE_BYTES_MAX = 1024 * 1024;
const TTL_SECONDS = 60;
/** More values than one DNS response can hold, so one page is enough. */
const PAGE_SIZE = 1_000;
const ALREADY_EXISTS_CODES: readonly unknown[] = [81057, 81058];
const TOKEN_REMEDY = '--dns-secret needs an API token with the permissions Zone:Read and DNS:Edit for the zone.';

export class CloudflareProvider implements DnsProvider {
  private readonly http: HttpClient;
  private readonly token: string;

  constructor(http: HttpClient, token: string) {
    this.http = http;
    this.token = token;
  }

  async add({ zone, name, value }: TxtRecord, signal: AbortSignal): Promise<void> {
    const body = JSON.stringify({ type: 'TXT', name, content: `"${value}"`, ttl: TTL_SECONDS });
    const reply = await this.send(await this.findRecordsPath(zone, signal), { method: 'POST', body, signal });
    if (!errorsOf(reply).some(({ code }) => ALREADY_EXISTS_CODES.includes(code))) this.resultsOf(reply, `add ${name}`);
  }

  async remove({ zone, name, value }: TxtRecord, signal: AbortSignal): Promise<void> {
    const path = await this.findRecordsPath(zone, signal);
    const list = await this.send(`${path}?type=TXT&name=${name}&per_page=${PAGE_SIZE}`, { method: 'GET', signal });
    for (const { id, content } of this.resultsOf(list, `list ${name}`)) {
      if (content !== value && content !== `"${value}"`) continue;
      const reply = await this.send(`${path}/${mustBeId(id)}`, { method: 'DELETE', signal });
      if (reply.status !== 404) this.resultsOf(reply, `remove ${name}`);
    }
  }

  /** Asks by name, because a token for one zone may not list all. It can get 403 for a name that is not its zone. */
  private async findRecordsPath(zone: string, signal: AbortSignal): Promise<string> {
    const action = `find the zone ${zone}`;
    let denial: AcmeError | undefined;
    for (const candidate of enclosingNamesOf(zone)) {
      const reply = await this.send(`/zones?name=${candidate}`, { method: 'GET', signal });
      if (reply.status === 403) {
        denial = this.toError(reply, action);
        continue;
      }
      const found = this.resultsOf(reply, action).find(({ name }) => isSameName(name, candidate));
      if (found !== undefined) return `/zones/${mustBeId(found['id'])}/dns_records`;
    }
    throw denial ?? new AcmeError(`Cloudflare has no zone ${zone} for this token. ${TOKEN_REMEDY}`);
  }

  private send(path: string, request: Pick<HttpRequest, 'method' | 'body' | 'signal'>): Promise<HttpResponse> {
    const headers = { authorization: `Bearer ${this.token}` };
    return askProvider(this.http, { url: API_URL + path, headers, responseBytesMax: RESPONSE_BYTES_MAX, ...request });
  }

  /** Throws unless the reply reports a success. */
  private resultsOf(reply: HttpResponse, action: string): readonly Json[] {
    const { success, result } = jsonOf(reply);
    if (reply.status >= 300 || success === false || result === undefined) throw this.toError(reply, action);
    return listOf(result).map(objectOf);
  }

  private toError(reply: HttpResponse, action: string): AcmeError {
    const message = errorsOf(reply)[0]?.['message'];
    const reason = typeof message === 'string' ? `: ${toPrintable(message.replaceAll(this.token, '(token)'))}` : '';
    const remedy = [400, 401, 403].includes(reply.status) ? ` ${TOKEN_REMEDY}` : '';
    return new AcmeError(`Cloudflare did not ${action} (status ${reply.status})${reason}.${remedy}`);
  }
}

function errorsOf(reply: HttpResponse): readonly Json[] {
  return listOf(jsonOf(reply)['errors']).map(objectOf);
}

/** The API may give an international name in Unicode. */
function isSameName(given: unknown, name: string): boolean {
  return typeof given === 'string' && domainToASCII(given) === name;
}

function mustBeId(id: unknown): string {
  if (typeof id === 'string' && /^[\w-]+$/.test(id)) return id;
  throw new AcmeError('Cloudflare sent a zone or a record without a valid ID.');
}
