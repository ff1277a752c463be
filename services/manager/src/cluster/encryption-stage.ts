import { computeEncryptionStep, ENCRYPTION_STAGE, findNodesBehind, keepsTunnels } from '@skep/objects';
import { type Change, featureLevelOf, LEVEL_OF_ENCRYPTION_PROBES, type StoreView, updateOf } from '@skep/store';

/** Moves the cluster's encryption one stage towards what was asked for, once all nodes have confirmed theirs. */
export function computeStageChange(view: StoreView): readonly Change[] {
  const cluster = view.cluster();
  if (cluster?.encryption === undefined || awaitsProbe(view) || keepsTunnels(cluster, view.list('node'))) return [];
  const { encryption: before, ...rest } = cluster;
  const encryption = computeEncryptionStep(before, view.list('node'));
  if (encryption === before) return [];
  return [updateOf('cluster', { ...rest, ...(encryption && { encryption }) })];
}

/** Whether the next step moves traffic into the tunnels or refuses clear text. Only `EncryptionGuard` takes those. */
export function awaitsProbe(view: StoreView): boolean {
  const encryption = view.cluster()?.encryption;
  if (encryption?.enabled !== true || featureLevelOf(view.cluster()) < LEVEL_OF_ENCRYPTION_PROBES) return false;
  if (encryption.stage === ENCRYPTION_STAGE.tunnels) return findNodesBehind(encryption, view.list('node')).length === 0;
  return encryption.stage === ENCRYPTION_STAGE.sending;
}
