import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { IprouteHost, ProcessCommandRunner } from '@skep/adapter-iproute';
import { PinoLogger, SystemClock } from '@skep/adapter-system';
import { createNodeProxy } from '@skep/worker/proxy';

export interface Site {
  readonly host: string;
  readonly chainPem: string;
  readonly keyPem: string;
  /** Of its replicas, on 127.0.0.1. */
  readonly ports: readonly number[];
  readonly stickyCookie?: string;
}

/** A proxy on port 443. Each is configured in its fastest way, and starts at the first call of `serve`. */
export interface IngressProxy {
  readonly name: string;
  /** Whether a part of it runs in this process, as Skep's worker does. */
  readonly isPartlyHere?: boolean;
  serve(sites: readonly Site[]): Promise<void> | void;
  pid(): number;
  stop(): Promise<void>;
}

export function skepProxy(directory: string): IngressProxy {
  const commands = new ProcessCommandRunner();
  const stopped = new AbortController();
  const proxy = createNodeProxy({
    stateDirectory: `${directory}/keys`,
    runDirectory: `${directory}/run`,
    host: new IprouteHost(commands),
    commands,
    clock: new SystemClock(),
    logger: new PinoLogger({ level: 'warn', fields: {} }),
    signal: stopped.signal,
  });
  return {
    name: 'Skep',
    isPartlyHere: true,
    async serve(sites) {
      const routes = sites.map(({ host, ports, stickyCookie }) => ({
        route: { host, path: '', stripPrefix: false, allowedAddresses: [], ...(stickyCookie && { stickyCookie }) },
        serviceName: host,
        backends: ports.map((port) => ({ id: `${host}:${port}`, address: '127.0.0.1', port, weight: 1 })),
      }));
      const certificates = new Map(sites.map(({ host, chainPem, keyPem }) => [host, { chainPem, keyPem }]));
      const credentials = { certificates, passwordFiles: new Map<string, string>() };
      await proxy.apply({ routes, trustedProxies: [], hasAccessLog: false, credentials });
      if (proxy.problem !== undefined) throw new Error(proxy.problem);
    },
    pid: () => Number(readFileSync(`${directory}/run/haproxy.pid`, 'utf8')),
    async stop() {
      await proxy.apply(undefined);
      stopped.abort();
    },
  };
}

export function traefikProxy(directory: string, program: string): IngressProxy {
  const watched = `${directory}/traefik`;
  mkdirSync(watched);
  let child: ChildProcess | undefined;
  return {
    name: 'Traefik',
    serve(sites) {
      const byName = (entryOf: (site: Site) => unknown): unknown =>
        Object.fromEntries(sites.map((site) => [site.host, entryOf(site)]));
      const routers = byName(({ host }) => ({ rule: `Host(\`${host}\`)`, service: host, tls: {} }));
      const services = byName(({ ports, stickyCookie }) => ({
        loadBalancer: {
          servers: ports.map((port) => ({ url: `http://127.0.0.1:${port}` })),
          ...(stickyCookie && { sticky: { cookie: { name: stickyCookie } } }),
        },
      }));
      const certificates = sites.map(({ chainPem, keyPem }) => ({ certFile: chainPem, keyFile: keyPem }));
      writeFileSync(`${directory}/next`, JSON.stringify({ http: { routers, services }, tls: { certificates } }));
      renameSync(`${directory}/next`, `${watched}/sites.yml`);
      const flags = [
        '--entrypoints.https.address=:443',
        `--providers.file.directory=${watched}`,
        // By default it waits for 2 s between changes.
        '--providers.providersthrottleduration=1ms',
        '--global.checknewversion=false',
        '--global.sendanonymoususage=false',
      ];
      child ??= spawn(program, flags, { stdio: 'ignore' });
    },
    pid: () => child?.pid ?? 0,
    stop: () => kill(child),
  };
}

export function caddyProxy(directory: string, program: string): IngressProxy {
  let child: ChildProcess | undefined;
  return {
    name: 'Caddy',
    async serve(sites) {
      const routes = sites.map(({ host, ports, stickyCookie }) => {
        const upstreams = ports.map((port) => ({ dial: `127.0.0.1:${port}` }));
        const policy = stickyCookie ? { policy: 'cookie', name: stickyCookie } : { policy: 'round_robin' };
        const handler = { handler: 'reverse_proxy', upstreams, load_balancing: { selection_policy: policy } };
        return { match: [{ host: [host] }], handle: [handler], terminal: true };
      });
      const server = { listen: [':443'], routes, automatic_https: { disable: true }, tls_connection_policies: [{}] };
      const pairs = sites.map(({ chainPem, keyPem }) => ({ certificate: chainPem, key: keyPem }));
      const body = JSON.stringify({
        admin: { listen: '127.0.0.1:2019', config: { persist: false } },
        apps: {
          http: { servers: { server } },
          tls: { certificates: { load_pem: pairs }, disable_ocsp_stapling: true },
        },
      });
      if (child === undefined) {
        writeFileSync(`${directory}/caddy.json`, body);
        child = spawn(program, ['run', '--config', `${directory}/caddy.json`], {
          stdio: 'ignore',
          env: { HOME: directory },
        });
        return;
      }
      const headers = { 'content-type': 'application/json', origin: 'http://127.0.0.1:2019', connection: 'close' };
      const response = await fetch('http://127.0.0.1:2019/load', { method: 'POST', headers, body });
      if (!response.ok) throw new Error(`Caddy refused its configuration: ${await response.text()}`);
    },
    pid: () => child?.pid ?? 0,
    stop: () => kill(child),
  };
}

async function kill(child: ChildProcess | undefined): Promise<void> {
  if (child?.kill('SIGKILL') === true) await once(child, 'exit');
}
