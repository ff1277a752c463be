import { present } from '@skep/compose/values';
import type { Cluster, UpdateArchiveRequest } from '@skep/contracts';
import { EMBEDDED_ARCHIVE, parseRedisUrl } from '@skep/objects';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import type { Connection } from '../../client/connection.ts';
import { READ } from '../../client/listing.ts';
import type { FlagReader } from '../../spec/flag-reader.ts';

/** Adds the archive's flags to `swarmctl cluster update`. */
export function addArchiveFlags(command: Command): void {
  command
    .option('--archive <url>', 'Where history is kept: a Redis URL, or embedded (default embedded)')
    .option('--archive-password-secret <secret>', "Secret with the Redis password; '' for none")
    .option('--archive-sentinel-password-secret <secret>', "Secret with the sentinels' password; '' for none")
    .option('--archive-ca-config <config>', "Config with the CA certificate of Redis; '' for the public authorities")
    .option('--archive-max-age <duration>', 'How long Redis keeps history (default 720h, or 30 days)')
    .option('--archive-max-size <bytes>', 'How much history Redis keeps (default 1GiB)');
}

/** Undefined if none of the flags was given. A URL with a password is refused before it is sent anywhere. */
export function readArchiveFlags(flags: FlagReader): UpdateArchiveRequest | undefined {
  const url = flags.text('archive');
  const address = url === undefined || url === EMBEDDED_ARCHIVE ? undefined : parseRedisUrl(url);
  if (address !== undefined && 'problem' in address) {
    throw new CliError('usage', `Invalid value for --archive. ${address.problem}`);
  }
  const request = {
    ...present('url', url),
    ...present('passwordSecret', flags.text('archive-password-secret')),
    ...present('sentinelPasswordSecret', flags.text('archive-sentinel-password-secret')),
    ...present('caConfig', flags.text('archive-ca-config')),
    ...present('maxAgeMs', flags.durationMs('archive-max-age')),
    ...present('maxSizeBytes', flags.bytes('archive-max-size')),
  };
  return Object.keys(request).length === 0 ? undefined : request;
}

/** Why the connected manager cannot write to Redis; nothing if it can, or if the archive is embedded. */
export async function checkArchive(
  { archiveSettings }: Connection,
  { redisArchive }: Cluster,
): Promise<{ readonly archiveProblem?: string }> {
  if (redisArchive === undefined) return {};
  const { problem } = await archiveSettings.checkArchive({}, READ);
  return problem === '' ? {} : { archiveProblem: problem };
}
