import type { BackupSettings, StateBackups, UpdateBackupSettingsRequest, VolumeSnapshot } from '@skep/contracts';
import {
  deepEqual,
  findRepositoryProblem,
  isBackupSecret,
  isDnsSecret,
  positionOfSuccess,
  repositoryDirectoryOf,
  repositorySinceMs,
  toBackupRetention,
  validateStateBackups,
  withFoundBackups,
} from '@skep/objects';
import { RpcError } from '@skep/ports';
import { type Change, type StoreView, updateOf, versionOf } from '@skep/store';
import { readPassword, repositoryOf } from '../../../volumes/backups/restic/repository.ts';
import { refuseProblems } from '../base/errors.ts';
import { joinChanges } from '../../../state/reconcile/propose-changes.ts';
import { resolveSecret } from '../../../state/references.ts';
import type { WritePlan } from '../base/store-access.ts';
import { mustHaveCluster } from '../cluster/cluster.ts';
import { userOfSecret } from '../files/secret-users.ts';

/**
 * The settings after the request; undefined for none. `isEmpty` says that a node has found no backup of this cluster in
 * the repository. Throws RpcError or OperationFailure for an invalid request.
 */
export function computeSettings(
  view: StoreView,
  request: UpdateBackupSettingsRequest,
  nowMs: number,
  isEmpty = false,
): BackupSettings | undefined {
  const before = mustHaveCluster(view).backups;
  const { repository = before?.repository ?? '', ...others } = request;
  if (repository === '') {
    if (Object.keys(others).length === 0) return undefined;
    throw invalid('These settings need a repository. Add --backup-repository URL.');
  }
  const problem = findRepositoryProblem(repository);
  if (problem !== undefined) throw invalid(`repository: ${problem}`);
  // One repository's secrets are never sent to another unasked.
  const kept = repository === before?.repository ? before : undefined;
  const passwordSecretId = secretIdOf(view, request.passwordSecret ?? kept?.passwordSecretId);
  if (passwordSecretId === '') throw invalid('A repository needs a password. Add --backup-password-secret NAME.');
  const state = computeState(view, request, kept ? kept.state : stateOnLeaving(before));
  const atMs = changeTimeMs(view, nowMs);
  const setAtMs = request.repository === undefined ? kept?.setAtMs : atMs;
  // Another node may have backups in the same directory.
  const isFreshStart = isEmpty && (kept === undefined || repositoryDirectoryOf(repository) === undefined);
  const emptyAtMs = isFreshStart ? atMs : kept?.emptyAtMs;
  const settings = {
    repository,
    passwordSecretId,
    credentialsSecretId: secretIdOf(view, request.credentialsSecret ?? kept?.credentialsSecretId),
    ...(state && { state }),
    prunedAtMs: kept?.prunedAtMs ?? nowMs,
    pruneError: kept?.pruneError ?? '',
    ...(setAtMs !== undefined && { setAtMs }),
    ...(emptyAtMs !== undefined && { emptyAtMs }),
  };
  const { environment } = repositoryOf(view, settings);
  if (state !== undefined && readPassword(view, state.passphraseSecretId) === environment['RESTIC_PASSWORD']) {
    throw invalid(
      "The state's passphrase is the repository's password, which workers receive. " +
        "With it they could read the cluster's keys. Create another secret for --backup-state-passphrase-secret.",
    );
  }
  return settings;
}

/** The date for a change of the repository: now, unless that would put it before an earlier change or backup. */
function changeTimeMs(view: StoreView, nowMs: number): number {
  const atMs = Math.max(nowMs, repositorySinceMs(view.cluster()) + 1);
  return view.list('pin').reduce((latest, { backup }) => Math.max(latest, positionOfSuccess(backup, 0)), atMs);
}

function stateOnLeaving(before: BackupSettings | undefined): StateBackups | undefined {
  return before?.state && { succeededIn: before.repository, ...before.state };
}

function computeState(
  view: StoreView,
  request: UpdateBackupSettingsRequest,
  before: StateBackups | undefined,
): StateBackups | undefined {
  const {
    stateCron: cron = before?.schedule.cron ?? '',
    stateTimeZone,
    stateRetention,
    statePassphraseSecret,
  } = request;
  if (cron === '') {
    if ((stateTimeZone ?? stateRetention ?? statePassphraseSecret) === undefined) return undefined;
    throw invalid("Backups of the cluster's state need a schedule. Add --backup-state-schedule CRON.");
  }
  const state = {
    runs: [],
    ...before,
    schedule: { cron, timeZone: stateTimeZone ?? before?.schedule.timeZone ?? '' },
    retention: toBackupRetention(stateRetention ?? before?.retention),
    passphraseSecretId: secretIdOf(view, statePassphraseSecret ?? before?.passphraseSecretId),
  };
  refuseProblems(validateStateBackups(state));
  if (state.passphraseSecretId !== '') return state;
  throw invalid(
    "The cluster's state contains its keys, and needs a passphrase. Add --backup-state-passphrase-secret NAME.",
  );
}

function secretIdOf(view: StoreView, reference = ''): string {
  if (reference === '') return '';
  const { id, spec } = resolveSecret(view, reference);
  const subject = `The secret "${spec.annotations.name}"`;
  if (spec.templateDriver !== undefined)
    throw invalid(`${subject} is a template, which only a task can render. Use a plain secret.`);
  if (isDnsSecret(view.cluster(), id)) throw invalid(`${subject} is the DNS provider's. Create one for backups alone.`);
  const user = isBackupSecret(view.cluster(), id) ? undefined : userOfSecret(view, id);
  if (user === undefined) return id;
  throw new RpcError(
    'failed-precondition',
    `${subject} is used by ${user}, where others can read it. Create a secret for backups alone.`,
  );
}

/** Whether both open the same repository in the same way. */
export function hasSameAccess(a: BackupSettings | undefined, b: BackupSettings | undefined): boolean {
  return (['repository', 'passwordSecretId', 'credentialsSecretId'] as const).every((key) => a?.[key] === b?.[key]);
}

/** `found` are this cluster's backups in the repository, if a node has looked. */
export function planSettings(
  view: StoreView,
  after: BackupSettings | undefined,
  found?: readonly VolumeSnapshot[],
): WritePlan<undefined> {
  const { backups: before, ...cluster } = mustHaveCluster(view);
  if (deepEqual(after, before)) return { kind: 'unchanged', result: undefined };
  const secrets = [after?.passwordSecretId, after?.credentialsSecretId, after?.state?.passphraseSecretId].flatMap(
    (id = '') => view.get('secret', id) ?? [],
  );
  const versions = secrets.map((one) => versionOf('secret', one));
  const update = updateOf('cluster', { ...cluster, ...(after && { backups: after }) }, versions);
  return { kind: 'change', change: joinChanges([update, ...noteFound(view, after, found)]), result: () => undefined };
}

/**
 * Updates the pins with the backups `found` in the repository. A repository that was used before has some of the
 * backups, but none counts until it has been seen there.
 */
function noteFound(
  view: StoreView,
  after: BackupSettings | undefined,
  found?: readonly VolumeSnapshot[],
): readonly Change[] {
  if (after?.setAtMs === undefined) return [];
  const { repository, setAtMs } = after;
  const isNew = repository !== view.cluster()?.backups?.repository;
  // One node does not see what the others have in a directory.
  const isComplete = found !== undefined && repositoryDirectoryOf(repository) === undefined;
  if (!isNew && !isComplete) return [];
  return view
    .list('pin')
    .filter(({ backup, operation }) => (operation?.kind === 'backup' ? isNew : backup?.succeededAtMs !== undefined))
    .map((pin) => updateOf('pin', withFoundBackups(pin, found ?? [], setAtMs)));
}

function invalid(message: string): RpcError {
  return new RpcError('invalid-argument', message);
}
