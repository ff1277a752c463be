import type { BackupMethod, VolumeOperation, VolumePin, VolumeSnapshot } from '@skep/contracts';
import { BACKUP_METHODS, STACK_LABEL, VOLUME_COPY_OF_LABEL } from '@skep/objects';
import type { StagedVolume } from '../local-volumes/operations/installation.ts';

type Texts = Readonly<Record<string, string>>;

export interface BackupParameters {
  /** The one that was named, or whose schedule was due. */
  readonly volume: string;
  readonly method: BackupMethod;
  readonly isScheduled: boolean;
  readonly allowsEmpty: boolean;
}

/** Of a restore, an undo or a verification. */
export interface RestoreParameters {
  /** The one that was named, or whose schedule was due. */
  readonly volume: string;
  /** That volume's backup. Empty for its latest, and for an undo. */
  readonly snapshotId: string;
  /** The service whose restore command loads the snapshot's dump. Empty if the snapshot's files are restored. */
  readonly serviceId: string;
  /** In the order of the operation's volumes. */
  readonly staged: readonly StagedVolume[];
  readonly isUndo: boolean;
}

export function fromBackupParameters({ volume, method, isScheduled, allowsEmpty }: BackupParameters): Texts {
  return { volume, method, ...(isScheduled && { scheduled: 'true' }), ...(allowsEmpty && { allowEmpty: 'true' }) };
}

export function toBackupParameters({ parameters, volumes }: VolumeOperation): BackupParameters {
  return {
    volume: parameters['volume'] ?? volumes[0] ?? '',
    method: BACKUP_METHODS.find((method) => method === parameters['method']) ?? 'stop',
    isScheduled: parameters['scheduled'] === 'true',
    allowsEmpty: parameters['allowEmpty'] === 'true',
  };
}

/** An older manager continues a restore from `size`, `labels` and `dump`. */
export function fromRestoreParameters(pin: VolumePin, snapshot: VolumeSnapshot, serviceId: string): Texts {
  return {
    volume: pin.id,
    snapshot: snapshot.id,
    size: String(snapshot.sizeBytes),
    labels: JSON.stringify(restoredLabels(pin, snapshot)),
    ...(snapshot.method === 'dump' && { dump: 'true' }),
    ...(serviceId !== '' && { service: serviceId }),
  };
}

export function toRestoreParameters({ parameters, volumes }: VolumeOperation): RestoreParameters {
  const { volume = volumes[0] ?? '', snapshot = '', service = '', labels = '{}', staged, copies } = parameters;
  return {
    volume,
    snapshotId: snapshot,
    serviceId: service,
    staged:
      staged === undefined
        ? volumes.map(() => ({ labels: JSON.parse(labels) as Texts }))
        : (JSON.parse(staged) as StagedVolume[]),
    isUndo: copies !== undefined,
  };
}

/** For a restored volume that has to be created. */
export function restoredLabels(pin: VolumePin | undefined, snapshot: Pick<VolumeSnapshot, 'labels'>): Texts {
  const { [STACK_LABEL]: labelled, [VOLUME_COPY_OF_LABEL]: _, ...labels } = pin?.definition?.labels ?? snapshot.labels;
  return labelled === undefined || pin?.stack === undefined ? labels : { ...labels, [STACK_LABEL]: pin.stack };
}
