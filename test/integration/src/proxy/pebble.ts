import { readFileSync, writeFileSync } from 'node:fs';
import { eventually, type LabHost, type LabProcess, mustRunCommand } from '@skep/testing';

const DNS_PORT = 8053;
const START = { timeoutMs: 60_000 } as const;

/** A certificate that is its own root, and its key, as two files. */
export async function selfSigned(path: string, name: string): Promise<{ certificate: string; key: string }> {
  const files = { certificate: `${path}.crt`, key: `${path}.key` };
  await mustRunCommand([
    ...['openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '2'],
    ...['-subj', '/CN=test', '-addext', `subjectAltName=${name}`, '-out', files.certificate, '-keyout', files.key],
  ]);
  return files;
}

/** A DNS server for the host's authorities, in which every name has this address. */
export async function startDns(host: LabHost, address: string): Promise<LabProcess> {
  const unused = ['-defaultIPv6=', '-http01=', '-https01=', '-tlsalpn01='];
  const argv = ['pebble-challtestsrv', `-dns01=:${DNS_PORT}`, `-defaultIPv4=${address}`, ...unused];
  const server = await host.spawn(argv, { what: 'dns' });
  const isListening = async (): Promise<boolean> => (await host.exec(['ss', '-Hlun'])).stdout.includes(`:${DNS_PORT}`);
  await eventually(isListening, { ...START, what: 'the DNS server listens' });
  return server;
}

/** An httpreq server for the DNS server of `startDns`. The host is also the resolver for its zones. */
export async function startDnsProvider(
  host: LabHost,
  credentials: string,
): Promise<{ readonly url: string; records(): Promise<unknown[]> }> {
  const program = new URL('./mock-dns-provider.ts', import.meta.url).pathname;
  await host.spawn([process.execPath, program, host.address, credentials], { what: 'dns-provider' });
  const url = `http://${host.address}:8056`;
  const records = async (): Promise<unknown[]> =>
    JSON.parse((await host.exec(['curl', '--noproxy', '*', url])).stdout) as unknown[];
  await eventually(records, { ...START, what: 'the DNS provider answers' });
  return { url, records };
}

export interface Pebble {
  /** The flags of "proxy enable" that choose it. */
  readonly flags: readonly string[];
  /** A file with the root of the certificates that it issues. */
  readonly rootFile: string;
  counts(): { accounts: number; orders: number; certificates: number };
}

/** Let's Encrypt's test authority. It rejects some good nonces on purpose. */
export async function startPebble(host: LabHost, port: number, validitySeconds: number): Promise<Pebble> {
  const path = `${host.directory}/pebble-${port}`;
  const { certificate, key } = await selfSigned(path, `IP:${host.address}`);
  const pebble = {
    listenAddress: `:${port}`,
    managementListenAddress: `:${port + 1}`,
    certificate,
    privateKey: key,
    httpPort: 80,
    tlsPort: 443,
    // Profiles replace the first setting in version 2.7.
    certificateValidityPeriod: validitySeconds,
    profiles: { default: { description: 'default', validityPeriod: validitySeconds } },
  };
  writeFileSync(`${path}.json`, JSON.stringify({ pebble }));
  const argv = ['pebble', '-strict', '-config', `${path}.json`, '-dnsserver', `127.0.0.1:${DNS_PORT}`];
  const env = { PEBBLE_VA_NOSLEEP: '1', PEBBLE_AUTHZREUSE: '0' };
  const { logFile } = await host.spawn(argv, { what: `pebble-${port}`, env });
  const rootFile = `${path}-root.crt`;
  const download = ['curl', '--fail', '--noproxy', '*', '--cacert', certificate, '--output', rootFile];
  const hasRoot = async (): Promise<boolean> =>
    (await host.exec([...download, `https://${host.address}:${port + 1}/roots/0`])).code === 0;
  await eventually(hasRoot, { ...START, what: 'pebble answers' });
  const count = (text: string): number => readFileSync(logFile, 'utf8').split(text).length - 1;
  return {
    flags: ['--acme-directory', `https://${host.address}:${port}/dir`, '--acme-ca', certificate],
    rootFile,
    counts: () => ({
      accounts: count('accounts in memory'),
      orders: count('Added order'),
      certificates: count('Issued certificate serial'),
    }),
  };
}
