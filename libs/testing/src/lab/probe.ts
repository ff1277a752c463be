import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { LabError } from './lab-error.ts';
import { nodeBinary } from './lab-process.ts';
import type {
  DnsAnswer,
  HttpAnswer,
  HttpOutcome,
  LoadSummary,
  ProbeCommand,
  ProbeReply,
  TcpAnswer,
} from './probe-protocol.ts';

const GET_TIMEOUT_MS = 5_000;

/** Room for starting the probe's process and for its reply, beyond what the command itself may take. */
const REPLY_MARGIN_MS = 10_000;

export interface GetOptions {
  readonly timeoutMs?: number;
  /** A connection of its own (default), as load balancing by connection wants it, or one kept alive. */
  readonly newConnection?: boolean;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface GetManyOptions extends GetOptions {
  /** How many requests are under way at once. Default 8. */
  readonly concurrency?: number;
}

export interface LoadOptions extends GetOptions {
  /** Default 4. */
  readonly concurrency?: number;
  /** Pause of each worker between two requests. Default 5 ms, so that a load leaves the machine to what is tested. */
  readonly intervalMs?: number;
}

/** Requests that go on until stopped. */
export interface Load {
  /** Ends the load, at the earliest when `atLeast` requests (default 0) have been answered or have failed. */
  stop(options?: { readonly atLeast?: number }): Promise<LoadSummary>;
}

/**
 * Makes network requests from inside a network namespace: a host's or a container's. A process cannot enter a namespace
 * without leaving its own, so a helper process does the work; it starts with the first request and ends with the probe.
 */
export class Probe {
  readonly #netnsPath: string;
  readonly #what: string;
  readonly #waiting = new Map<number, { resolve: (value: unknown) => void; reject: (error: LabError) => void }>();
  #child: ChildProcessWithoutNullStreams | undefined;
  #lastId = 0;

  /** `what` names the place in failures, for example `host "ec"`. */
  constructor(netnsPath: string, what: string) {
    this.#netnsPath = netnsPath;
    this.#what = what;
  }

  /** One GET. Any status is an answer; no answer is an error of code 'probe'. */
  async get(url: string, options: GetOptions = {}): Promise<HttpAnswer> {
    const { timeoutMs = GET_TIMEOUT_MS, newConnection = true, headers = {} } = options;
    const outcome = await this.#ask<HttpOutcome>({ kind: 'get', url, timeoutMs, newConnection, headers }, timeoutMs);
    if (!('error' in outcome)) return outcome;
    throw new LabError('probe', `GET ${url} from ${this.#what} failed after ${outcome.ms} ms: ${outcome.error}.`);
  }

  /** GETs the url and parses the body of a 200; anything else is an error. */
  async getJson<T>(url: string, options: GetOptions = {}): Promise<T> {
    const answer = await this.get(url, options);
    if (answer.status === 200) return JSON.parse(answer.body) as T;
    throw new LabError('probe', `GET ${url} from ${this.#what} was answered ${answer.status}: ${answer.body.trim()}`);
  }

  /** Many GETs; each one's outcome, answered or not, in order of completion. */
  getMany(url: string, count: number, options: GetManyOptions = {}): Promise<HttpOutcome[]> {
    const { timeoutMs = GET_TIMEOUT_MS, newConnection = true, headers = {}, concurrency = 8 } = options;
    const command = { kind: 'get-many', url, timeoutMs, newConnection, headers, count, concurrency } as const;
    return this.#ask(command, timeoutMs * Math.ceil(count / concurrency));
  }

  /** Starts requests that go on until stopped, for a test that breaks something meanwhile. */
  async startLoad(url: string, options: LoadOptions = {}): Promise<Load> {
    const { timeoutMs = GET_TIMEOUT_MS, newConnection = true, headers = {}, concurrency = 4, intervalMs = 5 } = options;
    const load = this.#lastId + 1;
    await this.#ask({ kind: 'load-start', load, url, timeoutMs, newConnection, headers, concurrency, intervalMs }, 0);
    return {
      stop: ({ atLeast = 0 } = {}) => {
        const roundsMax = 1 + Math.ceil(atLeast / concurrency);
        return this.#ask<LoadSummary>({ kind: 'load-stop', load, atLeast }, roundsMax * (timeoutMs + intervalMs));
      },
    };
  }

  /**
   * Asks one name server (address or address:port). A negative answer is an error of code 'probe' with its code in it.
   */
  lookUp(name: string, server: string, options: { type?: 'A' | 'AAAA'; timeoutMs?: number } = {}): Promise<DnsAnswer> {
    const { type = 'A', timeoutMs = GET_TIMEOUT_MS } = options;
    return this.#ask({ kind: 'dns', name, type, server, timeoutMs }, timeoutMs);
  }

  /** Opens a TCP connection, optionally says something and returns what came back until silence or the end. */
  exchangeTcp(address: string, port: number, options: { send?: string; timeoutMs?: number } = {}): Promise<TcpAnswer> {
    const { send = '', timeoutMs = GET_TIMEOUT_MS } = options;
    return this.#ask({ kind: 'tcp', address, port, send, timeoutMs }, timeoutMs);
  }

  /** Ends the helper process. A later request starts a new one. */
  async close(): Promise<void> {
    const child = this.#child;
    if (child === undefined) return;
    const exited = new Promise<void>((resolve) => child.once('close', () => resolve()));
    child.kill('SIGKILL');
    await exited;
  }

  #ask<T>(command: ProbeCommand, commandMs: number): Promise<T> {
    const id = ++this.#lastId;
    const timeoutMs = commandMs + REPLY_MARGIN_MS;
    return new Promise<unknown>((resolve, reject) => {
      const timer = setTimeout(() => {
        this.#waiting.delete(id);
        reject(
          new LabError('deadline', `The probe of ${this.#what} did not answer "${command.kind}" in ${timeoutMs} ms.`),
        );
      }, timeoutMs);
      this.#waiting.set(id, {
        resolve: (value) => {
          clearTimeout(timer);
          resolve(value);
        },
        reject: (error) => {
          clearTimeout(timer);
          reject(error);
        },
      });
      this.#child ??= this.#start();
      this.#child.stdin.write(`${JSON.stringify({ ...command, id })}\n`);
    }) as Promise<T>;
  }

  #start(): ChildProcessWithoutNullStreams {
    const argv = [
      `--net=${this.#netnsPath}`,
      '--',
      nodeBinary(),
      '--disable-warning=ExperimentalWarning',
      siblingScript('probe-process'),
    ];
    const child = spawn('nsenter', argv, { stdio: ['pipe', 'pipe', 'pipe'] });
    let said = '';
    child.stderr.on('data', (chunk: Uint8Array) => {
      said = (said + Buffer.from(chunk).toString('utf8')).slice(-2000);
    });
    child.stdin.on('error', () => undefined); // The end of the process says more.
    createInterface({ input: child.stdout }).on('line', (line) => this.#receive(JSON.parse(line) as ProbeReply));
    const lost = (why: string): void => {
      if (this.#child === child) this.#child = undefined;
      for (const { reject } of this.#waiting.values()) {
        reject(new LabError('probe', `The probe of ${this.#what} ended (${why}) before it answered: ${said.trim()}`));
      }
      this.#waiting.clear();
    };
    child.once('error', (error) => lost(error.message));
    child.once('close', (code, signal) => lost(`code ${code}, signal ${signal}`));
    return child;
  }

  #receive(reply: ProbeReply): void {
    const waiting = this.#waiting.get(reply.id);
    this.#waiting.delete(reply.id);
    if (reply.ok) waiting?.resolve(reply.value);
    else waiting?.reject(new LabError('probe', `The probe of ${this.#what} failed: ${reply.code}: ${reply.message}.`));
  }
}

/** A program beside this file, in the form that this file runs in: TypeScript from source, JavaScript when built. */
export function siblingScript(name: string): string {
  const here = fileURLToPath(import.meta.url);
  const extension = here.slice(here.lastIndexOf('.'));
  const path = fileURLToPath(new URL(`./${name}${extension}`, import.meta.url));
  if (!existsSync(path)) throw new LabError('unavailable', `Cannot find the program "${path}" beside the lab.`);
  return path;
}
