/** An order for one host (RFC 8555, section 7.1.3). */
export interface AcmeOrderState {
  readonly status: 'pending' | 'ready' | 'processing' | 'valid' | 'invalid';
  readonly authorizationUrls: readonly string[];
  readonly finalizeUrl: string;
  /** Empty until the order is valid. */
  readonly certificateUrl: string;
  /** Why it is invalid. Can be empty. */
  readonly problem: string;
  readonly retryAfterMs: number | undefined;
}

export type AcmeChallengeType = 'http-01' | 'dns-01';

interface AcmeChallenge {
  readonly url: string;
  readonly token: string;
  readonly isPending: boolean;
  readonly problem: string;
}

export interface AcmeAuthorization {
  readonly isPending: boolean;
  /** The challenge of the requested type. Undefined if the authority offers none. */
  readonly challenge: AcmeChallenge | undefined;
}

export interface RenewalWindow {
  readonly startMs: number;
  readonly endMs: number;
  readonly retryAfterMs: number | undefined;
}

/** The single steps of an order, so that the caller can store its progress between them. */
export interface AcmeOrders {
  /** The URL of an open order for the host, if the authority lists the account's orders and has one. */
  findOrder(host: string): Promise<string | undefined>;
  /** Returns the order's URL. `replaces` is the ID of the certificate that it renews (RFC 9773). */
  createOrder(host: string, replaces: string | undefined): Promise<string>;
  readOrder(url: string): Promise<AcmeOrderState>;
  readAuthorization(url: string, type: AcmeChallengeType): Promise<AcmeAuthorization>;
  startChallenge(url: string): Promise<void>;
  finalize(url: string, requestDer: Uint8Array): Promise<void>;
  /** Returns the chain in PEM. */
  download(url: string): Promise<string>;
}

/** One ACME authority, as the holder of one account key sees it. Every call has a deadline, and throws AcmeError. */
export interface AcmeAuthority {
  /** Creates the key's account or finds it, sets its contact, and returns its URL. Agrees to the terms of service. */
  register(email: string, signal: AbortSignal): Promise<string>;
  ordersOf(accountUrl: string, signal: AbortSignal): AcmeOrders;
  /** Undefined if the authority offers no renewal information (RFC 9773). */
  readRenewalWindow(certificateId: string, signal: AbortSignal): Promise<RenewalWindow | undefined>;
}

export interface AcmeAuthorityOptions {
  readonly directoryUrl: string;
  /** Roots to trust for HTTPS instead of the system's. */
  readonly rootsPem: string | undefined;
  /** An ECDSA P-256 key. */
  readonly accountKeyPem: string;
}

/** Its names have no final dot. */
export interface TxtRecord {
  /** The zone of the settings that contains the name. */
  readonly zone: string;
  readonly name: string;
  readonly value: string;
}

export interface DnsProviderOptions {
  /** "cloudflare" or a URL. */
  readonly provider: string;
  readonly credentials: string;
}

/** Both calls can be repeated, and leave the name's other values alone. Their AcmeError never has the credentials. */
export interface DnsProvider {
  add(record: TxtRecord, signal: AbortSignal): Promise<void>;
  remove(record: TxtRecord, signal: AbortSignal): Promise<void>;
}

/** A query that fails or times out counts as an empty answer. */
export interface DnsLookups {
  /** The end of the name's chain of CNAME records, or else the name itself. */
  followAliases(name: string): Promise<string>;
  /** Whether every authoritative server of the zone has the record. */
  isPropagated(record: TxtRecord): Promise<boolean>;
}

interface AcmeErrorDetails {
  /** Undefined if there was no usable response, so that the request may have had its effect. */
  readonly status?: number;
  /** The last part of the problem's type, such as "rateLimited". */
  readonly type?: string;
  readonly retryAfterMs?: number | undefined;
}

/** Its message is a sentence for users, without control characters. */
export class AcmeError extends Error {
  override readonly name = 'AcmeError';
  readonly details: AcmeErrorDetails;

  constructor(message: string, details: AcmeErrorDetails = {}) {
    super(message);
    this.details = details;
  }

  /** Not a verdict: Let's Encrypt reads from replicas, which may not yet have what it has just created. */
  get isNotFound(): boolean {
    return this.details.status === 404;
  }

  /** Whether the authority has rejected the request itself, so that repeating it cannot help. */
  get isRejection(): boolean {
    const { status = 0, type = '' } = this.details;
    const isTemporary = [404, 408, 429].includes(status) || ['rateLimited', 'badNonce'].includes(type);
    return status >= 400 && status < 500 && !isTemporary;
  }
}
