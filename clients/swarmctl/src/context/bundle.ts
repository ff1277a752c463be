import { createPrivateKey, X509Certificate } from 'node:crypto';
import { tarEnd, tarFile } from '@skep/adapter-docker/tar-writer';
import { filesOfTar } from '../tar/tar-files.ts';
import { CliError } from '../cli/cli-error.ts';
import { type Context, parseContext } from './context-store.ts';

const META = 'meta.json';
const PEM_FILES = {
  rootCertificatePem: 'tls/docker/ca.pem',
  certificatePem: 'tls/docker/cert.pem',
  privateKeyPem: 'tls/docker/key.pem',
} as const;

/** A bundle is a tar archive in the format of `docker context export`, with what swarmctl needs in its metadata. */
export function encodeBundle(context: Context, dockerAddress: string): Buffer {
  const { user, clusterId, managerAddresses } = context;
  const meta = {
    Name: 'skep',
    Metadata: { Description: `${user} on Skep cluster ${clusterId}`, Skep: { user, clusterId, managerAddresses } },
    Endpoints: { docker: { Host: `tcp://${dockerAddress}`, SkipTLSVerify: false } },
  };
  const pems = Object.entries(PEM_FILES).map(([field, path]) =>
    entryOf(path, context[field as keyof typeof PEM_FILES]),
  );
  return Buffer.concat([entryOf(META, JSON.stringify(meta)), ...pems, tarEnd()]);
}

/** Throws CliError unless the bytes are a complete bundle whose key belongs to its certificate. */
export function decodeBundle(name: string, bytes: Uint8Array): Context {
  const refusal = (problem: string): CliError =>
    new CliError('usage', `Cannot import ${name}: ${problem}. Specify a file written by "swarmctl user create".`);
  const files = filesOfTar(bytes);
  const missing = [META, ...Object.values(PEM_FILES)].find((path) => !files.has(path));
  if (missing !== undefined) throw refusal(files.size === 0 ? 'it is not a tar archive' : `it lacks ${missing}`);
  const pems = Object.entries(PEM_FILES).map(([field, path]) => [field, files.get(path)] as const);
  const context = parseContext(JSON.stringify({ ...skepMetadataOf(files.get(META)), ...Object.fromEntries(pems) }));
  if (context === undefined) throw refusal(`its ${META} does not describe a Skep cluster`);
  if (!hasMatchingKey(context)) throw refusal('its certificates or its key are damaged');
  return context;
}

function entryOf(path: string, text: string): Buffer {
  return tarFile({ path, mode: 0o600, mtime: new Date() }, Buffer.from(text));
}

function skepMetadataOf(text = ''): object | undefined {
  try {
    return (JSON.parse(text) as { readonly Metadata: { readonly Skep?: object } }).Metadata.Skep;
  } catch {
    return undefined;
  }
}

function hasMatchingKey({ rootCertificatePem, certificatePem, privateKeyPem }: Context): boolean {
  try {
    const isRoot = new X509Certificate(rootCertificatePem).ca;
    return isRoot && new X509Certificate(certificatePem).checkPrivateKey(createPrivateKey(privateKeyPem));
  } catch {
    return false;
  }
}
