import type { VolumePinsMethods } from '@skep/contracts';
import { STACK_LABEL } from '@skep/objects';
import type { RpcClient } from '@skep/ports';
import { READ } from './control/control.ts';
import { isFailedCall } from './control/failed-call.ts';
import type { DesiredService } from './desired-state.ts';
import { type Problem, refused } from './problems.ts';

/** External volumes that no node has, which an engine would create empty. Only warns if a node cannot be asked. */
export async function findMissingVolumes(
  pins: Pick<RpcClient<VolumePinsMethods>, 'listLocalVolumes'>,
  services: readonly DesiredService[],
  warn: (message: string) => void,
): Promise<readonly Problem[]> {
  const external = services
    .flatMap(({ spec }) => spec.task.container.mounts)
    .filter(({ type, source, volume }) => type === 'volume' && source !== '' && !volume?.labels[STACK_LABEL]);
  // A template is expanded for each task.
  const missing = new Set(external.map(({ source }) => source).filter((name) => !name.includes('{{')));
  let isComplete = true;
  // Data that a restore has set aside is listed under its volume's name, so only the whole list has it.
  for (const names of [[...missing], []]) {
    if (missing.size === 0) return [];
    const listed = await pins.listLocalVolumes({ names, withSizes: false }, READ).catch((error: unknown) => {
      if (!isFailedCall(error)) throw error;
    });
    for (const { name } of listed?.volumes.flatMap(({ copies }) => copies) ?? []) missing.delete(name);
    isComplete &&= listed?.warnings.length === 0;
  }
  if (isComplete) {
    return [...missing].map((name) =>
      refused(`volume ${name}: is external, but no node has it. Create it with "docker volume create".`),
    );
  }
  for (const name of missing)
    warn(`external volume ${name} was not found, but not every node could be asked. See "swarmctl node ls".`);
  return [];
}
