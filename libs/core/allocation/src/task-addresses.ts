import { compareText } from '@skep/base';
import type { NetworkAttachment, Task } from '@skep/contracts';
import { formatIpv4, predefinedNetworkOf } from '@skep/objects';
import { type Change, type Precondition, type StoreView, updateOf, versionOf } from '@skep/store';
import type { AddressBook } from './address-book.ts';
import type { AddressBooks } from './address-books.ts';
import { desiredAttachments } from './attachments.ts';
import { ipv6Beside } from './ipv6-subnets.ts';
import { type NetworkUsers, waitsForAddresses } from './network-users.ts';
import type { AllocationOutcome } from './outcome.ts';

/** Tasks changed by one plan: some tens of milliseconds. After a plan so long, another is due. */
export const TASKS_PER_ALLOCATION_MAX = 3_200;

export interface TaskContext {
  readonly view: StoreView;
  readonly books: AddressBooks;
  readonly networks: ReadonlyMap<string, AllocationOutcome>;
  readonly services: Pick<ReadonlyMap<string, AllocationOutcome>, 'get'>;
  readonly now: number;
}

/**
 * Moves tasks from `new` to `pending` with an address in each of their networks and the ports of their service. A task
 * that can't have them stays and says why in `status.error`, which is written only when it changes.
 */
export function computeTaskAddresses(context: TaskContext, users?: NetworkUsers): Change[] {
  const waiting = users?.waitingTasks() ?? context.view.waitingTasks().filter(waitsForAddresses);
  const changes: Change[] = [];
  for (const task of byAge(waiting)) {
    const change = computeTask(context, task);
    if (change !== undefined) changes.push(change);
    if (changes.length === TASKS_PER_ALLOCATION_MAX) break;
  }
  return changes;
}

/** The oldest first, within as many as one plan takes: they come roughly by age, and may be hundreds of thousands. */
function* byAge(tasks: Iterable<Task>): Generator<Task, void, undefined> {
  const compare = (a: Task, b: Task): number => a.meta.createdAtMs - b.meta.createdAtMs || compareText(a.id, b.id);
  const part: Task[] = [];
  for (const task of tasks) if (part.push(task) === TASKS_PER_ALLOCATION_MAX) yield* part.splice(0).sort(compare);
  yield* part.sort(compare);
}

function computeTask(context: TaskContext, task: Task): Change | undefined {
  const service = context.view.get('service', task.serviceId);
  const outcome = context.services.get(task.serviceId);
  // A task without its service is the orchestrator's to remove.
  if (service === undefined || outcome === undefined || outcome.kind === 'changed') return undefined;
  if (outcome.kind === 'blocked') return explain(task, outcome.reason);
  const result = attach(context, task);
  if (result.kind === 'later') return undefined;
  if (result.kind === 'blocked') return explain(task, result.reason);
  const status = { timestampMs: context.now, appliedAtMs: context.now, message: 'addresses allocated', error: '' };
  const pending: Task = {
    ...task,
    networks: result.networks,
    ports: service.endpoint.ports,
    status: { ...task.status, ...status, state: 'pending' },
  };
  return updateOf('task', pending, [versionOf('service', service), ...result.preconditions]);
}

type Attachments =
  | {
      readonly kind: 'attached';
      readonly networks: readonly NetworkAttachment[];
      readonly preconditions: readonly Precondition[];
    }
  | { readonly kind: 'blocked'; readonly reason: string }
  | { readonly kind: 'later' };

/** An address in every network, or in none. */
function attach(context: TaskContext, task: Task): Attachments {
  const configs = desiredAttachments(task.spec, context.view.cluster());
  if (configs.length === 0 && predefinedNetworkOf(task.spec) === undefined) {
    return { kind: 'blocked', reason: 'the cluster has no default network' };
  }
  const networks: NetworkAttachment[] = [];
  const preconditions: Precondition[] = [];
  const taken: { readonly book: AddressBook; readonly address: number }[] = [];
  let obstacle: Attachments | undefined;
  for (const { target, aliases } of configs) {
    const network = context.view.get('network', target);
    const outcome = context.networks.get(target);
    if (network === undefined || outcome === undefined) {
      obstacle = { kind: 'blocked', reason: `network "${target}" does not exist` };
    } else if (outcome.kind === 'blocked') {
      obstacle = { kind: 'blocked', reason: outcome.reason };
    } else if (outcome.kind === 'changed') {
      obstacle = { kind: 'later' };
    }
    if (network === undefined || obstacle !== undefined) break;
    const book = context.books.of(target);
    const address = book?.take(context.now);
    if (book === undefined || address === undefined) {
      obstacle = { kind: 'blocked', reason: `network "${network.spec.annotations.name}" has no free address` };
      break;
    }
    taken.push({ book, address });
    const text = formatIpv4(address);
    const ipv6Address = ipv6Beside(network, text);
    networks.push({ networkId: target, address: text, aliases, ...(ipv6Address === undefined ? {} : { ipv6Address }) });
    preconditions.push(versionOf('network', network));
  }
  if (obstacle === undefined) return { kind: 'attached', networks, preconditions };
  for (const { book, address } of taken) book.giveBack(address);
  return obstacle;
}

function explain(task: Task, reason: string): Change | undefined {
  if (task.status.error === reason) return undefined;
  return updateOf('task', { ...task, status: { ...task.status, error: reason } });
}
