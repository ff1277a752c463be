// Decides when and where an image gets a spare copy.
import type { MachineUsage, Node, Service, TaskState } from '@skep/contracts';
import { isTerminal, meetsConstraintsOf, STACK_LABEL } from '@skep/objects';
import { isUpdating } from '@skep/orchestration';
import { hasAnyPlatform } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { revisionsOf } from '../../state/stack-revisions.ts';

export const COPIES_MIN = 2;
/** A copy leaves this share of a disk free, so that by default it causes neither garbage collection nor a warning. */
const RESERVE_RATIO = 0.15;
const RESERVE_BYTES_MAX = 20 * 2 ** 30;
const STARTING_STATES: readonly TaskState[] = ['new', 'assigned', 'accepted', 'preparing', 'starting'];

/** A node that lacks the image. */
export interface Candidate {
  readonly node: Node;
  /** The size of the largest image that it can take. Undefined if its disk is unknown. */
  readonly roomBytes: number | undefined;
  /** It probably lacks only a few layers. */
  readonly hasEarlierVersion: boolean;
}

/** Whether a copy would compete with the service's own deploy, which may also make it unnecessary. */
export function isDeploying(view: StoreView, { id, spec, updateStatus }: Service): boolean {
  const [revision] = revisionsOf(view, spec.annotations.labels[STACK_LABEL] ?? '');
  if (isUpdating(updateStatus) || revision?.state === 'applying' || revision?.state === 'converging') return true;
  return view
    .tasksOfService(id)
    .some(({ desiredState, status }) => !isTerminal(desiredState) && STARTING_STATES.includes(status.state));
}

/** A drained node may be about to leave, so its copy counts only against other drained nodes. */
export function needsCopyOn(target: Node, holders: readonly Node[]): boolean {
  return holders.filter((holder) => isDrained(target) || !isDrained(holder)).length < COPIES_MIN;
}

/** `unreportedBytes` were written after the sample. An image takes up to three times its size while it is loaded. */
export function computeRoom(usage: MachineUsage | undefined, unreportedBytes: number): number | undefined {
  if (usage === undefined || usage.totalDiskBytes === 0) return undefined;
  const reserveBytes = Math.min(RESERVE_BYTES_MAX, usage.totalDiskBytes * RESERVE_RATIO);
  return (usage.totalDiskBytes - usage.diskBytes - unreportedBytes - reserveBytes) / 3;
}

/** The best first: a node on which the service could run after a failure, and then the cheapest copy. */
export function rankCandidates(candidates: readonly Candidate[], { spec }: Service): readonly Candidate[] {
  const rankOf = ({ node, hasEarlierVersion }: Candidate): number =>
    (isDrained(node) ? 8 : 0) +
    (hasAnyPlatform(node, spec.task.placement?.platforms ?? []) ? 0 : 4) +
    (meetsConstraintsOf(spec.task, node) ? 0 : 2) +
    (hasEarlierVersion ? 0 : 1);
  return candidates.toSorted((a, b) => rankOf(a) - rankOf(b) || (b.roomBytes ?? 0) - (a.roomBytes ?? 0));
}

function isDrained({ spec }: Node): boolean {
  return spec.availability === 'drain';
}
