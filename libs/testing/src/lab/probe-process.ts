/**
 * The program behind a `Probe`. It runs inside a network namespace, reads commands from its standard input and writes
 * replies to its standard output, and ends when its input ends: it cannot outlive the test that started it.
 * It must run as it stands (Node strips the types), so it imports nothing of the project but types.
 */
import { Resolver } from 'node:dns/promises';
import { Agent, get } from 'node:http';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import type {
  DnsAnswer,
  GetCommand,
  HttpOutcome,
  LoadSummary,
  ProbeCommand,
  ProbeReply,
  ProbeRequest,
  TcpAnswer,
} from './probe-protocol.ts';

const LOAD_FAILURES_MAX = 100;
const LOAD_BODIES_MAX = 256;

/** Longest body kept; test replicas answer with some hundred bytes. */
const BODY_BYTES_MAX = 4 * 1024 * 1024;

/** How long a TCP exchange waits for more after something was received. */
const SILENCE_MS = 200;

const keepAlive = new Agent({ keepAlive: true, maxSockets: 256 });
const loads = new Map<number, (atLeast: number) => Promise<LoadSummary>>();

const lines = createInterface({ input: process.stdin });
lines.on('line', (line) => void answer(JSON.parse(line) as ProbeRequest));
lines.once('close', () => process.exit(0));

async function answer(request: ProbeRequest): Promise<void> {
  let reply: ProbeReply;
  try {
    reply = { id: request.id, ok: true, value: await perform(request) };
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    reply = { id: request.id, ok: false, code: code ?? 'ERROR', message };
  }
  process.stdout.write(`${JSON.stringify(reply)}\n`);
}

function perform(command: ProbeCommand): unknown {
  switch (command.kind) {
    case 'get':
      return httpGet(command);
    case 'get-many':
      return getMany(command);
    case 'load-start':
      return startLoad(command);
    case 'load-stop':
      return stopLoad(command.load, command.atLeast);
    case 'dns':
      return lookUp(command);
    case 'tcp':
      return exchange(command);
  }
}

function httpGet(command: Omit<GetCommand, 'kind'>): Promise<HttpOutcome> {
  const startedAt = performance.now();
  const ms = (): number => Math.round((performance.now() - startedAt) * 1000) / 1000;
  return new Promise((resolve) => {
    const fail = (error: string): void => {
      clearTimeout(timer);
      resolve({ error, ms: ms() });
    };
    const agent = command.newConnection ? false : keepAlive;
    const call = get(command.url, { agent, headers: command.headers }, (response) => {
      const remoteAddress = response.socket.remoteAddress ?? '';
      const chunks: Uint8Array[] = [];
      let bytes = 0;
      response.on('data', (chunk: Uint8Array) => {
        bytes += chunk.length;
        if (bytes > BODY_BYTES_MAX) call.destroy(Object.assign(new Error('body too long'), { code: 'TOO_LONG' }));
        else chunks.push(chunk);
      });
      response.once('error', (error: NodeJS.ErrnoException) => fail(error.code ?? error.message));
      response.once('end', () => {
        clearTimeout(timer);
        const body = Buffer.concat(chunks).toString('utf8');
        resolve({ status: response.statusCode ?? 0, body, headers: response.headers, remoteAddress, ms: ms() });
      });
    });
    const timer = setTimeout(() => {
      fail('TIMEOUT');
      call.destroy();
    }, command.timeoutMs);
    call.once('error', (error: NodeJS.ErrnoException) => fail(error.code ?? error.message));
  });
}

async function getMany(command: Extract<ProbeCommand, { kind: 'get-many' }>): Promise<HttpOutcome[]> {
  const outcomes: HttpOutcome[] = [];
  let started = 0;
  const worker = async (): Promise<void> => {
    while (started < command.count) {
      started += 1;
      outcomes.push(await httpGet(command));
    }
  };
  await Promise.all(Array.from({ length: Math.min(command.concurrency, command.count) }, worker));
  return outcomes;
}

function startLoad(command: Extract<ProbeCommand, { kind: 'load-start' }>): true {
  const startedAt = performance.now();
  const durations: number[] = [];
  const failures: { atMs: number; error: string }[] = [];
  const bodies: Record<string, number> = {};
  let requests = 0;
  let failureCount = 0;
  let badStatusCount = 0;
  let longestGapMs = 0;
  let lastGoodAt = startedAt;
  let requestsWanted = Number.POSITIVE_INFINITY;

  const note = (outcome: HttpOutcome): void => {
    const now = performance.now();
    requests += 1;
    durations.push(outcome.ms);
    if ('error' in outcome) {
      failureCount += 1;
      if (failures.length < LOAD_FAILURES_MAX)
        failures.push({ atMs: Math.round(now - startedAt), error: outcome.error });
      return;
    }
    if (outcome.status !== 200) badStatusCount += 1;
    else {
      longestGapMs = Math.max(longestGapMs, now - lastGoodAt);
      lastGoodAt = now;
    }
    const known = outcome.body in bodies || Object.keys(bodies).length < LOAD_BODIES_MAX;
    const body = known ? outcome.body : '(other)';
    bodies[body] = (bodies[body] ?? 0) + 1;
  };
  const worker = async (): Promise<void> => {
    while (requests < requestsWanted) {
      note(await httpGet(command));
      if (command.intervalMs > 0) await new Promise((resolve) => setTimeout(resolve, command.intervalMs));
    }
  };
  const workers = Promise.all(Array.from({ length: command.concurrency }, worker));
  loads.set(command.load, async (atLeast) => {
    requestsWanted = atLeast;
    longestGapMs = Math.max(longestGapMs, performance.now() - lastGoodAt);
    await workers;
    durations.sort((left, right) => left - right);
    const at = (share: number): number => durations[Math.floor(share * (durations.length - 1))] ?? 0;
    const durationMs = Math.round(performance.now() - startedAt);
    const times = {
      medianMs: at(0.5),
      p99Ms: at(0.99),
      maxMs: at(1),
      longestGapMs: Math.round(longestGapMs),
      durationMs,
    };
    return { requests, failureCount, failures, badStatusCount, bodies, ...times };
  });
  return true;
}

async function stopLoad(load: number, atLeast: number): Promise<LoadSummary> {
  const stop = loads.get(load);
  if (stop === undefined) throw new Error(`no load ${load} runs here`);
  loads.delete(load);
  return stop(atLeast);
}

async function lookUp(command: Extract<ProbeCommand, { kind: 'dns' }>): Promise<DnsAnswer> {
  const startedAt = performance.now();
  const resolver = new Resolver({ timeout: command.timeoutMs, tries: 1 });
  resolver.setServers([command.server]);
  const addresses = await (command.type === 'A' ? resolver.resolve4(command.name) : resolver.resolve6(command.name));
  return { addresses, ms: performance.now() - startedAt };
}

function exchange(command: Extract<ProbeCommand, { kind: 'tcp' }>): Promise<TcpAnswer> {
  const startedAt = performance.now();
  return new Promise((resolve, reject) => {
    const socket = connect({ host: command.address, port: command.port });
    let received = '';
    let connected: Omit<TcpAnswer, 'received'> | undefined;
    const finish = (error?: Error): void => {
      clearTimeout(timer);
      socket.destroy();
      if (connected === undefined) reject(error ?? new Error('closed before it was connected'));
      else resolve({ ...connected, received });
    };
    const timer = setTimeout(() => {
      finish(Object.assign(new Error(`no connection within ${command.timeoutMs} ms`), { code: 'TIMEOUT' }));
    }, command.timeoutMs);
    socket.once('connect', () => {
      const { localAddress = '', localPort = 0 } = socket;
      connected = { localAddress, localPort, ms: performance.now() - startedAt };
      if (command.send === '') finish();
      else socket.write(command.send);
    });
    socket.on('data', (chunk: Uint8Array) => {
      received += Buffer.from(chunk).toString('utf8');
      socket.setTimeout(SILENCE_MS, () => finish());
    });
    socket.once('error', finish);
    socket.once('close', () => finish());
  });
}
