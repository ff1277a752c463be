import { isInScope, volumeScopeDenial } from '@skep/access';
import { nameSome } from '@skep/base';
import type { BackupSettings, BackupsMethods, Node, VolumeOperation, VolumePin, VolumeSnapshot } from '@skep/contracts';
import { lastBackupOf, repositoryDirectoryOf, shortSnapshotId } from '@skep/objects';
import { RpcError, type RpcHandlers } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { resolveNode } from '../../../state/references.ts';
import { withVerdict } from '../../../volumes/backups/verdicts/verification-status.ts';
import { volumesWithPolicies } from '../../../volumes/backups/policies/volume-policies.ts';
import { wholeOperation } from '../../../volumes/local-volumes/operations/operation-records.ts';
import { kindOf } from '../../../volumes/local-volumes/operations/phases.ts';
import { VolumeNode } from '../../../volumes/local-volumes/volume-node.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { deny } from '../base/errors.ts';
import type { ReviewedContext, StoreAccess } from '../base/store-access.ts';
import type { VolumeDataDependencies } from '../base/volume-data-dependencies.ts';
import { resolvePin } from '../local-volumes/resolve-pin.ts';
import { artifactBackup, type ArtifactBackupDependencies } from './artifact-backup.ts';
import { planBackup } from './backup-plan.ts';
import { fileFetcher } from './file-fetch.ts';
import { HeldLists } from './held-lists.ts';
import { enginesFor, type RepositoryQueries, repositoryCall } from './repository-queries.ts';
import { checkRestoredVolume, planRestore, refuseDoubtfulDefault, resolveSnapshot } from './restore-plan.ts';
import { restoreTargets } from './restore-target.ts';
import { computeSettings, hasSameAccess, planSettings } from './settings-plan.ts';
import { planUndo } from './undo-plan.ts';
import { planVerification } from './verification-plan.ts';

export function backupHandlers(
  access: StoreAccess,
  dependencies: ControlDependencies & VolumeDataDependencies & ArtifactBackupDependencies,
  queries: RepositoryQueries,
): RpcHandlers<BackupsMethods> {
  const { store, clock, random, guard, pool, selfNodeId } = dependencies;
  const handle = repositoryCall(access);
  const lists = new HeldLists<VolumeSnapshot>(dependencies);
  return {
    backUpArtifacts: artifactBackup(access, dependencies),
    fetchBackupFiles: fileFetcher(access, dependencies, queries),

    updateBackupSettings: handle(async (request, context, view) => {
      const nowMs = clock.wallTimeMs();
      const before = view.cluster()?.backups;
      const checked = computeSettings(view, request, nowMs);
      const isNamed = (request.repository ?? request.passwordSecret ?? request.credentialsSecret) !== undefined;
      const found =
        checked !== undefined && isNamed ? await queries.check(checked, pool.engines(), context.signal) : undefined;
      await access.write(context, (now) => {
        const after = computeSettings(now, request, nowMs, found?.isEmpty);
        if (hasSameAccess(after, checked)) return planSettings(now, after, found?.snapshots);
        throw new RpcError('aborted', 'The backup settings or secrets were changed at the same time. Try again.');
      });
      return {
        warnings: [...(found?.warnings ?? []), ...(isNamed ? settingsWarnings(store.view, before, checked) : [])],
      };
    }),

    backUpVolume: handle((request, context) => {
      const facts = { principal: guard.principalOf(context), id: random.objectId(), nowMs: clock.wallTimeMs() };
      return access.write(context, (view) => planBackup(view, request, facts));
    }),

    listVolumeBackups: handle(async (request, context, view) => {
      const { name, pageToken } = request;
      const pin = view.get('pin', name);
      const principal = guard.principalOf(context);
      const { items, ...next } = await lists.page(request, [principal, name], async () => {
        const { snapshots } = await queries.list(name, enginesFor(pool, pin), context.signal);
        return snapshots.filter(({ stack }) => isInScope(principal, stack)).map((one) => withVerdict(view, one));
      });
      const failures = !pageToken && isInScope(principal, pin?.stack) ? failuresSinceBackup(pin) : [];
      return { snapshots: items, failures: failures.map((one) => wholeOperation(view, one)), ...next };
    }),

    undoVolumeRestore: handle((request, context) => {
      const facts = { principal: guard.principalOf(context), id: random.objectId(), nowMs: clock.wallTimeMs() };
      return access.write(context, (view) => planUndo(view, request, facts));
    }),

    verifyVolume: handle(async ({ name, snapshot: reference }, context, view) => {
      const principal = guard.principalOf(context);
      const engines = enginesFor(pool, resolvePin(view, principal, name)).filter(
        ({ node }) => node.spec.availability === 'active',
      );
      const { snapshots, engine } = await queries.list(name, engines, context.signal);
      const facts = { principal, id: random.objectId(), nowMs: clock.wallTimeMs() };
      return access.write(context, (now) => {
        const snapshot = resolveSnapshot(
          now,
          principal,
          { name, snapshot: reference, node: '', source: '' },
          snapshots,
        );
        return planVerification(now, { snapshot, targetNodeId: engine.nodeId }, facts);
      });
    }),

    restoreVolume: handle(async (request, context: ReviewedContext, view) => {
      const { name, node } = request;
      context.review?.note(`from volume ${request.source || name}`);
      const targetsIn = (now: StoreView, wanted: Node | undefined): readonly Node[] => {
        checkRestoredVolume(now, guard.principalOf(context), name);
        return restoreTargets(
          now,
          name,
          wanted,
          pool.engines().map((engine) => engine.node),
        );
      };
      const targets = targetsIn(view, node === '' ? undefined : resolveNode(view, node, selfNodeId));
      const engines = targets.map(({ id }) => pool.engine(id));
      // The node that could read the repository is the one that restores.
      const { snapshots, engine } = await queries.list('', engines, context.signal);
      const existing = await new VolumeNode(engine, context.signal).inspect(name);
      const id = random.objectId();
      return access.write(context, (now) => {
        const principal = guard.principalOf(context);
        targetsIn(now, engine.node);
        if (existing !== undefined && now.get('pin', name) === undefined) {
          deny(volumeScopeDenial(now, principal, { Name: name, Labels: existing.labels }));
        }
        const snapshot = resolveSnapshot(now, principal, request, snapshots);
        refuseDoubtfulDefault(now, request, snapshot, snapshots);
        context.review?.note(`from backup ${shortSnapshotId(snapshot.id)} of volume ${snapshot.volume}`);
        const allowsIncomplete = request.allowIncomplete === true;
        const choice = { name, snapshot, snapshots, targetNodeId: engine.nodeId, allowsIncomplete };
        return planRestore(now, choice, { principal, id, nowMs: clock.wallTimeMs() });
      });
    }),
  };
}

const VOLUMES_NAMED_MAX = 10;

function settingsWarnings(
  view: StoreView,
  before: BackupSettings | undefined,
  settings: BackupSettings | undefined,
): readonly string[] {
  if (settings === undefined) {
    const { size } = volumesWithPolicies(view);
    return [
      ...(size === 0 ? [] : [`Backups of the volumes that have a policy (${size}) fail until a repository is set.`]),
      ...(before?.state === undefined ? [] : ["The schedule for the cluster's state was removed with the repository."]),
    ];
  }
  const unsaved = view.list('pin').flatMap((pin) => (lastBackupOf(view.cluster(), pin).isElsewhere ? [pin.id] : []));
  const elsewhere =
    `This repository has no backup of ${nameSome(unsaved, VOLUMES_NAMED_MAX)}, and earlier backups are not copied. ` +
    'Run "swarmctl volume backup" for each.';
  const local =
    `${settings.repository} is a directory on each node, so a backup does not survive its node. ` +
    'Use remote storage, or mount shared storage there on every node.';
  return [
    ...(unsaved.length === 0 ? [] : [elsewhere]),
    ...(repositoryDirectoryOf(settings.repository) === undefined ? [] : [local]),
  ];
}

/** The backups that have failed since the last success. Dates decide only if that success has left the history. */
export function failuresSinceBackup(pin: VolumePin | undefined): readonly VolumeOperation[] {
  const backups = (pin?.history?.items ?? []).filter((one) => kindOf(one) === 'backup' && one.state !== 'cancelled');
  const count = backups.findIndex(({ state }) => state === 'succeeded');
  if (count !== -1) return backups.slice(0, count);
  return backups.filter(({ endedAtMs }) => endedAtMs > (pin?.backup?.succeededAtMs ?? 0));
}
