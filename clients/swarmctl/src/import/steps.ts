// What the imports from Swarm and from Compose have in common.
import type { LocalVolume, NetworkSpec, ServiceSpec } from '@skep/contracts';
import { emptyPlacement } from '@skep/objects';
import type { Connection } from '../client/connection.ts';
import { READ } from '../client/listing.ts';

/** An attachable network would otherwise need its name on the engines, where the old network has it. */
export async function createNetwork({ control }: Connection, spec: NetworkSpec): Promise<void> {
  await control.createNetwork({ spec, privateEngineName: spec.attachable }, READ);
}

/** Adds or removes a constraint to these nodes. Neither replaces a task that runs there. */
export function withNodes(spec: ServiceSpec, nodeIds: readonly string[], adds: boolean): ServiceSpec {
  const constraint = `node.id in (${nodeIds.join(', ')})`;
  const placement = spec.task.placement ?? emptyPlacement();
  const constraints = [...placement.constraints.filter((one) => one !== constraint), ...(adds ? [constraint] : [])];
  return { ...spec, task: { ...spec.task, placement: { ...placement, constraints } } };
}

/** Why an undo cannot give the volume back. `users` are the services and containers that belong to the import. */
export function findReturnObstacle(volume: LocalVolume, users: readonly string[]): string | undefined {
  const others = [...volume.services, ...volume.containers].filter((one) => !users.includes(one));
  const isBusy = ['moving', 'backing-up', 'restoring'].includes(volume.state);
  if (isBusy) return `Volume ${volume.name} is ${volume.state}. Wait until that has ended.`;
  return others.length > 0
    ? `Volume ${volume.name} is also used by ${others.join(', ')} in Skep. Remove that.`
    : undefined;
}
