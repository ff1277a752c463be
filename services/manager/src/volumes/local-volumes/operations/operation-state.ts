// What each kind of operation stores between its steps. A list with an item for each volume has the operation's order.
import type { BackupMethod, CompletedRun, DataGap, RevisionOrigin, VerifiedBackup, VolumePin } from '@skep/contracts';
import { BACKUP_METHODS } from '@skep/objects';
import type { Member } from '@skep/orchestration';
import { type Field, flag, integer, json, latch, StateCodec, text, words } from './state-codec.ts';

export type Labels = Readonly<Record<string, string>>;

/** What an installation changes in a pin. */
export type Placement = Pick<VolumePin, 'nodeId' | 'formerNodeId' | 'copies' | 'lastRestore'>;

/** What a volume's staged data is. */
export interface StagedVolume {
  /** For the volume, if it has to be created. */
  readonly labels: Labels;
  /** Default: that of the data which it replaces. */
  readonly identity?: string | undefined;
  /** It has the writes until this time, except those in `gaps`. Unset for a copy of the current data. */
  readonly dataAtMs?: number;
  readonly gaps?: readonly DataGap[] | undefined;
  /** The backup that it comes from. Unset in a move or an undo. */
  readonly snapshotId?: string;
  /** The last runs of one-shot services that it includes. Default: those of the data which it replaces. */
  readonly runs?: readonly CompletedRun[];
}

/** The rollback that goes with a stack's restore. */
export interface RestoredRelease {
  /** The revision to return to. Unset to keep the running one. */
  readonly number?: number;
  /** Empty in an undo. */
  readonly backupId: string;
  readonly user: string;
  readonly origin?: RevisionOrigin;
  readonly timeoutMs?: number;
}

/** A pinned host path whose files a restore replaces. */
export interface HostFolder {
  readonly path: string;
  /** The relative paths inside it that stay as they are: other pins, and the backup repository. */
  readonly spared: readonly string[];
}

/** The volume that was named, or whose schedule was due. */
const NAMED_VOLUME: Field<string> = { ...text('volume'), read: (stored, { volumes }) => stored || (volumes[0] ?? '') };

const METHOD: Field<BackupMethod> = {
  ...text('method'),
  read: (stored) => BACKUP_METHODS.find((method) => method === stored) ?? 'stop',
};

/** The part of every kind that stops services. */
export const STOP_STATE = new StateCodec({
  /** The replicas that it has interrupted. */
  members: json<readonly Member[]>('members', []),
  /** Those of the services that a volume's restore restarts although they do not mount it. */
  dependents: json<readonly Member[]>('dependents', []),
  /** The source node did not answer, so its containers may still run. */
  isUnstopped: latch('unstopped'),
  /** The services' health is known. */
  isJudged: latch('judged'),
});

/** The part that moves and restores share. */
export const INSTALLATION_STATE = new StateCodec({
  ...STOP_STATE.fields,
  /** The volumes that the target node did not have. */
  created: words('created'),
  /** The volumes whose data on the target node is kept under another name. */
  setAside: words('setAside'),
  /** Those of them that were empty. */
  empty: words('empty'),
  /** The volumes whose pinned copy the target node had under a former node ID. */
  rejoined: words('rejoined'),
  /** Only in a stack's restore. */
  release: json<RestoredRelease | undefined>('release', undefined),
  /** That restore is taken back if its revision fails. */
  mustConverge: latch('mustConverge'),
  /** Each pin as it was, for as long as its switch can be taken back. */
  before: json<readonly Placement[] | undefined>('before', undefined),
  /** Why it is taken back. */
  failure: text('failure'),
  /** Nothing was written to the installed data. */
  isUnchanged: latch('unchanged'),
  /** Something may have been, so that data is kept. */
  isWritten: latch('written'),
});

/** The part that restores and verifications share. */
export const STAGING_STATE = new StateCodec({
  volume: NAMED_VOLUME,
  /** That volume's backup. Empty for its latest, and for an undo. */
  snapshotId: text('snapshot'),
  /** Each volume's own backup, or empty if it is filled from another's. */
  snapshotIds: words('snapshots'),
  /** Each volume's backup, where a stack's backup decides that. Otherwise the named volume's backup does. */
  sourceIds: words('sources'),
  /** The service whose restore command must load the dump. Empty if the snapshot's files may be restored. */
  serviceId: text('service'),
  /** A key for each temporary volume through which the copy of the service sees live folders. It only grows. */
  viewed: json<readonly string[]>('viewed', []),
  /** The copy has an empty folder in place of a live one. */
  lacksFolder: latch('lacksFolder'),
  /** The user accepts a database's errors in the load, and a failed check. */
  allowsIncomplete: latch('allowIncomplete'),
});

export const MOVE_STATE = new StateCodec({
  ...INSTALLATION_STATE.fields,
  labels: json<readonly Labels[]>('labels', []),
  /** Staged files whose source has not changed since this time are correct, and on disk. 0 before a complete pass. */
  mark: integer('mark'),
  /** The ID of the move that is to take the volumes back when this one has failed. */
  returnId: text('returnId'),
  /** Set in that move. */
  isReturn: latch('returns'),
});

export const BACKUP_STATE = new StateCodec({
  ...STOP_STATE.fields,
  volume: NAMED_VOLUME,
  method: METHOD,
  isScheduled: latch('scheduled'),
  allowsEmpty: latch('allowEmpty'),
  pausedIds: words('paused'),
  /** The revision whose deploy waits for it. 0 for none. */
  beforeRelease: integer('beforeRelease'),
  /** The ID of the stack's backup, once that counts. */
  backupId: text('backup'),
  /** Set once the backup counts. */
  snapshotId: text('snapshot'),
  sizeBytes: integer('size'),
  /** `snapshotId` is not the final ID yet. */
  isUntagged: flag('untagged'),
  /** The repository has yet to be tidied. */
  isUntidy: flag('untidy'),
  appliesRetention: flag('expires'),
  /** How far the node's clock was ahead of the leader's at the end. 0 if they agreed. */
  clockSkewMs: integer('skew'),
});

export type BackupRequest = Partial<
  Pick<ReturnType<typeof BACKUP_STATE.read>, 'isScheduled' | 'allowsEmpty' | 'beforeRelease'>
>;

export const RESTORE_STATE = new StateCodec({
  ...INSTALLATION_STATE.fields,
  ...STAGING_STATE.fields,
  /** For the named volume, if it has to be created. */
  labels: json<Labels>('labels', {}),
  /** Empty until the data is staged. */
  staged: json<readonly StagedVolume[]>('staged', []),
  /** Only in an undo: the copy that each volume returns to. */
  copies: words('copies'),
  /** Set if the volume is a host path. The operation, or this part of it, then has no other. */
  folder: json<HostFolder | undefined>('folder', undefined),
});

export const VERIFICATION_STATE = new StateCodec({
  ...STAGING_STATE.fields,
  /** The volumes whose backups have passed. */
  verified: json<readonly (readonly [string, VerifiedBackup])[]>('verified', []),
  /** Those of them that have a newer backup which is rejected, with its ID. */
  newerRejected: json<readonly (readonly [string, string])[]>('newerRejected', []),
  /** Those of them whose pin names a newer backup as verified. */
  newerVerified: words('newerVerified'),
  /** The data is to blame for its failure. */
  isRejected: latch('rejected'),
  /** It is one of a stack's verifications, which starts a service only for a command of the policy. */
  isOfStack: latch('ofStack'),
});
