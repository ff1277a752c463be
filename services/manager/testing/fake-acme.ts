import { createRouteRoot, X509Signer } from '@skep/adapter-x509';
import { mustExist } from '@skep/base';
import {
  type AcmeAuthority,
  AcmeError,
  type AcmeOrders,
  type AcmeOrderState,
  type Clock,
  type DnsProvider,
  type DnsProviderOptions,
  type RenewalWindow,
  type TxtRecord,
} from '@skep/ports';
import type { AcmeAdapter } from '../src/routes/certificate-context.ts';

interface FakeOrder {
  readonly host: string;
  readonly directory: string;
  readonly replaces: string | undefined;
  status: AcmeOrderState['status'];
  wasValidated?: boolean;
  chainPem?: string;
}

/** ACME authorities in memory. An order's URLs are all its index. */
export class FakeAcme {
  readonly orders: FakeOrder[] = [];
  /** The names of all calls so far. */
  readonly calls: string[] = [];
  readonly contacts: string[] = [];
  /** Runs after a call has had its effect. If it throws, the response is lost. */
  afterCall: (name: string) => void = () => undefined;
  /** Errors that the next call of each name throws, without any effect. */
  readonly failures = new Map<string, AcmeError>();
  checkProblem: string | undefined;
  validationProblem = '';
  /** The status of a challenge whose validation has failed. Unless it is invalid, the order stays open. */
  failedChallenge: 'invalid' | 'pending' | 'processing' = 'invalid';
  window: RenewalWindow | undefined;
  /** The TXT records of all DNS providers, each as "PROVIDER NAME VALUE". */
  readonly records = new Set<string>();
  readonly aliases = new Map<string, string>();
  /** The credentials that the DNS providers accept. */
  credentials = ['user:right'];
  isPropagated = true;
  private readonly clock: Clock;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  adapter(): AcmeAdapter {
    const authorityAt = (directory: string): AcmeAuthority => ({
      register: (email) => this.call('register', () => `${directory}/account/${this.contacts.push(email)}`),
      ordersOf: () => this.ordersAt(directory),
      readRenewalWindow: () => this.call('readRenewalWindow', () => this.window),
    });
    return {
      authorityOf: ({ directoryUrl }) => authorityAt(directoryUrl),
      checkHost: () => this.call('checkHost', () => this.checkProblem),
      dnsProviderOf: (options) => this.dnsProviderOf(options),
      dnsLookups: {
        followAliases: (name) => this.call('followAliases', () => this.aliases.get(name) ?? name),
        isPropagated: () => this.call('isPropagated', () => this.isPropagated),
      },
    };
  }

  private dnsProviderOf({ provider, credentials }: DnsProviderOptions): DnsProvider {
    const edit = (action: 'add' | 'delete', { name, value }: TxtRecord): Promise<void> =>
      this.call(`${action}Record`, () => {
        if (!this.credentials.includes(credentials)) throw new AcmeError('Wrong password.');
        this.records[action](`${provider} ${name} ${value}`);
      });
    return { add: (record) => edit('add', record), remove: (record) => edit('delete', record) };
  }

  private ordersAt(directory: string): AcmeOrders {
    const at = (url: string): FakeOrder => mustExist(this.orders[Number(url)], 'the order');
    return {
      findOrder: (host) =>
        this.call('findOrder', () => {
          const index = this.orders.findIndex((order) => order.host === host && order.status === 'pending');
          return index < 0 ? undefined : String(index);
        }),
      createOrder: (host, replaces) =>
        this.call('createOrder', () => String(this.orders.push({ host, directory, replaces, status: 'pending' }) - 1)),
      readOrder: (url) =>
        this.call('readOrder', () => {
          const urls = { authorizationUrls: [url], finalizeUrl: url, certificateUrl: url };
          return { status: at(url).status, ...urls, problem: '', retryAfterMs: undefined };
        }),
      readAuthorization: (url) =>
        this.call('readAuthorization', () => {
          const isPending = at(url).status === 'pending';
          const problem = at(url).wasValidated === true ? this.validationProblem : '';
          const isRetried = problem !== '' && this.failedChallenge === 'processing';
          return { isPending, challenge: { url, token: `token${url}`, isPending: isPending && !isRetried, problem } };
        }),
      startChallenge: (url) =>
        this.call('startChallenge', () => {
          at(url).wasValidated = true;
          if (this.validationProblem === '') at(url).status = 'ready';
          else if (this.failedChallenge === 'invalid') at(url).status = 'invalid';
        }),
      finalize: (url, requestDer) => this.call('finalize', () => this.issue(at(url), requestDer)),
      download: (url) => this.call('download', () => at(url).chainPem ?? ''),
    };
  }

  private async issue(order: FakeOrder, requestDer: Uint8Array): Promise<void> {
    if (order.status !== 'ready') throw new AcmeError('Not ready.', { status: 403, type: 'orderNotReady' });
    const nowMs = this.clock.wallTimeMs();
    const root = await createRouteRoot(order.directory, nowMs);
    const request = Buffer.from(requestDer).toString('base64');
    const validity = { nowMs, durationMs: 90 * 24 * 3_600_000 };
    order.chainPem = await new X509Signer().issueForServer(root, request, [order.host], validity);
    order.status = 'valid';
  }

  private async call<T>(name: string, act: () => T | Promise<T>): Promise<T> {
    this.calls.push(name);
    const failure = this.failures.get(name);
    this.failures.delete(name);
    if (failure !== undefined) throw failure;
    const result = await act();
    this.afterCall(name);
    return result;
  }
}
