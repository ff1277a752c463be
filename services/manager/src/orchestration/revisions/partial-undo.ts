import type { StackRevision } from '@skep/contracts';
import { resolveDependencies } from '@skep/objects';
import { keepsData } from '@skep/orchestration';
import type { StoreView } from '@skep/store';
import { withPresentPolicies } from './restored-policies.ts';
import { byName, changedNames, nameOf, type RecordedService, servicesOfStack } from '../../state/revision-content.ts';

export interface PartialUndo {
  /** The services that the rollback may touch. */
  readonly names: ReadonlySet<string>;
  /** The whole stack afterwards. */
  readonly services: readonly RecordedService[];
}

/**
 * What the automatic rollback of a failed deploy restores: only the services that it changed, each to what it was if it
 * was healthy then, and else to `target`. Undefined if that is all of `target`. `later` are newest first.
 */
export function computePartialUndo(
  view: StoreView,
  target: StackRevision,
  [failed, previous = target]: readonly StackRevision[],
): PartialUndo | undefined {
  if (failed === undefined || failed.content === '' || previous.content === '') return undefined;
  const present = servicesOfStack(view, target.stack);
  const [good, before] = [byName(withPresentPolicies(view, target)), byName(withPresentPolicies(view, previous))];
  const names = changedNames(failed, previous);
  const isSpared = (one: (typeof present)[number]): boolean =>
    failed.failedPaths !== undefined && !one.retiring && before.has(nameOf(one)) && keepsData(view, one);
  const spared = present.filter((one) => names.has(nameOf(one)) && isSpared(one));
  if (previous === target && spared.length === 0) return undefined;
  const healthy = new Set(failed.healthyBefore?.names);
  // A run that is rolled back counts as completed, which would release an earlier deploy's update that waits for it.
  for (const [name, { spec }] of before) {
    const awaitsRun = resolveDependencies(spec).some((one) => one.condition === 'completed' && names.has(one.service));
    if (awaitsRun && !healthy.has(name)) names.add(name);
  }
  for (const one of spared) names.delete(nameOf(one));
  const restored = [...names].flatMap(
    (name) => (healthy.has(name) ? undefined : good.get(name)) ?? before.get(name) ?? [],
  );
  return { names, services: [...present.filter((one) => !names.has(nameOf(one))), ...restored] };
}
