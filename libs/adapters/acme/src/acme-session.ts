import { createPrivateKey, createPublicKey, type KeyObject, sign } from 'node:crypto';
import { getCACertificates } from 'node:tls';
import {
  type AcmeAuthorityOptions,
  AcmeError,
  type HttpClient,
  HttpError,
  type HttpRequest,
  type HttpResponse,
} from '@skep/ports';
import { type Json, jsonOf, mustBeUrl, toError } from './replies.ts';

const REQUEST_DEADLINE_MS = 30_000;
const RESPONSE_BYTES_MAX = 1024 * 1024;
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
  private readonly http: HttpClient;
  private readonly roots: readonly string[];
  private readonly key: KeyObject;
  private cached: { readonly directory: Json; readonly atMs: number } | undefined;
  private nonce: string | undefined;

  constructor(http: HttpClient, { directoryUrl, rootsPem, accountKeyPem }: AcmeAuthorityOptions) {
    this.directoryUrl = directoryUrl;
    this.http = http;
    this.roots =
      rootsPem === undefined
        ? [...new Set([...getCACertificates('default'), ...getCACertificates('system')])]
        : [rootsPem];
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

  async get(url: string, signal: AbortSignal): Promise<HttpResponse> {
    return mustSucceed(await this.send(url, { method: 'GET', signal }));
  }

  /** Without a payload, it only reads. */
  async post(url: string, payload: Json | undefined, { accountUrl, signal }: Caller): Promise<HttpResponse> {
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

  private async send(url: string, request: Pick<HttpRequest, 'method' | 'body' | 'signal'>): Promise<HttpResponse> {
    const headers = request.body === undefined ? {} : { 'content-type': 'application/jose+json' };
    const limits = { deadlineMs: REQUEST_DEADLINE_MS, responseBytesMax: RESPONSE_BYTES_MAX };
    try {
      return await this.http({ url, ...request, headers, trust: this.roots, ...limits });
    } catch (error) {
      if (!(error instanceof HttpError)) throw error;
      const remedy =
        error.failure === 'untrusted' ? 'Give its root with --acme-ca' : 'Check that the managers can connect to it';
      const host = URL.parse(url)?.host ?? '';
      throw new AcmeError(`Cannot reach the ACME authority at ${host}: ${error.message}. ${remedy}.`);
    }
  }
}

function mustSucceed(reply: HttpResponse): HttpResponse {
  if (reply.status >= 300) throw toError(reply);
  return reply;
}

function nonceOf({ headers }: HttpResponse): string | undefined {
  return headers['replay-nonce'];
}
