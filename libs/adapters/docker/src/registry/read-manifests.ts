// The Engine API does not show the entries of an index, so these requests go to the registry itself.
import { createHash } from 'node:crypto';
import http, { type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import https from 'node:https';
import { messageOf } from '@skep/base';
import type { RegistryEndpoint } from './registry-endpoints.ts';
import type { Manifest } from './same-image.ts';

const MANIFEST_TYPES = [
  'application/vnd.oci.image.index.v1+json',
  'application/vnd.oci.image.manifest.v1+json',
  'application/vnd.docker.distribution.manifest.list.v2+json',
  'application/vnd.docker.distribution.manifest.v2+json',
].join(', ');
/** Registries refuse larger manifests. */
const BODY_BYTES_MAX = 4 * 1024 * 1024;
const REDIRECTS_MAX = 3;

/** The pause after a 429 without Retry-After, and the longest pause that a registry can ask for. */
const PAUSE_MS_DEFAULT = 3_600_000;
const PAUSE_MS_MAX = 24 * 3_600_000;

interface RepositoryRequest {
  /** Such as library/postgres. */
  readonly repository: string;
  /** As in X-Registry-Auth; empty for none. */
  readonly registryAuth: string;
  readonly signal: AbortSignal;
}

export interface ManifestRequest extends RepositoryRequest {
  readonly digests: readonly string[];
}

/** The registry has answered 429. */
export class RateLimit extends Error {
  readonly retryAfterMs: number;

  constructor({ url, headers }: Reply) {
    super(`${url.host} limits the rate of requests (HTTP 429)`);
    const given = headers['retry-after'] ?? '';
    const wantedMs = /^\d+$/.test(given) ? 1000 * Number(given) : Date.parse(given) - Date.now();
    this.retryAfterMs = wantedMs > 0 ? Math.min(wantedMs, PAUSE_MS_MAX) : PAUSE_MS_DEFAULT;
  }
}

interface Login {
  readonly username?: string;
  readonly password?: string;
  readonly identitytoken?: string;
  readonly registrytoken?: string;
}

interface Call {
  readonly url: URL;
  readonly authorization?: string | undefined;
  /** Makes it a POST. */
  readonly form?: URLSearchParams;
  readonly method?: 'HEAD' | undefined;
}

interface Reply {
  /** After redirects. */
  readonly url: URL;
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/** From the first endpoint that has them all. Each is checked against its digest, so no endpoint is trusted. */
export function readManifests(
  endpoints: AsyncIterable<RegistryEndpoint>,
  request: ManifestRequest,
): Promise<readonly Manifest[]> {
  return askInTurn(endpoints, (endpoint) => readFrom(endpoint, request));
}

/** A tag's digest, from a HEAD request. Undefined if the answer lacks it. Rejects with RateLimit after a 429. */
export function headTag(
  endpoints: AsyncIterable<RegistryEndpoint>,
  request: RepositoryRequest,
  tag: string,
): Promise<string | undefined> {
  return askInTurn(endpoints, async (endpoint) => {
    const { headers } = await manifestCaller(endpoint, request)(tag, 'HEAD');
    return /^sha256:[0-9a-f]{64}$/.exec(String(headers['docker-content-digest']))?.[0];
  });
}

async function askInTurn<T>(
  endpoints: AsyncIterable<RegistryEndpoint>,
  ask: (endpoint: RegistryEndpoint) => Promise<T>,
): Promise<T> {
  let failure: unknown;
  for await (const endpoint of endpoints) {
    try {
      return await ask(endpoint);
    } catch (cause) {
      if (cause instanceof RateLimit && !endpoint.isMirror) throw cause;
      failure = new Error(`cannot read a manifest from ${new URL(endpoint.url).host}: ${messageOf(cause)}`, { cause });
    }
  }
  throw failure;
}

async function readFrom(endpoint: RegistryEndpoint, request: ManifestRequest): Promise<readonly Manifest[]> {
  const manifests: Manifest[] = [];
  const call = manifestCaller(endpoint, request);
  for (const digest of request.digests) {
    const reply = await call(digest);
    if (`sha256:${createHash('sha256').update(reply.body).digest('hex')}` !== digest) {
      throw new Error(`the answer does not match ${digest}`);
    }
    manifests.push({ digest, text: reply.body.toString() });
  }
  return manifests;
}

/** Logs in once. Each call takes a tag or a digest, and rejects unless the answer is 200. */
function manifestCaller(
  endpoint: RegistryEndpoint,
  request: RepositoryRequest,
): (reference: string, method?: 'HEAD') => Promise<Reply> {
  let authorization: string | undefined;
  return async (reference, method) => {
    const url = new URL(`${endpoint.url}/v2/${request.repository}/manifests/${reference}`);
    let reply = await follow(endpoint, { url, authorization, method }, request.signal);
    if (reply.status === 401 && reply.url.origin === url.origin) {
      authorization = await answerChallenge(reply.headers['www-authenticate'] ?? '', endpoint, request);
      reply = await follow(endpoint, { url, authorization, method }, request.signal);
    }
    if (reply.status !== 200) throw new Error(`HTTP ${reply.status} for ${reference}`);
    return reply;
  };
}

/** The Authorization header for a WWW-Authenticate header: the login itself, or a token from the named service. */
async function answerChallenge(
  challenge: string,
  endpoint: RegistryEndpoint,
  { repository, registryAuth, signal }: RepositoryRequest,
): Promise<string | undefined> {
  const login = endpoint.isMirror ? {} : parseSecret<Login>(Buffer.from(registryAuth, 'base64url'));
  const basic =
    login.username && `Basic ${Buffer.from(`${login.username}:${login.password ?? ''}`).toString('base64')}`;
  if (!/^bearer /i.test(challenge)) return basic;
  if (login.registrytoken) return `Bearer ${login.registrytoken}`;
  const parameter = (name: string): string => new RegExp(`\\b${name}="([^"]*)"`, 'i').exec(challenge)?.[1] ?? '';
  const url = new URL(parameter('realm'));
  const wanted = { service: parameter('service'), scope: `repository:${repository}:pull` };
  let call: Call = { url, authorization: basic };
  if (login.identitytoken) {
    const grant = { grant_type: 'refresh_token', refresh_token: login.identitytoken, client_id: 'skep' };
    call = { url, form: new URLSearchParams({ ...wanted, ...grant }) };
  } else for (const [name, value] of Object.entries(wanted)) url.searchParams.set(name, value);
  const { status, body } = await follow(endpoint, call, signal);
  const granted = parseSecret<{ token: string; access_token: string }>(body);
  const token = granted.token || granted.access_token;
  if (status !== 200 || typeof token !== 'string') throw new Error(`${url.host} gave no token (HTTP ${status})`);
  return `Bearer ${token}`;
}

/** Empty for invalid JSON, because the parser's error would quote the text. */
function parseSecret<T>(json: Buffer): Partial<T> {
  try {
    return { ...(JSON.parse(json.toString()) as T) };
  } catch {
    return {};
  }
}

/** Credentials do not follow a redirect to another origin. */
async function follow(endpoint: RegistryEndpoint, first: Call, signal: AbortSignal): Promise<Reply> {
  let call = first;
  for (let redirects = 0; ; redirects += 1) {
    const reply = await send(endpoint, call, signal);
    if (reply.status === 429) throw new RateLimit(reply);
    const location = reply.status >= 300 && reply.status < 400 ? reply.headers.location : undefined;
    if (location === undefined || redirects === REDIRECTS_MAX) return reply;
    const url = new URL(location, call.url);
    call = url.origin === call.url.origin ? { ...call, url } : { url, method: call.method };
  }
}

async function send(
  endpoint: RegistryEndpoint,
  { url, authorization, form, method }: Call,
  signal: AbortSignal,
): Promise<Reply> {
  const { isInsecure, proxyEnv, secureContext } = endpoint;
  if (url.protocol !== 'https:' && !isInsecure) throw new Error(`it refers to ${url.origin}, which is not HTTPS`);
  const { Agent, request } = url.protocol === 'https:' ? https : http;
  const options = {
    ...{ secureContext, rejectUnauthorized: !isInsecure, agent: new Agent({ proxyEnv }), signal },
    method: method ?? (form === undefined ? 'GET' : 'POST'),
    headers: {
      ...{ accept: `${MANIFEST_TYPES}, application/json`, 'user-agent': 'skep' },
      ...(authorization && { authorization }),
      ...(form && { 'content-type': 'application/x-www-form-urlencoded' }),
    },
  };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(url, options, resolve).on('error', reject).end(form?.toString());
  });
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    sizeBytes += chunk.length;
    if (sizeBytes > BODY_BYTES_MAX) throw new Error(`the answer exceeds ${BODY_BYTES_MAX} bytes`);
    chunks.push(chunk);
  }
  return { url, status: response.statusCode ?? 0, headers: response.headers, body: Buffer.concat(chunks) };
}
