import { computeEncryptionStep, ENCRYPTION_STAGE, keepsTunnels } from '@skep/objects';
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

/** Whether the next step is the last, which only `EncryptionGuard` takes. */
export function awaitsProbe(view: StoreView): boolean {
  const { enabled = false, stage } = view.cluster()?.encryption ?? {};
  return enabled && stage === ENCRYPTION_STAGE.sending && featureLevelOf(view.cluster()) >= LEVEL_OF_ENCRYPTION_PROBES;
}
