// The ingress benchmark, as a process on a lab host: DIRECTORY TRAEFIK CADDY.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { text } from 'node:stream/consumers';
import { eventually, mustRunCommand } from '@skep/testing';
import { caddyProxy, type IngressProxy, type Site, skepProxy, traefikProxy } from './ingress-proxies.ts';
import { usageOfTree } from './process-usage.ts';
import { childrenOf, processorTimeMs } from './processor-time.ts';
import { measureUpload, SINK_PORT, startSlowLink } from './ingress-upload.ts';
import { errorCount, parseWrkReport, wrkCommand } from './wrk.ts';

const ROUTE_COUNT = 1_000;
const ROUNDS = 3;
const LOAD_SECONDS = 3;
const FIRST_PORT = 8_000;

/** For wrk: every tenth request is a POST. */
const MIXED_SCRIPT = `
local count, get, post = 0
function init() get, post = wrk.format(), wrk.format("POST", nil, { Host = "localhost" }, "name=value") end
function request() count = count + 1; return count % 10 == 0 and post or get end
`;

/** For wrk: each request goes to the next route. */
const SPREAD_SCRIPT = `
local count, requests = 0, {}
function init()
  for index = 1, ${ROUTE_COUNT - 1} do
    requests[index] = wrk.format(nil, nil, { Host = "site" .. (index + ${2 * ROUNDS - 1}) .. ".example.test" })
  end
end
function request() count = count + 1; return requests[count % #requests + 1] end
`;

const [directory = '', traefik = '', caddy = ''] = process.argv.slice(2);

/** nginx answers with 1 KiB that starts with the port. */
function startReplicas(): void {
  const listens = Array.from({ length: ROUNDS + 1 }, (_, index) => `listen 127.0.0.1:${FIRST_PORT + index};`);
  const server = `server { ${listens.join(' ')} return 200 "$server_port${' '.repeat(1_020)}"; }`;
  const http = `http { access_log off; keepalive_requests 100000000; ${server} }`;
  writeFileSync(`${directory}/nginx.conf`, `daemon off; master_process off; pid nginx.pid; events {} ${http}`);
  spawn('nginx', ['-p', directory, '-c', `${directory}/nginx.conf`], { stdio: 'ignore' }).unref();
}

async function makeSite(host: string): Promise<Site> {
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', '-'];
  const names = ['-subj', `/CN=${host}`, '-addext', `subjectAltName=DNS:${host}`];
  const pem = await mustRunCommand(['openssl', 'req', '-x509', ...key, ...names]);
  const at = pem.indexOf('-----BEGIN CERTIFICATE');
  return { host, keyPem: pem.slice(0, at), chainPem: pem.slice(at), ports: [FIRST_PORT] };
}

/** Milliseconds from a change until the site's last replica answers, on a new and verified connection. */
async function timeChange(proxy: IngressProxy, sites: readonly Site[], changed: Site): Promise<number> {
  const isServed = async (): Promise<boolean> => {
    const { host, chainPem: ca, ports } = changed;
    const request = get({ host: '127.0.0.1', servername: host, headers: { host }, ca, agent: false });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    return Number(await text(response)) === ports.at(-1);
  };
  const startMs = performance.now();
  const served = eventually(isServed, { what: `${proxy.name} serves`, timeoutMs: 120_000, intervalMs: 10 });
  const [elapsedMs] = await Promise.all([served.then(() => performance.now() - startMs), proxy.serve(sites)]);
  return elapsedMs;
}

/** After a reload, HAProxy's old process would add its memory, and take its CPU time out of the sum when it exits. */
async function settle(proxy: IngressProxy): Promise<void> {
  await eventually(() => childrenOf(proxy.pid()).length <= 1, { what: 'old processes exit', timeoutMs: 60_000 });
}

/** Requests per CPU second, and for Skep the worker's share of that time. */
async function measureLoad(proxy: IngressProxy, ...wrkFlags: string[]): Promise<string> {
  await settle(proxy);
  const beforeMs = processorTimeMs([proxy.pid()]);
  const argv = wrkCommand({ url: 'https://localhost', mode: 'keep-alive', seconds: LOAD_SECONDS, connections: 32 });
  const output = mustRunCommand([...argv, ...wrkFlags]);
  // After the start of wrk, which is not the worker's work.
  const ownBefore = process.cpuUsage();
  const report = parseWrkReport(await output);
  const { user, system } = process.cpuUsage(ownBefore);
  if (errorCount(report) > 0) throw new Error(`${proxy.name} failed requests: ${JSON.stringify(report.errors)}`);
  const workerMs = proxy.isPartlyHere === true ? (user + system) / 1000 : 0;
  const totalMs = processorTimeMs([proxy.pid()]) - beforeMs + workerMs;
  const share = workerMs === 0 ? '' : ` (${((100 * workerMs) / totalMs).toFixed(1)}%)`;
  return `${(report.requests / (totalMs / 1000)).toFixed(0)}${share}`;
}

async function measure(proxy: IngressProxy, first: Site, many: readonly Site[], extra: readonly Site[]): Promise<void> {
  let sites: readonly Site[] = [];
  const change = async (site: Site): Promise<string> => {
    sites = [...sites.filter(({ host }) => host !== site.host), site];
    return (await timeChange(proxy, sites, site)).toFixed(0);
  };
  const row = async (label: string, round: (index: number) => Promise<string>): Promise<void> => {
    const figures: string[] = [];
    for (let index = 0; index < ROUNDS; index += 1) figures.push(await round(index));
    console.log(`  ${label.padEnd(48)}${figures.map((figure) => figure.padStart(15)).join('')}`);
  };
  const addReplica = (site: Site, index: number): Promise<string> =>
    change({ ...site, ports: Array.from({ length: index + 2 }, (_, offset) => FIRST_PORT + offset) });
  console.log(proxy.isPartlyHere === true ? `${proxy.name} (the worker's share)` : proxy.name);
  await change(first);
  await measureLoad(proxy);
  await row('1 route: requests per CPU second', () => measureLoad(proxy));
  await row('1 route: the same with one POST in ten', () => measureLoad(proxy, '--script', `${directory}/mixed.lua`));
  await row('1 route: a new replica, ms', (index) => addReplica(first, index));
  await change({ ...first, ports: [SINK_PORT] });
  await row('upload at 50 ms, HTTP/2 offered, MB/s', () => measureUpload(directory, '--http2'));
  await row('upload at 50 ms, HTTP/1.1, MB/s', () => measureUpload(directory, '--http1.1'));
  sites = many;
  await change(first);
  await row(`${ROUTE_COUNT} routes: requests per CPU second`, () => measureLoad(proxy));
  await row(`${ROUTE_COUNT} routes: the same, spread over all`, () =>
    measureLoad(proxy, '--script', `${directory}/spread.lua`),
  );
  await row(`${ROUTE_COUNT} routes: a new replica, ms`, (index) => addReplica(first, index));
  await row(`${ROUTE_COUNT} routes: a new route, ms`, (index) => change(extra[index] ?? first));
  await row(`${ROUTE_COUNT} routes: a new sticky route, ms`, (index) =>
    change({ ...(extra[ROUNDS + index] ?? first), stickyCookie: `cookie${index}` }),
  );
  await settle(proxy);
  console.log(`  memory at the end: ${(usageOfTree(proxy.pid()).pssBytes / 2 ** 20).toFixed(0)} MiB`);
  await proxy.stop();
}

writeFileSync(`${directory}/mixed.lua`, MIXED_SCRIPT);
writeFileSync(`${directory}/spread.lua`, SPREAD_SCRIPT);
startReplicas();
startSlowLink(directory);
const others: Site[] = [];
while (others.length < ROUTE_COUNT - 1 + 2 * ROUNDS) others.push(await makeSite(`site${others.length}.example.test`));
const loaded = await makeSite('localhost');
for (const proxy of [skepProxy(directory), traefikProxy(directory, traefik), caddyProxy(directory, caddy)]) {
  await measure(proxy, loaded, others.slice(2 * ROUNDS), others.slice(0, 2 * ROUNDS));
}
