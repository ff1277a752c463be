import { once } from 'node:events';
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex, Readable } from 'node:stream';
import { createParamDecorator, type ExecutionContext } from '@nestjs/common';
import { isInScope, type Principal } from '@skep/access';
import { assert, messageOf, mustExist } from '@skep/base';
import type { BuildOrigin } from '@skep/contracts';
import {
  checkJsonLimits,
  DockerError,
  type Filters,
  JSON_VALUES_MAX,
  parseExactJson,
  parseFilters,
  parseFlag,
  servedVersion,
  splitVersion,
} from '@skep/docker-api';
import type { CallContext } from '@skep/ports';
import type { ClusterParts, OperationCall } from '../engine-operations/operation-call.ts';
import type { Backend, BackendDependencies } from './backend.ts';
import type { Targets } from './targets.ts';

/** For JSON bodies. The largest valid one is a config of 1,024,000 bytes in base64. */
export const JSON_BODY_BYTES_MAX = 4 * 1024 * 1024;
/** A client that stops in the middle of a JSON body must not keep it in memory. */
const JSON_BODY_DEADLINE_MS = 60_000;
/** Of a query parameter that can be repeated. */
const PARAMETER_VALUES_MAX = 1_000;

/** The connection of a request with an Upgrade header, and the body that came before its stream. */
export interface Upgrade {
  readonly socket: Duplex;
  readonly body: Buffer;
}

/** Who is calling, and what they see: the engines of all nodes, or one node's as under Swarm. */
export interface CallOrigin extends Pick<CallContext, 'caller' | 'remoteAddress'> {
  readonly scope: 'cluster' | 'node';
}

/** How a call ended: with a status, an error, an error in its progress stream, or the loss of its client. */
export type CallResult = number | DockerError | 'failed' | 'interrupted';

const CALLS = new WeakMap<IncomingMessage, DockerCall>();

/** One request of the Engine API and its response. Routes answer through it; what they return is ignored. */
export class DockerCall implements OperationCall {
  readonly process: Omit<BackendDependencies, 'active'>;
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  upgrade: Upgrade | undefined;
  readonly scope: CallOrigin['scope'];
  /** For the operator API. Its signal aborts when the client goes away or the response has ended. */
  readonly context: CallContext;
  /** Percent-encoded, without the version prefix and the query. */
  readonly path: string;
  readonly query: URLSearchParams;
  /** What the request names, for the audit log. */
  objectName = '';
  bodyLimits = { bytesMax: JSON_BODY_BYTES_MAX, valuesMax: JSON_VALUES_MAX };
  private readonly backend: Backend;
  private readonly targets: Partial<Targets> = {};
  private filter: ((answer: unknown) => unknown) | undefined;
  private readonly ending = Promise.withResolvers<CallResult>();
  private admitted: Principal | undefined;
  private readonly version: string | undefined;
  private bytesRead: Promise<Buffer> | undefined;

  constructor(request: IncomingMessage, response: ServerResponse, origin: CallOrigin, backend: Backend) {
    const { caller, remoteAddress, scope } = origin;
    const { version, url } = splitVersion(request.url ?? '/');
    const mark = url.includes('?') ? url.indexOf('?') : url.length;
    const ended = new AbortController();
    response.once('close', () => {
      this.conclude(response.writableEnded ? response.statusCode : 'interrupted');
      ended.abort();
    });
    this.backend = backend;
    this.process = backend.process;
    this.request = request;
    this.response = response;
    this.scope = scope;
    this.context = { caller, signal: ended.signal, remoteAddress };
    this.path = url.slice(0, mark);
    this.query = new URLSearchParams(url.slice(mark + 1));
    this.version = version;
    CALLS.set(request, this);
  }

  static of(request: IncomingMessage): DockerCall {
    const call = CALLS.get(request);
    if (call === undefined) throw new Error('the request did not come through the Docker API server');
    return call;
  }

  /** The x of the API version 1.x. Throws DockerError for one that is not served. */
  get apiMinor(): number {
    return servedVersion(this.version);
  }

  get method(): string {
    return this.request.method ?? 'GET';
  }

  get headers(): IncomingHttpHeaders {
    return this.request.headers;
  }

  get signal(): AbortSignal {
    return this.context.signal;
  }

  get principal(): Principal {
    return mustExist(this.admitted, 'the rights of an authenticated caller');
  }

  get isLimitedToStacks(): boolean {
    return (this.admitted?.stacks.length ?? 0) > 0;
  }

  get isInCluster(): boolean {
    return this.backend.process.active() !== undefined;
  }

  /** Throws DockerError when this manager is not active in a cluster. */
  get cluster(): ClusterParts {
    return this.backend.cluster;
  }

  get api(): ClusterParts['api'] {
    return this.cluster.api;
  }

  get isFiltered(): boolean {
    return this.filter !== undefined;
  }

  get result(): Promise<CallResult> {
    return this.ending.promise;
  }

  /** The node that the client expects to have the container or take the image. */
  get nodeHint(): string | undefined {
    return this.headers['x-skep-node']?.toString();
  }

  get stack(): string | undefined {
    const stack = this.headers['x-skep-stack']?.toString();
    return stack && isInScope(this.principal, stack) ? stack : undefined;
  }

  /** swarmctl sends it when it tags a stack's build. */
  get buildOrigin(): BuildOrigin | undefined {
    const header = String(this.headers['x-skep-build-origin']);
    const [, nodeId, inputsDigest] = /^(\w{1,64}) ([0-9a-f]{64})$/.exec(header) ?? [];
    return nodeId && inputsDigest ? { nodeId, inputsDigest } : undefined;
  }

  admit(principal: Principal): void {
    this.admitted = principal;
  }

  addTargets(targets: Partial<Targets>): void {
    Object.assign(this.targets, targets);
  }

  /** An object that the scope of the route's operation has found and checked. */
  target<K extends keyof Targets>(kind: K): Targets[K] {
    assert(kind in this.targets, `the scope of ${this.method} ${this.path} gives no ${kind}`);
    return this.targets[kind] as Targets[K];
  }

  filterWith(filter: (answer: unknown) => unknown): void {
    this.filter = filter;
  }

  /** An answer after the response filter of the route's operation. `reply` applies that too. */
  visible<T>(answer: T): T {
    return this.filter === undefined ? answer : (this.filter(answer) as T);
  }

  /** Whether this manager's replica still has the task. */
  hasTask(id: string): boolean {
    return this.backend.view.get('task', id) !== undefined;
  }

  acceptUpgrade(upgrade: Upgrade): void {
    this.upgrade = upgrade;
    this.bytesRead = Promise.resolve(upgrade.body);
  }

  /** The first result counts. */
  conclude(result: CallResult): void {
    this.ending.resolve(result);
  }

  /** From now on, the body is this value. */
  replaceJson(value: unknown): void {
    this.bytesRead = Promise.resolve(Buffer.from(value === undefined ? '' : JSON.stringify(value)));
  }

  flag(name: string): boolean {
    return parseFlag(this.query.get(name));
  }

  queryList(name: string): string[] {
    const values = this.query.getAll(name);
    if (values.length <= PARAMETER_VALUES_MAX) return values;
    throw new DockerError(400, `The parameter "${name}" has more than ${PARAMETER_VALUES_MAX} values. Give fewer.`);
  }

  filters(accepted?: readonly string[]): Filters {
    return parseFilters(this.query.get('filters'), accepted);
  }

  /** The body for forwarding: a stream, unless it has been read already. Undefined when there is none. */
  async body(): Promise<Readable | Buffer | undefined> {
    if (this.bytesRead !== undefined) return this.bytesRead;
    const hasBody = 'transfer-encoding' in this.headers || Number(this.headers['content-length'] ?? 0) > 0;
    return hasBody ? this.request : undefined;
  }

  /** The parsed body; undefined when it is empty. Throws DockerError when it is too large or not JSON. */
  async json(): Promise<unknown> {
    this.bytesRead ??= this.readBytes();
    const bytes = await this.bytesRead;
    if (bytes.length > this.bodyLimits.bytesMax) throw bodyTooLarge(this.bodyLimits.bytesMax);
    const text = bytes.toString();
    if (text.trim() === '') return undefined;
    checkJsonLimits(text, 'The request body', this.bodyLimits.valuesMax);
    try {
      return parseExactJson(text);
    } catch (cause) {
      throw new DockerError(400, `invalid JSON: ${messageOf(cause)}`, { cause });
    }
  }

  /** Answers with a JSON value, or with no body. */
  reply(status: number, value?: unknown): void {
    const shown = value === undefined || status >= 400 ? value : this.visible(value);
    this.conclude(status);
    if (shown === undefined) this.response.writeHead(status, status === 204 ? {} : { 'content-length': 0 }).end();
    else this.replyText(status, 'application/json', `${JSON.stringify(shown)}\n`);
  }

  replyText(status: number, contentType: string, text: string | Buffer): void {
    this.response.writeHead(status, { 'content-type': contentType, 'content-length': Buffer.byteLength(text) });
    this.response.end(text);
  }

  /** Adds a Warning header for each sentence, unless the response has begun. */
  warn(warnings: readonly string[]): void {
    const quoted = warnings.slice(0, 16).map((text) => text.slice(0, 400).replace(/[^ -~]|["\\]/g, "'"));
    if (quoted.length > 0 && !this.response.headersSent)
      this.response.setHeader(
        'Warning',
        quoted.map((text) => `299 skep "${text}"`),
      );
  }

  /** Sends the head of a streamed 200 response at once. Continue with `write`, and finish with `response.end()`. */
  startStream(contentType: string): void {
    this.response.writeHead(200, { 'content-type': contentType }).flushHeaders();
  }

  /** Resolves when the client has room for more. Rejects when it has gone. */
  async write(data: string | Uint8Array): Promise<void> {
    this.signal.throwIfAborted();
    if (!this.response.write(data)) await once(this.response, 'drain', { signal: this.signal });
  }

  private async readBytes(): Promise<Buffer> {
    if (Number(this.headers['content-length'] ?? 0) > JSON_BODY_BYTES_MAX) throw bodyTooLarge();
    const chunks: Buffer[] = [];
    let sizeBytes = 0;
    const timer = setTimeout(() => this.request.destroy(), JSON_BODY_DEADLINE_MS);
    try {
      for await (const chunk of this.request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
        sizeBytes += chunk.length;
        if (sizeBytes > JSON_BODY_BYTES_MAX) throw bodyTooLarge();
        chunks.push(chunk);
      }
    } finally {
      clearTimeout(timer);
    }
    return Buffer.concat(chunks);
  }
}

export function bodyTooLarge(bytesMax = JSON_BODY_BYTES_MAX): DockerError {
  return new DockerError(413, `The request body exceeds the limit of ${bytesMax} bytes.`);
}

/** Injects the DockerCall into a route. */
export const Call = createParamDecorator((_data: unknown, context: ExecutionContext): DockerCall => {
  return DockerCall.of(context.switchToHttp().getRequest<{ readonly raw: IncomingMessage }>().raw);
});
