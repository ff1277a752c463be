import type { StackUpgrades, Upgrade } from '@skep/contracts';
import { EMPTY_META } from '@skep/objects';
import { type Change, type StoreView, writeOf } from '@skep/store';

export function runningUpgradeOf(view: StoreView, stack: string): Upgrade | undefined {
  const latest = view.get('upgrade', stack)?.latest;
  return latest?.phase === 'ended' ? undefined : latest;
}

/** An upgrade has the stack's lease from its revision's start to its own end, whichever manager leads. */
export function isLeasedByUpgrade(view: StoreView, stack: string): boolean {
  return runningUpgradeOf(view, stack)?.revision !== undefined;
}

export function writeUpgrades(
  view: StoreView,
  stack: string,
  fields: Pick<StackUpgrades, 'latest' | 'schedule'>,
): Change {
  return writeOf('upgrade', { id: stack, meta: EMPTY_META, ...view.get('upgrade', stack), ...fields });
}
