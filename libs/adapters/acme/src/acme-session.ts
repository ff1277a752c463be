import { createPrivateKey, createPublicKey, type KeyObject, sign } from 'node:crypto';
import { createSecureContext, getCACertificates, type SecureContext } from 'node:tls';
import { messageOf } from '@skep/base';
import { type AcmeAuthorityOptions, AcmeError } from '@skep/ports';
import { exchange, type ExchangeOptions, type Reply } from './exchange.ts';
import { type Json, jsonOf, mustBeUrl, toError, toPrintable } from './replies.ts';

const REQUEST_DEADLINE_MS = 30_000;
const NONCE_ATTEMPTS_MAX = 10;
const DIRECTORY_AGE_MS_MAX = 3_600_000;

export interface Caller {
  /** Undefined for the request that creates the account. */
  readonly accountUrl: string | undefined;
  readonly signal: AbortSignal;
}

/** The transport of RFC 8555, section 6: the directory, nonces and signed requests. */
export class AcmeSession {
  private readonly directoryUrl: string;
  private readonly secureContext: SecureContext;
  private readonly key: KeyObject;
  private cached: { readonly directory: Json; readonly atMs: number } | undefined;
  private nonce: string | undefined;

  constructor({ directoryUrl, rootsPem, accountKeyPem }: AcmeAuthorityOptions) {
    this.directoryUrl = directoryUrl;
    const ca = rootsPem ?? [...new Set([...getCACertificates('default'), ...getCACertificates('system')])];
    this.secureContext = createSecureContext({ ca });
    this.key = createPrivateKey(accountKeyPem);
  }

  async directory(signal: AbortSignal): Promise<Json> {
    if (this.cached !== undefined && performance.now() - this.cached.atMs < DIRECTORY_AGE_MS_MAX) {
      return this.cached.directory;
    }
    const reply = await this.send(this.directoryUrl, { method: 'GET', signal });
    if (reply.status === 429 || reply.status >= 500) throw toError(reply);
    const directory = jsonOf(reply);
    if (directory['newOrder'] === undefined) {
      throw new AcmeError(
        `${this.directoryUrl} is no ACME directory (status ${reply.status}). Check --acme-directory.`,
      );
    }
    this.cached = { directory, atMs: performance.now() };
    return directory;
  }

  async urlOf(resource: 'newNonce' | 'newAccount' | 'newOrder', signal: AbortSignal): Promise<string> {
    return mustBeUrl((await this.directory(signal))[resource], resource);
  }

  async get(url: string, signal: AbortSignal): Promise<Reply> {
    return mustSucceed(await this.send(url, { method: 'GET', signal }));
  }

  /** Without a payload, it only reads. */
  async post(url: string, payload: Json | undefined, { accountUrl, signal }: Caller): Promise<Reply> {
    const signer =
      accountUrl === undefined ? { jwk: createPublicKey(this.key).export({ format: 'jwk' }) } : { kid: accountUrl };
    for (let attempt = 1; ; attempt += 1) {
      const body = this.sign({ alg: 'ES256', nonce: await this.takeNonce(signal), url, ...signer }, payload);
      const reply = await this.send(url, { method: 'POST', body, signal });
      this.nonce = nonceOf(reply);
      const hadBadNonce = reply.status === 400 && toError(reply).details.type === 'badNonce';
      if (!hadBadNonce || attempt === NONCE_ATTEMPTS_MAX) return mustSucceed(reply);
    }
  }

  private async takeNonce(signal: AbortSignal): Promise<string | undefined> {
    const { nonce } = this;
    this.nonce = undefined;
    if (nonce !== undefined) return nonce;
    return nonceOf(mustSucceed(await this.send(await this.urlOf('newNonce', signal), { method: 'HEAD', signal })));
  }

  private sign(header: Json, payload: Json | undefined): string {
    const encode = (value: Json): string => Buffer.from(JSON.stringify(value)).toString('base64url');
    const parts = { protected: encode(header), payload: payload === undefined ? '' : encode(payload) };
    const input = Buffer.from(`${parts.protected}.${parts.payload}`);
    const signature = sign('sha256', input, { key: this.key, dsaEncoding: 'ieee-p1363' }).toString('base64url');
    return JSON.stringify({ ...parts, signature });
  }

  private async send(url: string, options: Pick<ExchangeOptions, 'method' | 'body' | 'signal'>): Promise<Reply> {
    try {
      return await exchange(url, { ...options, secureContext: this.secureContext, deadlineMs: REQUEST_DEADLINE_MS });
    } catch (error) {
      const isUntrusted = /CERT|VERIFY/.test((error as NodeJS.ErrnoException).code ?? '');
      const remedy = isUntrusted ? 'Give its root with --acme-ca' : 'Check that the managers can connect to it';
      // Node.js appends advice about its own flags.
      const reason = toPrintable(messageOf(error).split(';')[0]);
      throw new AcmeError(`Cannot reach the ACME authority at ${URL.parse(url)?.host ?? ''}: ${reason}. ${remedy}.`);
    }
  }
}

function mustSucceed(reply: Reply): Reply {
  if (reply.status >= 300) throw toError(reply);
  return reply;
}

function nonceOf({ headers }: Reply): string | undefined {
  return headers['replay-nonce']?.toString();
}
