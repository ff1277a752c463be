import { writeFileSync } from 'node:fs';
import {
  condaForgeProgram,
  createRepository,
  eventually,
  type LabCluster,
  type LabHost,
  type LabProcess,
} from '@skep/testing';

const PORT = 9000;
const BUCKET = 'backups';
const KEYS = { AWS_ACCESS_KEY_ID: 'lab-access-key', AWS_SECRET_ACCESS_KEY: 'lab-secret-key' };

/** Undefined if rclone cannot be installed here. Debian's is too old to serve S3. */
export const RCLONE = await condaForgeProgram('rclone', 'rclone', { ignoresPath: true });

export interface S3Server {
  /** For --backup-repository. */
  readonly repository: string;
  /** The content of the secret for --backup-credentials-secret. */
  readonly credentials: string;
  /** The same credentials, for a restic that the test runs itself. */
  readonly environment: Readonly<Record<string, string>>;
  readonly process: LabProcess;
}

/** Serves a bucket with an empty repository on a host of a lab, until the lab is destroyed. */
export async function startS3Server(host: LabHost, password: string): Promise<S3Server> {
  const directory = `${host.directory}/s3`;
  createRepository(`${directory}/${BUCKET}`, password);
  const address = `${host.address}:${PORT}`;
  const flags = ['--config', '/dev/null', '--addr', address, '--auth-key', Object.values(KEYS).join(',')];
  const process = await host.spawn([RCLONE ?? 'rclone', 'serve', 's3', ...flags, directory]);
  await eventually(
    async () => {
      const { stdout } = await host.exec(['ss', '-Hltn', `sport = :${PORT}`]);
      if (stdout === '') throw new Error(`nothing listens on ${address}`);
    },
    { timeoutMs: 60_000, what: 'the S3 server' },
  );
  const lines = Object.entries(KEYS).map(([name, value]) => `${name}=${value}\n`);
  return { repository: `s3:http://${address}/${BUCKET}`, credentials: lines.join(''), environment: KEYS, process };
}

/** Starts a server on the cluster's client, and makes it the backup repository. */
export async function useS3Repository(cluster: LabCluster): Promise<void> {
  const password = 'a password';
  const { repository, credentials } = await startS3Server(cluster.client, password);
  for (const [name, content] of Object.entries({ password, keys: credentials })) {
    writeFileSync(`${cluster.client.directory}/${name}`, content);
    await cluster.mustSwarmctl(['secret', 'create', name, `${cluster.client.directory}/${name}`]);
  }
  const secrets = ['--backup-password-secret', 'password', '--backup-credentials-secret', 'keys'];
  await cluster.mustSwarmctl(['cluster', 'update', '--backup-repository', repository, ...secrets]);
}
