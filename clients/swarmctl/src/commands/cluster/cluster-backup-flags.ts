import { type Parsed, present } from '@skep/compose/values';
import type { BackupRetention, UpdateBackupSettingsRequest } from '@skep/contracts';
import { findRepositoryProblem, RETENTION_PERIODS, toBackupRetention } from '@skep/objects';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import type { FlagReader } from '../../spec/flag-reader.ts';

/** Adds the flags for backups to `swarmctl cluster update`. */
export function addBackupFlags(command: Command): void {
  command
    .option('--backup-repository <url>', "restic repository for backups, such as s3:https://HOST/BUCKET; '' for none")
    .option('--backup-password-secret <secret>', "Secret with the repository's password")
    .option(
      '--backup-credentials-secret <secret>',
      "Secret with the storage's credentials as NAME=value lines; '' for none",
    )
    .option('--backup-state-schedule <cron>', "When the cluster's state is backed up to the repository; '' for never")
    .option('--backup-state-time-zone <zone>', 'Time zone of that schedule (default UTC)')
    .option('--backup-state-keep <PERIOD=N,…>', 'State backups to retain (default last=3,daily=7,weekly=4,monthly=6)')
    .option('--backup-state-passphrase-secret <secret>', 'Secret with the passphrase that encrypts state backups');
}

/** Undefined if none of the flags was given. A URL with a password is refused before it is sent anywhere. */
export function readBackupFlags(flags: FlagReader): UpdateBackupSettingsRequest | undefined {
  const repository = flags.text('backup-repository');
  const problem = repository === undefined || repository === '' ? undefined : findRepositoryProblem(repository);
  if (problem !== undefined) throw new CliError('usage', `Invalid value for --backup-repository. ${problem}`);
  const request = {
    ...present('repository', repository),
    ...present('passwordSecret', flags.text('backup-password-secret')),
    ...present('credentialsSecret', flags.text('backup-credentials-secret')),
    ...present('stateCron', flags.text('backup-state-schedule')),
    ...present('stateTimeZone', flags.text('backup-state-time-zone')),
    ...present('stateRetention', flags.parse('backup-state-keep', parseRetention)),
    ...present('statePassphraseSecret', flags.text('backup-state-passphrase-secret')),
  };
  return Object.keys(request).length === 0 ? undefined : request;
}

function parseRetention(text: string): Parsed<BackupRetention> {
  const counts: Partial<Record<keyof BackupRetention, number>> = {};
  for (const pair of text.split(',')) {
    const [, name, count] = /^\s*(\w+)=(\d{1,9})\s*$/.exec(pair) ?? [];
    const period = RETENTION_PERIODS.find((one) => one === name);
    if (period === undefined || period in counts) {
      return {
        kind: 'problem',
        expected: `counts such as daily=7,weekly=4, for any of ${RETENTION_PERIODS.join(', ')}`,
      };
    }
    counts[period] = Number(count);
  }
  return { kind: 'value', value: toBackupRetention(counts) };
}
