import type { Cluster, NetworkAttachmentConfig, TaskSpec } from '@skep/contracts';
import { predefinedNetworkOf } from '@skep/objects';

/**
 * The cluster networks that a task of this spec joins: those it names, each once, or else the default network. None for
 * a task on one of the engine's predefined networks.
 */
export function desiredAttachments(spec: TaskSpec, cluster: Cluster | undefined): readonly NetworkAttachmentConfig[] {
  if (spec.networks.length === 0) {
    const target = cluster?.defaultNetworkId ?? '';
    return target === '' ? [] : [{ target, aliases: [] }];
  }
  if (predefinedNetworkOf(spec) !== undefined) return [];
  const byTarget = new Map<string, NetworkAttachmentConfig>();
  for (const config of spec.networks) if (!byTarget.has(config.target)) byTarget.set(config.target, config);
  return [...byTarget.values()];
}
