import type { Cluster } from '@skep/contracts';

/**
 * The highest level that this program supports. A level stands for what the previous release would drop or misread,
 * which a cluster therefore stores only once every member can. The level in use stands in the cluster's object, and
 * the leader raises it (see computeFeatureLevel).
 *
 * 13. `FailingRoutes.probeStatus`. Pins with only a summary of their operation, and records of restores that count
 *     their volumes (`compactPins`).
 */
export const FEATURE_LEVEL_SUPPORTED = 13;

/** The level from which a route that has failed a release is recorded. */
export const FEATURE_LEVEL_PROBED_ROUTES = 13;

/** The oldest release whose programs may run beside this one. What earlier ones have stored is migrated. */
export const PREVIOUS_RELEASE = { version: '0.5.0', featureLevel: 12 } as const;

/** The level assumed for a member that reports none. Managers at level 1 did not report their level. */
export const FEATURE_LEVEL_UNSAID = 1;

/** The level in use; before the cluster has its object, the first. */
export function featureLevelOf(cluster: Cluster | undefined): number {
  return Math.max(cluster?.featureLevel ?? 0, FEATURE_LEVEL_UNSAID);
}

/**
 * The level that a cluster of these members may use. Never under the one in use: what is in use can't be taken back.
 */
export function computeFeatureLevel(supportedByMembers: readonly number[], inUse: number): number {
  if (supportedByMembers.length === 0) return inUse;
  return Math.max(inUse, Math.min(...supportedByMembers));
}

/**
 * The cluster uses a level that this program does not support. This is fatal: the program would compute different
 * objects from the other managers, or fail to read what they write.
 */
export class FeatureLevelError extends Error {
  override readonly name = 'FeatureLevelError';
  readonly code = 'feature-level-unsupported';

  constructor(inUse: number, supported: number) {
    super(
      `The cluster is at feature level ${inUse}, but this version supports at most ${supported}. ` +
        'Upgrade Skep to the version of the other managers.',
    );
  }
}

/** Throws FeatureLevelError when the cluster uses more than `supported`. */
export function mustSupportLevel(cluster: Cluster | undefined, supported: number): void {
  const inUse = featureLevelOf(cluster);
  if (inUse > supported) throw new FeatureLevelError(inUse, supported);
}
