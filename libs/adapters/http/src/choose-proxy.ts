import dns from 'node:dns/promises';
import { BlockList, isIP } from 'node:net';
import { HttpError, type HttpRequest } from '@skep/ports';

const LOOPBACK = ['localhost', '127.0.0.0/8', '::1', '0.0.0.0'];
/** RFC 1918, the shared address space, IPv4 link-local and IPv6 unique local addresses. */
const PRIVATE = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '100.64.0.0/10', '169.254.0.0/16', 'fc00::/7'];

export type Environment = Readonly<Record<string, string | undefined>>;

export interface ChosenProxy {
  readonly uri: string;
  /** Errors name the variable, because its value can hold a password. */
  readonly variable: string;
}

/**
 * The proxy for a request, or undefined for a direct connection. undici's own choice would send loopback requests to
 * the proxy, use HTTP_PROXY for HTTPS, and ignore address ranges in NO_PROXY.
 */
export async function chooseProxy(
  url: URL,
  { direct, deadlineMs }: Pick<HttpRequest, 'direct' | 'deadlineMs'>,
  environment: Environment,
): Promise<ChosenProxy | undefined> {
  const read = (name: string): string => (environment[name.toLowerCase()] ?? environment[name] ?? '').trim();
  const isHttps = url.protocol === 'https:';
  const variable = isHttps ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  const value = read(variable);
  if (value === '' || direct === 'all') return undefined;

  const host = url.hostname.replace(/^\[|\]$|\.$/g, '');
  const port = url.port || (isHttps ? '443' : '80');
  const entries = [...LOOPBACK, ...(direct === 'private' ? PRIVATE : []), ...read('NO_PROXY').split(/[\s,]+/)];
  const isExempt = (name: string): boolean => entries.some((entry) => matches(entry.toLowerCase(), name, port));
  if (isExempt(host)) return undefined;
  if (direct === 'private' && (await addressesOf(host, deadlineMs / 2)).some(isExempt)) return undefined;

  const uri = value.includes('://') ? value : `http://${value}`;
  if (/^https?:$/.test(URL.parse(uri)?.protocol ?? '')) return { uri, variable };
  throw new HttpError(`${variable} is not a URL such as http://proxy.example.com:3128`);
}

/** Whether it is a loopback or private address, which the internet does not route. */
export function isPrivateAddress(address: string): boolean {
  return [...LOOPBACK, ...PRIVATE].some((entry) => matches(entry, address, ''));
}

/** An entry is `*`, a domain, an address or a range of addresses, and can end with a port. */
function matches(entry: string, host: string, port: string): boolean {
  const [, bracketed, plain, entryPort = port] = /^(?:\[(.+)\]|([^:]+))(?::(\d+))?$/.exec(entry) ?? [];
  const pattern = bracketed ?? plain ?? entry;
  if (pattern === '' || entryPort !== port) return false;
  if (pattern === '*') return true;
  if (isIP(host) === 0) return `.${host}`.endsWith(`.${pattern.replace(/^\*?\.|\.$/g, '')}`);
  const [family, bits] = isIP(host) === 4 ? (['ipv4', 32] as const) : (['ipv6', 128] as const);
  const [, address = '', prefix = bits] = /^([^/]+)(?:\/(\d+))?$/.exec(pattern) ?? [];
  if (isIP(address) !== isIP(host) || Number(prefix) > bits) return false;
  const range = new BlockList();
  range.addSubnet(address, Number(prefix), family);
  return range.check(host, family);
}

/** Empty if the lookup fails or is slow. Behind a proxy, public names often do not resolve. */
function addressesOf(host: string, deadlineMs: number): Promise<readonly string[]> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, deadlineMs, []);
    void dns
      .lookup(host, { all: true })
      .catch(() => [])
      .then((found) => {
        clearTimeout(timer);
        resolve(found.map(({ address }) => address));
      });
  });
}
