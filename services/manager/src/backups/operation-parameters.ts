import type { BackupMethod, VolumeOperation } from '@skep/contracts';
import { BACKUP_METHODS } from '@skep/objects';

type Texts = Readonly<Record<string, string>>;

export interface BackupParameters {
  readonly method: BackupMethod;
  readonly isScheduled: boolean;
  readonly allowsEmpty: boolean;
}

export interface RestoreParameters {
  readonly snapshotId: string;
  readonly sizeBytes: number;
  /** The service whose restore command loads the snapshot's dump. Empty if the snapshot's files are restored. */
  readonly serviceId: string;
  readonly isDump: boolean;
  /** For the volume, if it has to be created. */
  readonly labels: Texts;
}

export function fromBackupParameters({ method, isScheduled, allowsEmpty }: BackupParameters): Texts {
  return { method, ...(isScheduled && { scheduled: 'true' }), ...(allowsEmpty && { allowEmpty: 'true' }) };
}

export function toBackupParameters({ parameters }: VolumeOperation): BackupParameters {
  return {
    method: BACKUP_METHODS.find((method) => method === parameters['method']) ?? 'stop',
    isScheduled: parameters['scheduled'] === 'true',
    allowsEmpty: parameters['allowEmpty'] === 'true',
  };
}

export function fromRestoreParameters({ snapshotId, sizeBytes, serviceId, isDump, labels }: RestoreParameters): Texts {
  return {
    snapshot: snapshotId,
    size: String(sizeBytes),
    labels: JSON.stringify(labels),
    ...(isDump && { dump: 'true' }),
    ...(serviceId !== '' && { service: serviceId }),
  };
}

export function toRestoreParameters({ parameters }: VolumeOperation): RestoreParameters {
  const { snapshot = '', size = '0', service = '', dump, labels = '{}' } = parameters;
  return {
    snapshotId: snapshot,
    sizeBytes: Number(size),
    serviceId: service,
    isDump: dump === 'true',
    labels: JSON.parse(labels) as Texts,
  };
}
