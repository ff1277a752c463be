import { writeFileSync } from 'node:fs';
import {
  condaForgeProgram,
  createRepository,
  type LabCluster,
  type LabHost,
  type LabProcess,
  S3_CREDENTIALS,
  S3_KEYS,
  serveS3,
} from '@skep/testing';

const PORT = 9000;
const BUCKET = 'backups';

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
  const process = await serveS3(host, RCLONE ?? 'rclone', directory, address);
  return { repository: `s3:http://${address}/${BUCKET}`, credentials: S3_CREDENTIALS, environment: S3_KEYS, process };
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
