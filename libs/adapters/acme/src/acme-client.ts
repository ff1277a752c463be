import {
  type AcmeAuthority,
  type AcmeAuthorityOptions,
  type AcmeAuthorization,
  type AcmeChallengeType,
  AcmeError,
  type AcmeOrders,
  type AcmeOrderState,
  type HttpClient,
  type HttpResponse,
  type RenewalWindow,
} from '@skep/ports';
import { AcmeSession } from './acme-session.ts';
import {
  type Json,
  jsonOf,
  listOf,
  mustBeUrl,
  objectOf,
  parseAuthorization,
  parseOrder,
  parseRenewalWindow,
} from './replies.ts';

/** How much of an account's list of orders is searched. */
const ORDER_PAGES_MAX = 50;
const ORDERS_READ_MAX = 50;

export class AcmeClient implements AcmeAuthority {
  private readonly session: AcmeSession;

  constructor(http: HttpClient, options: AcmeAuthorityOptions) {
    this.session = new AcmeSession(http, options);
  }

  async register(email: string, signal: AbortSignal): Promise<string> {
    const { session } = this;
    const contact = email === '' ? [] : [`mailto:${email}`];
    const url = await session.urlOf('newAccount', signal);
    const reply = await session.post(url, { termsOfServiceAgreed: true, contact }, { accountUrl: undefined, signal });
    const accountUrl = mustBeUrl(reply.headers['location'], 'the account');
    // The request for a new account leaves an existing one as it is.
    if (reply.status !== 201) await session.post(accountUrl, { contact }, { accountUrl, signal });
    return accountUrl;
  }

  ordersOf(accountUrl: string, signal: AbortSignal): AcmeOrders {
    return new AccountOrders(this.session, accountUrl, signal);
  }

  async readRenewalWindow(certificateId: string, signal: AbortSignal): Promise<RenewalWindow | undefined> {
    const { renewalInfo } = await this.session.directory(signal);
    if (renewalInfo === undefined) return undefined;
    const url = `${mustBeUrl(renewalInfo, 'renewalInfo').replace(/\/$/, '')}/${certificateId}`;
    return parseRenewalWindow(await this.session.get(url, signal));
  }
}

class AccountOrders implements AcmeOrders {
  private readonly session: AcmeSession;
  private readonly accountUrl: string;
  private readonly signal: AbortSignal;

  constructor(session: AcmeSession, accountUrl: string, signal: AbortSignal) {
    this.session = session;
    this.accountUrl = accountUrl;
    this.signal = signal;
  }

  /** Let's Encrypt has no such list. Instead, it answers a repeated request with the open order. */
  async findOrder(host: string): Promise<string | undefined> {
    for (const url of (await this.listOrders()).slice(-ORDERS_READ_MAX).reverse()) {
      const reply = await unlessRejected(this.post(url));
      const { status, identifiers } = reply === undefined ? {} : jsonOf(reply);
      const names = listOf(identifiers).map((identifier) => objectOf(identifier)['value']);
      if ((status === 'pending' || status === 'ready') && names.length === 1 && names[0] === host) return url;
    }
    return undefined;
  }

  async createOrder(host: string, replaces: string | undefined): Promise<string> {
    const url = await this.session.urlOf('newOrder', this.signal);
    const order = { identifiers: [{ type: 'dns', value: host }] };
    const isRenewal = replaces !== undefined && 'renewalInfo' in (await this.session.directory(this.signal));
    // The authority rejects `replaces` if another order has claimed the certificate, or if it has forgotten it.
    const renewal = isRenewal ? await unlessRejected(this.post(url, { ...order, replaces })) : undefined;
    return mustBeUrl((renewal ?? (await this.post(url, order))).headers['location'], 'the order');
  }

  async readOrder(url: string): Promise<AcmeOrderState> {
    return parseOrder(await this.post(url));
  }

  async readAuthorization(url: string, type: AcmeChallengeType): Promise<AcmeAuthorization> {
    return parseAuthorization(await this.post(url), type);
  }

  async startChallenge(url: string): Promise<void> {
    await this.post(url, {});
  }

  async finalize(url: string, requestDer: Uint8Array): Promise<void> {
    await this.post(url, { csr: Buffer.from(requestDer).toString('base64url') });
  }

  async download(url: string): Promise<string> {
    return (await this.post(url)).body;
  }

  private async listOrders(): Promise<readonly string[]> {
    const account = await unlessRejected(this.post(this.accountUrl));
    const urls: string[] = [];
    let next = account && jsonOf(account)['orders'];
    for (let page = 0; page < ORDER_PAGES_MAX && typeof next === 'string' && next !== ''; page += 1) {
      const reply = await unlessRejected(this.post(mustBeUrl(next, 'the list of orders')));
      if (reply === undefined) break;
      for (const url of listOf(jsonOf(reply)['orders'])) urls.push(mustBeUrl(url, 'an order'));
      next = /<([^<>]+)>\s*;\s*rel="?next/.exec(reply.headers['link'] ?? '')?.[1];
    }
    return urls;
  }

  private post(url: string, payload?: Json): Promise<HttpResponse> {
    return this.session.post(url, payload, { accountUrl: this.accountUrl, signal: this.signal });
  }
}

async function unlessRejected(request: Promise<HttpResponse>): Promise<HttpResponse | undefined> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof AcmeError && (error.isRejection || error.isNotFound)) return undefined;
    throw error;
  }
}
