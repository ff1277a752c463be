import { mkdirSync, writeFileSync } from 'node:fs';
import { eventually, type LabHost } from '@skep/testing';

/** One TCP connection in, one out. */
export interface Forwarding {
  readonly from: { readonly address: string; readonly port: number };
  readonly to: { readonly address: string; readonly port: number };
}

/** Where proxies are started: on a host, or in the network of a container of it. */
export interface ProxySite {
  readonly host: LabHost;
  /** Words before a command that enter the container's network; none for the host's own. */
  readonly enter: readonly string[];
}

const START_TIMEOUT_MS = 10_000;

/** haproxy at layer 4, with a thread for each of two cores. */
function haproxyConfiguration({ from, to }: Forwarding): string {
  return [
    'global',
    '  nbthread 2',
    '  maxconn 4096',
    'defaults',
    '  mode tcp',
    '  timeout connect 5s',
    '  timeout client 1m',
    '  timeout server 1m',
    'listen bench',
    `  bind ${from.address}:${from.port}`,
    `  server replica ${to.address}:${to.port}`,
    '',
  ].join('\n');
}

/** haproxy before several servers, each asked twice a second; a connection that one refuses goes to another. */
function haproxyBeforeConfiguration(from: Forwarding['from'], servers: readonly Forwarding['to'][]): string {
  return [
    'defaults',
    '  mode tcp',
    '  option redispatch 1',
    '  retries 3',
    '  timeout connect 2s',
    '  timeout client 1m',
    '  timeout server 1m',
    'listen bench',
    `  bind ${from.address}:${from.port}`,
    '  option httpchk GET /health',
    ...servers.map(
      ({ address, port }, index) => `  server s${index} ${address}:${port} check inter 500ms fall 1 rise 1`,
    ),
    '',
  ].join('\n');
}

/** nginx's stream module, with a worker for each of two cores. */
function nginxConfiguration({ from, to }: Forwarding): string {
  return [
    'load_module /usr/lib/nginx/modules/ngx_stream_module.so;',
    'daemon off;',
    'worker_processes 2;',
    'error_log stderr error;',
    'pid nginx.pid;',
    'events { worker_connections 4096; }',
    'stream {',
    `  server { listen ${from.address}:${from.port}; proxy_pass ${to.address}:${to.port}; }`,
    '}',
    '',
  ].join('\n');
}

/** Starts it and returns its process, which may have others below it. */
export async function startHaproxy(site: ProxySite, forwarding: Forwarding): Promise<number> {
  const file = `${site.host.directory}/haproxy-${forwarding.from.port}.cfg`;
  writeFileSync(file, haproxyConfiguration(forwarding));
  return await start(site, 'haproxy', ['haproxy', '-db', '-f', file], forwarding.from);
}

export async function startHaproxyBefore(
  site: ProxySite,
  from: Forwarding['from'],
  servers: readonly Forwarding['to'][],
): Promise<void> {
  const file = `${site.host.directory}/haproxy-${from.port}.cfg`;
  writeFileSync(file, haproxyBeforeConfiguration(from, servers));
  await start(site, 'haproxy', ['haproxy', '-db', '-f', file], from);
}

export async function startNginx(site: ProxySite, forwarding: Forwarding): Promise<number> {
  const directory = `${site.host.directory}/nginx-${forwarding.from.port}`;
  mkdirSync(directory, { recursive: true });
  writeFileSync(`${directory}/nginx.conf`, nginxConfiguration(forwarding));
  return await start(site, 'nginx', ['nginx', '-p', directory, '-c', `${directory}/nginx.conf`], forwarding.from);
}

/** What a Docker Engine starts for a published port, for connections that its rules don't catch. */
export async function startDockerProxy(site: ProxySite, { from, to }: Forwarding): Promise<number> {
  // It reports on descriptor 3 that it listens.
  const words = ['sh', '-c', 'exec 3>/dev/null; exec docker-proxy "$@"', 'docker-proxy', '-proto', 'tcp'];
  words.push('-host-ip', from.address, '-host-port', String(from.port));
  words.push('-container-ip', to.address, '-container-port', String(to.port));
  return await start(site, 'docker-proxy', words, from);
}

async function start(site: ProxySite, what: string, words: string[], from: Forwarding['from']): Promise<number> {
  const proxy = await site.host.spawn([...site.enter, ...words], { what: `${what}-${from.port}` });
  const isListening = [...site.enter, 'ss', '-Hltn', `sport = :${from.port}`];
  await eventually(
    async () => {
      if (proxy.exit !== undefined) throw new Error(`${what} ended: ${proxy.logTail()}`);
      if ((await site.host.exec(isListening)).stdout === '') throw new Error(`${what} is not listening yet`);
    },
    { timeoutMs: START_TIMEOUT_MS, what: `${what} listens on ${from.port}` },
  );
  return proxy.pid;
}
