import { compareText, inSteps, type Steps } from '@skep/base';
import { changedKeys, createdKeys } from '@skep/compose/changes';
import type {
  Config,
  Network,
  Node,
  PlannedDeed,
  PlannedObject,
  PlannedObstacle,
  PlannedService,
  PlannedTask,
  Secret,
  Service,
  ServiceSpec,
  Task,
  Volume,
} from '@skep/contracts';
import {
  changedFields,
  compareTaskStates,
  deepEqual,
  describeNeededCopy,
  type FileKind,
  hostnameOf,
  isTerminal,
  remoteHostDataOf,
  STACK_LABEL,
  TASK_STATE_RANK,
} from '@skep/objects';
import { downtimeWarning, hasFailed, hasHoldCode, isOnDownNode, wasInterrupted } from '@skep/orchestration';
import { bindingHostDataOf, causesOf, VolumeNeeds } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { withNames } from '../../../state/named-spec.ts';
import { backupStopWarnings } from '../services/backup-stops.ts';
import { storedPolicyWarnings } from '../services/policy-warnings.ts';
import type { ServiceChange, ServiceWarning } from '../services/volume-changes.ts';
import { describeSharing } from '../services/volume-writers.ts';
import type { DryRun } from './dry-run.ts';

/** The most slots that are listed for one service. The counts cover all of them. */
const TASKS_LISTED_MAX = 1_000;

/** Networks that a dry run made, and those whose spec it changed. */
export function plannedNetworks(before: StoreView, after: StoreView): readonly PlannedObject[] {
  return inOrder(after.list('network').flatMap((one) => plannedObject(before.get('network', one.id), one, specName)));
}

/** Secrets or configs that a dry run made, and those whose labels it changed. */
export function plannedFiles(before: StoreView, after: StoreView, kind: FileKind): readonly PlannedObject[] {
  const files: readonly (Secret | Config)[] = after.list(kind);
  return inOrder(files.flatMap((one) => plannedObject(before.get(kind, one.id), one, specName)));
}

/** Volumes that a dry run made, and those whose labels or availability it changed. */
export function plannedVolumes(before: StoreView, after: StoreView): readonly PlannedObject[] {
  return inOrder(after.list('volume').flatMap((one) => plannedObject(before.get('volume', one.id), one, specName)));
}

/** Nodes whose spec a dry run changed. What becomes of their state is not up to the changes. */
export function plannedNodes(before: StoreView, after: StoreView): readonly PlannedObject[] {
  return inOrder(after.list('node').flatMap((one) => plannedObject(before.get('node', one.id), one, hostnameOf)));
}

function specName({ spec }: Network | Secret | Config | Volume): string {
  return spec.annotations.name;
}

function plannedObject<T extends Network | Node | Secret | Config | Volume>(
  before: T | undefined,
  after: T,
  nameOf: (object: T) => string,
): readonly PlannedObject[] {
  const name = nameOf(after);
  if (before === undefined) return [{ id: '', name, deed: 'create', fields: [] }];
  const fields = changedFields(before.spec, after.spec);
  return fields.length === 0 ? [] : [{ id: after.id, name, deed: 'update', fields }];
}

function inOrder<T extends { readonly name: string }>(planned: readonly T[]): readonly T[] {
  return planned.toSorted((a, b) => compareText(a.name, b.name));
}

/** What becomes of the cluster if a stack is not deployed. */
export interface Baseline {
  readonly stack: string;
  readonly store: StoreView;
}

export function isOutsideStack(service: Service | undefined, stack: string): boolean {
  return service !== undefined && service.spec.annotations.labels[STACK_LABEL] !== stack;
}

/**
 * Services of which anything differs between the store and what a dry run made of it. Outside the baseline's stack,
 * what also happens in the baseline is left out.
 */
export function* plannedServices(
  before: StoreView,
  { store: after, reasons, changedIds }: DryRun,
  baseline?: Baseline,
): Steps<readonly PlannedService[]> {
  const ids = new Set([...before.list('service'), ...after.list('service')].map((service) => service.id));
  // The ID of an object that a dry run created means nothing.
  const named = (spec: ServiceSpec): ServiceSpec => withNames(spec, after);
  const isLost = (task: Task): boolean => isOnDownNode(after, task) && !isOnDownNode(before, task);
  const outcome = { view: after, reasons, isLost };
  // Tasks whose service was gone before have nothing to do with the plan.
  const planned: PlannedService[] = [];
  for (const id of ids) {
    let slots = yield* plannedTasks(before.tasksOfService(id), after.tasksOfService(id), outcome);
    const [was, is] = [before.get('service', id), after.get('service', id)];
    if (baseline !== undefined && isOutsideStack(was, baseline.stack) && !changedIds.has(id)) {
      const anyway = yield* plannedTasks(before.tasksOfService(id), baseline.store.tasksOfService(id), outcome);
      const outcomes = new Set(anyway.map(outcomeOf));
      slots = slots.filter((slot) => !outcomes.has(outcomeOf(slot)));
      if (slots.length === 0 && deepEqual(is?.spec, baseline.store.get('service', id)?.spec)) continue;
    }
    const service = plannedService(was, is, { slots, isWritten: changedIds.has(id) }, named);
    const warning = is && (interruptionWarning(after, is, slots) ?? holdWarning(is) ?? downtimeWarning(before, is));
    const notes = { ...(isRetried(before, was, is) && { retried: true }), ...(warning !== undefined && { warning }) };
    const sharing = service && is && changedIds.has(id) ? describeSharing(after, is) : undefined;
    if (service !== undefined) planned.push({ ...service, ...notes, ...(sharing !== undefined && { sharing }) });
    yield;
  }
  return inOrder(planned);
}

/** Ignores the node of a replica's new task, which any other new task can change. */
function outcomeOf(task: PlannedTask): string {
  return `${task.slot || nodeOf(task)} ${task.deed === 'move' ? 'update' : task.deed}`;
}

function interruptionWarning(after: StoreView, { id }: Service, slots: readonly PlannedTask[]): string | undefined {
  const stoppedIds = new Set(slots.map(({ taskId }) => taskId));
  if (!after.tasksOfService(id).some((task) => stoppedIds.has(task.id) && wasInterrupted(task))) return undefined;
  return 'Its work is cut off and fails, because its restart policy forbids starting it again.';
}

/** Warns if a volume blocks the update. Such an update replaces no task, so the plan would look harmless. */
function holdWarning({ updateStatus }: Service): string | undefined {
  const hold = updateStatus?.holdReason;
  return hasHoldCode('volume', hold) ? `The update cannot start (${hold}).` : undefined;
}

/** The services that differ between two stores that share their unchanged objects. */
export function serviceChangesOf(before: StoreView, after: StoreView): readonly ServiceChange[] {
  const ids = new Set([...before.list('service'), ...after.list('service')].map(({ id }) => id));
  return [...ids]
    .map((id) => ({ before: before.get('service', id), after: after.get('service', id) }))
    .filter((change) => change.before !== change.after);
}

/** The change's warnings about backups. Each appears once, with the first changed service that it concerns. */
export function backupWarnings(before: StoreView, after: StoreView): readonly ServiceWarning[] {
  const warnings = serviceChangesOf(before, after).flatMap((change) => {
    const service = change.before ?? change.after;
    if (service === undefined) return [];
    const stops = change.after === undefined ? [] : backupStopWarnings(after, change.after);
    const { name } = service.spec.annotations;
    return [...storedPolicyWarnings(before, after, service), ...stops].map((text) => ({ name, text }));
  });
  return [...Map.groupBy(warnings, ({ text }) => text).values()].flatMap((same) => same.slice(0, 1));
}

export function withWarnings(
  services: readonly PlannedService[],
  warnings: readonly ServiceWarning[],
): readonly PlannedService[] {
  const byName = Map.groupBy(warnings, ({ name }) => name);
  return services.map((service) => {
    const texts = byName.get(service.name)?.map(({ text }) => text);
    return texts === undefined ? service : { ...service, warning: [service.warning ?? [], texts].flat().join(' ') };
  });
}

function isRetried(view: StoreView, before: Service | undefined, after: Service | undefined): boolean {
  if (before === undefined || after === undefined) return false;
  return after.spec.task.forceUpdate > before.spec.task.forceUpdate && hasFailed(view, before);
}

function plannedService(
  before: Service | undefined,
  after: Service | undefined,
  { slots, isWritten }: { readonly slots: readonly PlannedTask[]; readonly isWritten: boolean },
  named: (spec: ServiceSpec) => ServiceSpec,
): PlannedService | undefined {
  const service = after ?? before;
  if (service === undefined) return undefined;
  const isChanged = before !== undefined && after !== undefined && !deepEqual(before.spec, after.spec);
  const deed: PlannedDeed =
    before === undefined ? 'create' : after === undefined ? 'remove' : isChanged || isWritten ? 'update' : 'affect';
  if (deed === 'affect' && slots.length === 0) return undefined;
  const restartCount = slots.filter((slot) => slot.deed === 'update' || slot.deed === 'move').length;
  return {
    serviceId: before?.id ?? '',
    name: service.spec.annotations.name,
    deed,
    fields: isChanged ? changedFields(named(before.spec), named(after.spec)) : [],
    ...(isChanged && { fileKeys: { items: changedKeys(named(before.spec), named(after.spec)) } }),
    ...(deed === 'create' && { fileKeys: { items: createdKeys(named(service.spec)) } }),
    tasks: slots.slice(0, TASKS_LISTED_MAX),
    taskCount: slots.length,
    ...(restartCount === 0 ? {} : { restartCount }),
  };
}

/** What a dry run has left. */
interface Outcome {
  readonly view: StoreView;
  readonly reasons: DryRun['reasons'];
  readonly isLost: (task: Task) => boolean;
}

function* plannedTasks(
  before: readonly Task[],
  after: readonly Task[],
  { view, reasons, isLost }: Outcome,
): Steps<readonly PlannedTask[]> {
  const stoppedFor = new Map(
    after.flatMap(({ id, stopReason }) => (stopReason === undefined ? [] : [[id, stopReason]])),
  );
  const ended = new Set(before.flatMap(({ id, status }) => (isTerminal(status.state) ? [id] : [])));
  const was = yield* bySlot(before, isLive);
  // A task that completes in the dry run has done what it was to do. It was not stopped.
  const is = yield* bySlot(after, (task) => isLive(task) || (task.status.state === 'complete' && !ended.has(task.id)));
  const planned: PlannedTask[] = [];
  yield* inSteps(new Set([...was.keys(), ...is.keys()]), (slot) => {
    const old = was.get(slot);
    const present = is.get(slot);
    const action = actionOf(old, present, isLost);
    if (action === undefined) return;
    const stopReason = old === undefined ? undefined : (stoppedFor.get(old.id) ?? reasons.get(old.id));
    // A dry run starts every task, but a real node first looks at the paths.
    const hostData = present && remoteHostDataOf(present);
    const reason = hostData ? describeNeededCopy(hostData) : (stopReason ?? reasons.get(present?.id ?? '') ?? '');
    planned.push({
      deed: action,
      slot: (present ?? old)?.slot ?? 0,
      fromNodeId: old?.nodeId ?? '',
      toNodeId: action === 'wait' || action === 'stop' ? '' : (present?.nodeId ?? ''),
      taskId: old === undefined || old.id === present?.id ? '' : old.id,
      reason: action === 'wait' ? waitReason(present) : reason,
      ...(action === 'wait' && present && { obstacle: obstacleOf(view, present, old?.nodeId ?? '') }),
    });
  });
  return planned.sort((a, b) => a.slot - b.slot || compareText(nodeOf(a), nodeOf(b)));
}

function nodeOf({ toNodeId, fromNodeId }: PlannedTask): string {
  return toNodeId === '' ? fromNodeId : toNodeId;
}

function obstacleOf(view: StoreView, task: Task, fromNodeId: string): PlannedObstacle {
  // The scheduler gives a wait for a host path the same code as one for a volume.
  const waitsForVolume = task.status.explanation?.reasons[0]?.code === 'local-volume' && !bindingHostDataOf(view, task);
  const needs = waitsForVolume ? VolumeNeeds.for(task, view)?.needs : undefined;
  const volume = needs?.find(({ site }) => site.kind === 'only' && site.nodeIds.includes(fromNodeId));
  return { text: causesOf(waitReason(task)), ...(volume && { volume: volume.name }) };
}

function waitReason(task: Task | undefined): string {
  if (task && !isWaiting(task)) return 'it waits for its node, so that it does not run twice';
  return task?.status.error || task?.holdReason || 'it is waiting to be scheduled';
}

/** Undefined when nothing becomes of the slot. */
function actionOf(
  old: Task | undefined,
  present: Task | undefined,
  isLost: (task: Task) => boolean,
): PlannedDeed | undefined {
  if (present === undefined) return old === undefined ? undefined : 'stop';
  if (isWaiting(present)) return old !== undefined && isWaiting(old) ? undefined : 'wait';
  if (old === undefined || isWaiting(old)) return 'create';
  if (isHeld(old) && !isHeld(present)) return 'create';
  if (old.nodeId !== present.nodeId) return 'move';
  if (old.id !== present.id) return 'update';
  return isLost(present) ? 'wait' : undefined;
}

function isWaiting(task: Task): boolean {
  return TASK_STATE_RANK[task.status.state] < TASK_STATE_RANK.assigned;
}

function isHeld(task: Task): boolean {
  return hasHoldCode('dependency', task.holdReason);
}

function isLive(task: Task): boolean {
  if (task.stranded === true) return false;
  return !isTerminal(task.status.state) && TASK_STATE_RANK[task.desiredState] <= TASK_STATE_RANK.complete;
}

/** One task for each slot. A global service has one slot on each node, and a job has its own for each run. */
function* bySlot(tasks: readonly Task[], counts: (task: Task) => boolean): Steps<ReadonlyMap<string, Task>> {
  const found = new Map<string, Task>();
  yield* inSteps(tasks, (task) => {
    if (!counts(task)) return;
    const slot = `${task.slot} ${task.slot === 0 ? task.nodeId : ''} ${task.jobIteration ?? ''}`;
    const rival = found.get(slot);
    if (rival === undefined || compareTaskStates(task.status.state, rival.status.state) > 0) found.set(slot, task);
  });
  return found;
}
