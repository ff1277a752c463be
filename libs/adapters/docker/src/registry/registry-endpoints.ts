// Where and how an engine would reach a registry, as far as its description and its certificate folder say.
import { lookup } from 'node:dns/promises';
import { readdir, readFile } from 'node:fs/promises';
import { BlockList, isIPv6 } from 'node:net';
import { join } from 'node:path';
import { createSecureContext, getCACertificates, type SecureContext, type SecureContextOptions } from 'node:tls';
import type { InfoJson } from '../api/engine-json.ts';

const DOCKER_HUB_URL = 'https://registry-1.docker.io';

export interface RegistryEndpoint {
  /** Without a final slash. */
  readonly url: string;
  /** A mirror gets no credentials. */
  readonly isMirror: boolean;
  /** Plain HTTP and unverified certificates are accepted. */
  readonly isInsecure: boolean;
  readonly secureContext: SecureContext;
  readonly proxyEnv: Readonly<Record<string, string>>;
}

/** In the order in which to try them. `registry` is a host with its port, or docker.io. */
export async function* endpointsOf(
  registry: string,
  info: InfoJson,
  certificatesDirectory = '/etc/docker/certs.d',
): AsyncGenerator<RegistryEndpoint> {
  const proxyEnv = {
    HTTP_PROXY: toProxyUrl(info.HttpProxy),
    HTTPS_PROXY: toProxyUrl(info.HttpsProxy),
    NO_PROXY: `localhost,127.0.0.1,${info.NoProxy ?? ''}`,
  };
  const describe = async (url: string, isMirror: boolean): Promise<RegistryEndpoint> => {
    const { host } = new URL(url);
    const isInsecure = url.startsWith('http:') || (url !== DOCKER_HUB_URL && (await isInsecureHost(host, info)));
    const secureContext = createSecureContext(await readCertificates(join(certificatesDirectory, host)));
    return { url, isMirror, isInsecure, proxyEnv, secureContext };
  };
  const isHub = registry === 'docker.io';
  if (isHub) for (const mirror of info.RegistryConfig?.Mirrors ?? []) yield describe(mirror.replace(/\/$/, ''), true);
  const own = await describe(isHub ? DOCKER_HUB_URL : `https://${registry}`, false);
  yield own;
  if (own.isInsecure) yield { ...own, url: `http://${registry}` };
}

function toProxyUrl(proxy = ''): string {
  return proxy === '' || proxy.includes('://') ? proxy : `http://${proxy}`;
}

async function isInsecureHost(host: string, { RegistryConfig: config }: InfoJson): Promise<boolean> {
  const named = config?.IndexConfigs?.[host];
  if (named !== undefined) return named.Secure === false;
  const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIPv6(address) ? 'ipv6' : 'ipv4');
  const subnets = new BlockList();
  for (const subnet of config?.InsecureRegistryCIDRs ?? []) {
    const [address = '', prefix] = subnet.split('/');
    subnets.addSubnet(address, Number(prefix), familyOf(address));
  }
  // Behind a proxy, the name need not resolve here.
  const found = await lookup(host.replace(/:\d+$|[[\]]/g, ''), { all: true }).catch(() => []);
  return found.length > 0 && found.every(({ address }) => subnets.check(address, familyOf(address)));
}

/** Docker's layout: authorities are *.crt, and a client has NAME.cert with NAME.key. */
async function readCertificates(directory: string): Promise<SecureContextOptions> {
  const names = await readdir(directory).catch(() => []);
  const read = (name: string): Promise<string> => readFile(join(directory, name), 'utf8');
  const own = await Promise.all(names.filter((name) => name.endsWith('.crt')).map(read));
  const ca = [...new Set([...getCACertificates('default'), ...getCACertificates('system'), ...own])];
  const client = names.find((name) => name.endsWith('.cert'));
  return client === undefined
    ? { ca }
    : { ca, cert: await read(client), key: await read(client.replace(/cert$/, 'key')) };
}
