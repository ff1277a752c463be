import { generateKeyPairSync } from 'node:crypto';
import { type FileHandle, open, rm } from 'node:fs/promises';
import type { User, UserCredentials } from '@skep/contracts';
import { CliError } from '../../cli/cli-error.ts';
import type { Terminal } from '../../cli/terminal.ts';

const DOCKER_TLS_PORT = 2376;

export interface BundleFlags {
  /** A path, or - for stdout. */
  readonly output: string;
  readonly dockerAddress?: string;
}

/**
 * Makes a key, has the cluster certify it, and writes the bundle. The private key never leaves this machine, and the
 * file is opened first, so that no certificate is issued that cannot be saved.
 */
export async function writeBundle(
  { output, dockerAddress }: BundleFlags,
  terminal: Terminal,
  certify: (publicKey: string) => Promise<{ readonly user: User; readonly credentials: UserCredentials }>,
): Promise<void> {
  if (dockerAddress !== undefined && !/^([\w.-]+|\[[\da-f:]+]):\d{1,5}$/i.test(dockerAddress)) {
    throw new CliError('usage', `Invalid value "${dockerAddress}" for --docker-address. Expected HOST:PORT.`);
  }
  if (output === '-' && terminal.out.isTty) {
    throw new CliError('usage', 'Cannot write a bundle to a terminal. Redirect the output, or specify a file.');
  }
  const { encodeBundle } = await import('../../context/bundle.ts');
  const file = output === '-' ? undefined : await createFile(output);
  try {
    const { publicKey, privateKey } = generateKeyPairSync('ec', {
      namedCurve: 'P-256',
      publicKeyEncoding: { type: 'spki', format: 'pem' },
      privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
    });
    const { user, credentials } = await certify(publicKey);
    const { clusterId, managerAddresses, rootCertificate, certificate } = credentials;
    const pems = { rootCertificatePem: rootCertificate, certificatePem: certificate, privateKeyPem: privateKey };
    const context = { user: user.spec.annotations.name, clusterId, managerAddresses, ...pems };
    const bundle = encodeBundle(
      context,
      dockerAddress ?? (managerAddresses[0] ?? '').replace(/\d+$/, `${DOCKER_TLS_PORT}`),
    );
    if (file === undefined) terminal.out.writeRaw(bundle);
    else await file.writeFile(bundle);
  } catch (error) {
    if (file !== undefined) await rm(output, { force: true });
    throw error;
  } finally {
    await file?.close();
  }
}

async function createFile(path: string): Promise<FileHandle> {
  try {
    return await open(path, 'wx', 0o600);
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    const problem = code === 'EEXIST' ? 'the file already exists' : message;
    throw new CliError('failed', `Cannot write ${path}: ${problem}. Nothing was changed. Choose another file.`, {
      cause,
    });
  }
}
