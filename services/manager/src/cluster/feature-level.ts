import { type Change, computeFeatureLevel, featureLevelOf, type StoreView, updateOf } from '@skep/store';
import type { ManagerMember } from '../state/replicated-store.ts';

/**
 * Raises the cluster's feature level to what every member, learners too, has said that it supports: a new manager that
 * still supports less is refused from then on, and one that is started with an older program stops.
 */
export function computeLevelRaise(view: StoreView, members: readonly ManagerMember[]): readonly Change[] {
  const cluster = view.cluster();
  if (cluster === undefined) return [];
  const featureLevel = computeFeatureLevel(
    members.map((member) => member.featureLevel),
    featureLevelOf(cluster),
  );
  if (featureLevel <= cluster.featureLevel) return [];
  return [updateOf('cluster', { ...cluster, featureLevel })];
}
