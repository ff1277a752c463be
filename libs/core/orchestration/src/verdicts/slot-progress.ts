import { compareText } from '@skep/base';
import type { SlotProgress } from '@skep/contracts';
import { hostnameIn } from '@skep/objects';
import type { Census } from './census.ts';
import { errorOf, type SlotStanding, standingOf } from './slot-standing.ts';

const ERROR_LENGTH_MAX = 1_500;

/** Every slot if there are at most `limit`, and otherwise that many of the unsettled ones. */
export function listSlots({ rules, slots, unsettled, counts }: Census, limit: number): readonly SlotProgress[] {
  const { view, service } = rules.context;
  const { desiredCount, completedCount } = counts;
  const isWhole = desiredCount <= limit;
  const listed = isWhole ? [...slots] : unsettled.slice(0, limit);
  const toProgress = (slot: SlotStanding, label: string): SlotProgress => {
    const { current, ended, previous } = slot;
    const isDone = completedCount === desiredCount;
    const isUntouched = previous !== undefined && !slot.tasks.some(rules.isCurrent);
    return {
      key: String(slot.key),
      label,
      state: isDone ? 'complete' : ((current ?? ended)?.status.state ?? 'new'),
      error: isUntouched && slot.isServing ? '' : errorOf(slot).slice(0, ERROR_LENGTH_MAX).toWellFormed(),
      isSettled: isDone || slot.isSettled,
      ...(isUntouched && { previousState: previous.status.state }),
    };
  };
  if (service.spec.mode.kind === 'global' || service.spec.mode.kind === 'global-job') {
    const named = listed.map((slot) => toProgress(slot, hostnameIn(view, String(slot.key))));
    return named.sort((a, b) => compareText(a.label, b.label));
  }
  const taken = new Set(listed.map(({ key }) => key));
  for (let number = 1; isWhole && listed.length < desiredCount; number += 1) {
    if (!taken.has(number)) listed.push(standingOf(rules, number, []));
  }
  return listed
    .sort((a, b) => Number(a.key) - Number(b.key))
    .map((slot, at) => toProgress(slot, `${isWhole ? at + 1 : slot.key}/${desiredCount}`));
}
