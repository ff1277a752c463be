import { computeEncryptionStep } from '@skep/objects';
import { type Change, type StoreView, updateOf } from '@skep/store';

/** Moves the cluster's encryption one stage towards what was asked for, once all nodes have confirmed theirs. */
export function computeStageChange(view: StoreView): readonly Change[] {
  const cluster = view.cluster();
  if (cluster?.encryption === undefined) return [];
  const { encryption: before, ...rest } = cluster;
  const encryption = computeEncryptionStep(before, view.list('node'));
  if (encryption === before) return [];
  return [updateOf('cluster', { ...rest, ...(encryption && { encryption }) })];
}
