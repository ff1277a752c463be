import { eventually } from './eventually.ts';
import type { LabHost } from './lab-host.ts';
import type { LabProcess } from './lab-process.ts';

/** What the server accepts, as variables for restic. */
export const S3_KEYS = { AWS_ACCESS_KEY_ID: 'lab-access-key', AWS_SECRET_ACCESS_KEY: 'lab-secret-key' } as const;

/** The same, as the content of the secret for --backup-credentials-secret. */
export const S3_CREDENTIALS: string = Object.entries(S3_KEYS)
  .map(([name, value]) => `${name}=${value}\n`)
  .join('');

/** Serves the directory's folders as buckets at HOST:PORT, until the lab is destroyed. */
export async function serveS3(host: LabHost, rclone: string, directory: string, address: string): Promise<LabProcess> {
  const flags = ['--config', '/dev/null', '--addr', address, '--auth-key', Object.values(S3_KEYS).join(',')];
  const process = await host.spawn([rclone, 'serve', 's3', ...flags, directory]);
  await eventually(
    async () => {
      const { stdout } = await host.exec(['ss', '-Hltn', `src ${address}`]);
      if (stdout === '') throw new Error(`nothing listens on ${address}`);
    },
    { timeoutMs: 60_000, what: 'the S3 server' },
  );
  return process;
}
