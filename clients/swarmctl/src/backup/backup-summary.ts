import { StateReader } from '@skep/adapter-manager-state';
import { OBJECT_KINDS } from '@skep/store';
import { CliError } from '../cli/cli-error.ts';
import { type BackupHeader, readBackup } from './backup-file.ts';

/** The contents of a fully verified backup file. */
export interface BackupSummary {
  readonly header: BackupHeader;
  readonly sizeBytes: number;
  readonly managerAddresses: readonly string[];
  /** By kind of object. */
  readonly counts: Readonly<Record<string, number>>;
}

/** Reads and checks a whole backup, down to its objects. Throws CliError. */
export async function summariseBackup(path: string, passphrase: string): Promise<BackupSummary> {
  const reader = new StateReader();
  let header: BackupHeader | undefined;
  let sizeBytes = 0;
  for await (const message of readBackup(path, passphrase)) {
    if (message.kind === 'header') header = message;
    if (message.kind !== 'data') continue;
    sizeBytes += message.data.length;
    parsed(path, () => reader.push(message.data));
  }
  const { members, store } = parsed(path, () => reader.finish());
  if (header === undefined || store.cluster()?.id !== header.clusterId) {
    throw new CliError(
      'failed',
      `The cluster in ${path} does not match the file's header. Use another copy of the backup.`,
    );
  }
  return {
    header,
    sizeBytes,
    managerAddresses: members.map(({ address }) => address),
    counts: Object.fromEntries(OBJECT_KINDS.map((kind) => [kind, store.count(kind)])),
  };
}

function parsed<T>(path: string, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw new CliError('failed', `Cannot read the cluster state in ${path}: ${String(error)}`, { cause: error });
  }
}
