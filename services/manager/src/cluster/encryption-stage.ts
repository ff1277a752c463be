import { computeEncryptionStep, ENCRYPTION_STAGE, findNodesBehind, keepsTunnels } from '@skep/objects';
import { type Change, type StoreView, updateOf } from '@skep/store';

/** Moves the cluster's encryption one stage towards what was asked for, once all nodes have confirmed theirs. */
export function computeStageChange(view: StoreView): readonly Change[] {
  const cluster = view.cluster();
  if (cluster?.encryption === undefined || awaitsProbe(view) || keepsTunnels(cluster, view.list('node'))) return [];
  const { encryption: before, ...rest } = cluster;
  const encryption = computeEncryptionStep(before, view.list('node'));
  if (encryption === before) return [];
  return [updateOf('cluster', { ...rest, ...(encryption && { encryption }) })];
}

/**
 * Whether the next step moves traffic to another path or refuses clear text. Only `EncryptionGuard` takes those, unless
 * it has withdrawn the request and traffic goes back to where it came from.
 */
export function awaitsProbe(view: StoreView): boolean {
  const { encryption, encryptionFailure } = view.cluster() ?? {};
  if (encryption === undefined) return false;
  const { enabled, stage } = encryption;
  if (enabled && stage === ENCRYPTION_STAGE.sending) return true;
  if (stage !== (enabled ? ENCRYPTION_STAGE.tunnels : ENCRYPTION_STAGE.sending)) return false;
  return encryptionFailure === undefined && findNodesBehind(encryption, view.list('node')).length === 0;
}
