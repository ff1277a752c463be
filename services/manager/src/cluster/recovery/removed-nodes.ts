import { FeatureLevelError, featureLevelOf, type StoreView } from '@skep/store';
import { refusalOf } from '../../api/operator/access-rules.ts';

/** Why a node may be no raft member, whatever its certificate says; undefined when it may. */
export function memberRefusal(view: StoreView, nodeId: string, featureLevel: number): string | undefined {
  const inUse = featureLevelOf(view.cluster());
  if (featureLevel < inUse) return new FeatureLevelError(inUse, featureLevel).message;
  // Unlike a call, a new membership is refused to a demoted manager that is still in the Raft configuration.
  return view.cluster() === undefined ? undefined : refusalOf(view, () => [], { nodeId, role: 'manager' });
}
