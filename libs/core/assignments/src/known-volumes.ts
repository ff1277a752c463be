import { compareText } from '@skep/base';
import type { KnownVolume, Task } from '@skep/contracts';
import { hasDriverSettings, localVolumesOf } from '@skep/objects';
import type { StoreView } from '@skep/store';

/** What a node must know about the local volumes of tasks before it creates their containers. */
export function computeKnownVolumes(view: StoreView, tasks: readonly Task[]): readonly KnownVolume[] {
  if (view.count('pin') === 0) return [];
  const known = new Map<string, KnownVolume>();
  for (const task of tasks) {
    for (const { name } of localVolumesOf(task)) {
      const pin = view.get('pin', name);
      if (pin === undefined) continue;
      const { definition } = pin;
      const mustExist = pin.nodeId === task.nodeId && pin.created === true && !hasDriverSettings(definition);
      if (mustExist) known.set(name, { name, mustExist });
      else if (definition !== undefined) known.set(name, { name, mustExist, definition });
    }
  }
  return [...known.values()].sort((a, b) => compareText(a.name, b.name));
}
