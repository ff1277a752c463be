import { objectDenial } from '@skep/access';
import { assertNever, type Steps } from '@skep/base';
import type {
  Annotations,
  ControlMethods,
  HypotheticalChange,
  NetworkSpec,
  PlanChangesRequest,
  PlanRefusal,
  ServiceMode,
  ServiceSpec,
  ServiceWanted,
  VolumeSpec,
} from '@skep/contracts';
import { stackOfSpec } from '@skep/objects';
import { deployedWithOf, type FileKind, validateFileAnnotations } from '@skep/objects';
import { RpcError, type RpcHandlers } from '@skep/ports';
import { explainTask, PlacementIndex } from '@skep/scheduling';
import type { Change, StoreView } from '@skep/store';
import {
  backupWarnings,
  type Baseline,
  isOutsideStack,
  plannedFiles,
  plannedNetworks,
  plannedNodes,
  plannedServices,
  plannedVolumes,
  serviceChangesOf,
  withWarnings,
} from './planned-changes.ts';
import { copyOf, DryRun } from './dry-run.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { deny, refuseProblems } from '../base/errors.ts';
import { planFileCreate, planFileUpdate } from '../files/file-plans.ts';
import { revisionFinder } from '../../../monitoring/traffic/task-revisions.ts';
import { timeSliced } from '../../../state/reconcile/time-slice.ts';
import { runOrderWarnings } from '../services/run-order.ts';
import { planCreate as planNetwork, planUpdate as planLabels } from '../networks/networks.ts';
import { planRebalance } from '../cluster/cluster.ts';
import { withNodeSpec } from '../cluster/nodes.ts';
import { resolveNode, resolveService, resolveTask } from '../../../state/references.ts';
import { planCreate, planUpdate } from '../services/services.ts';
import { computeVolumeChangeWarnings, type ServiceWarning, toSentences } from '../services/volume-changes.ts';
import type { StackFile } from '../services/volume-writers.ts';
import {
  refuseNewerStore,
  type StoreAccess,
  type WritePlan,
  type ReviewedContext,
  type WriteReview,
} from '../base/store-access.ts';
import { newVolume, planUpdate as planVolumeUpdate } from '../cluster-volumes/volumes.ts';
import { refuseUnresolvedRun } from '../services/unknown-outcomes.ts';
import { standingWarnings } from './standing-warnings.ts';
import { heldImageWarnings } from '../services/service-image.ts';

/** Changes in one plan. */
const CHANGES_MAX = 1_000;
/** Changes in a plan that lists its refusals, which must cover a whole stack. */
const CHECKED_CHANGES_MAX = 10_000;
/** Steps of one dry run: an update of a thousand replicas, one by one, takes about three for each. */
const STEPS_MAX = 10_000;
/** A plan that takes longer is returned incomplete. */
const PLAN_MS_MAX = 10_000;

/** Handlers that explain a task's state, and that show in a dry run what changes would do. */
export function planHandlers(
  access: StoreAccess,
  { clock, selfNodeId }: ControlDependencies,
): RpcHandlers<Pick<ControlMethods, 'explainTask' | 'planChanges'>> {
  return {
    explainTask: async (request, context) => {
      const view = await access.read(context, request);
      const task = resolveTask(view, request.reference);
      const limit = { clock, endsAtMs: clock.monotonicMs() + PLAN_MS_MAX, signal: context.signal };
      const index = await timeSliced(PlacementIndex.build(view.list('node'), view.list('task')), limit);
      if (index === undefined) throw tooBusy();
      const service = view.get('service', task.serviceId);
      const stack = service && stackOfSpec(service.spec);
      const revision = stack === undefined ? undefined : revisionFinder(view)(stack, task);
      return {
        task,
        ...explainTask(view, task, clock.wallTimeMs(), index),
        ...(revision !== undefined && { revision }),
        ...access.mark(request),
      };
    },

    planChanges: async (request, context: ReviewedContext) => {
      const { changes, checkIndex, listRefusals = false, validateOnly = false } = request;
      const changesMax = listRefusals ? CHECKED_CHANGES_MAX : CHANGES_MAX;
      if (changes.length > changesMax) {
        throw new RpcError(
          'invalid-argument',
          `changes: ${changes.length} is too many. Plan at most ${changesMax} at once.`,
        );
      }
      const view = await access.read(context);
      refuseNewerStore(view, checkIndex);
      const { versionIndex } = view;
      const limit = { clock, endsAtMs: clock.monotonicMs() + PLAN_MS_MAX, signal: context.signal };
      // Take both copies at this version: the store keeps changing while they are built, and during the dry run.
      const copies = [copyOf(view), copyOf(view)] as const;
      const before = await timeSliced(copies[0], limit);
      const store = await timeSliced(copies[1], limit);
      if (before === undefined || store === undefined) throw tooBusy();
      const nowMs = clock.wallTimeMs();
      const dryRun = new DryRun(store, nowMs);
      const file = stackFileOf(request);
      const specs = changes.flatMap((change) => (change.kind === 'service' ? change.spec : []));
      const { review } = context;
      const circumstances = { selfNodeId, nowMs, listRefusals, review, file, specs };
      const items = await timeSliced(performAll(dryRun, changes, circumstances), limit);
      if (items === undefined) throw tooBusy();
      const refusals = listRefusals ? { refusals: { items } } : {};
      const warnings = [
        ...computeVolumeChangeWarnings(before, serviceChangesOf(before, dryRun.store), file),
        ...backupWarnings(before, dryRun.store),
        ...runOrderWarnings(dryRun.store, specs),
      ];
      // A refused service may be one that the caller cannot see.
      const standing =
        file && items.length === 0 && (await timeSliced(standingWarnings(dryRun.store, file, warnings), limit));
      // A deploy hears of these from its writes.
      const held = validateOnly ? [] : specs.flatMap((spec) => heldImagesOf(before, spec));
      // The end of a migration is no consequence of a change of nodes.
      const completes = dryRun.changedIds.size > 0;
      const incomplete =
        !validateOnly && items.length === 0 && (await timeSliced(dryRun.run(STEPS_MAX, completes), limit)) !== true;
      const after = dryRun.store;
      const unlimited = { clock, signal: context.signal };
      let services = await timeSliced(plannedServices(before, dryRun), unlimited);
      if (file && services?.some(({ serviceId }) => isOutsideStack(before.get('service', serviceId), file.stack))) {
        const baseline = await timeSliced(baselineOf(before, file.stack, nowMs), limit);
        if (baseline !== undefined) services = await timeSliced(plannedServices(before, dryRun, baseline), unlimited);
      }
      if (services === undefined) throw tooBusy();
      const waiting = services.flatMap(({ tasks }) => tasks.filter(({ deed }) => deed === 'wait'));
      const networks = plannedNetworks(before, after);
      const nodes = plannedNodes(before, after);
      const [secrets, configs] = [plannedFiles(before, after, 'secret'), plannedFiles(before, after, 'config')];
      const objects = { networks, nodes, secrets, configs, volumes: plannedVolumes(before, after) };
      return {
        ...{ versionIndex, services: withWarnings(services, warnings), waitingTasks: waiting.length, incomplete },
        ...objects,
        ...refusals,
        ...(file && { volumeWarnings: { items: toSentences(warnings) } }),
        ...(standing && { standingWarnings: { items: toSentences([...standing, ...held]) } }),
      };
    },
  };
}

function heldImagesOf(view: StoreView, spec: ServiceSpec): readonly ServiceWarning[] {
  const { name } = spec.annotations;
  const stored = view.byName('service', name);
  return stored ? heldImageWarnings(view, spec, stored).map((text) => ({ name, text })) : [];
}

function* baselineOf(before: StoreView, stack: string, nowMs: number): Steps<Baseline> {
  const store = yield* copyOf(before);
  yield* new DryRun(store, nowMs).run(STEPS_MAX);
  return { stack, store };
}

function stackFileOf({ deployedStack: stack, changes }: PlanChangesRequest): StackFile | undefined {
  const names = changes.flatMap((change) =>
    change.kind === 'service' ? change.spec.annotations.name.toLowerCase() : [],
  );
  return stack === undefined ? undefined : { stack, names: new Set(names) };
}

function tooBusy(): RpcError {
  return new RpcError('deadline-exceeded', 'This manager is too busy to compute the plan in time. Try again.');
}

interface Circumstances {
  readonly selfNodeId: string;
  readonly nowMs: number;
  readonly listRefusals: boolean;
  readonly review: WriteReview | undefined;
  readonly file: StackFile | undefined;
  /** The services of the plan, which count as one file. */
  readonly specs: readonly ServiceSpec[];
}

function* performAll(
  dryRun: DryRun,
  changes: readonly HypotheticalChange[],
  circumstances: Circumstances,
): Steps<readonly PlanRefusal[]> {
  const refusals: PlanRefusal[] = [];
  const refusedServices = new Set<string>();
  for (const [changeIndex, change] of changes.entries()) {
    try {
      perform(dryRun, withoutDependencies(change, refusedServices), circumstances);
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      circumstances.review?.noteRefusal(...subjectOf(change), error);
      if (!circumstances.listRefusals) throw error;
      refusals.push({ changeIndex, message: error.message, ...(error.isUsageError && { usageError: true }) });
      if (change.kind === 'service') refusedServices.add(change.spec.annotations.name);
    }
    yield;
  }
  return refusals;
}

/** The kind and the name of a change's object. */
function subjectOf(change: HypotheticalChange): [string, string] {
  if (change.kind === 'rebalancing') return ['cluster', ''];
  return [change.kind.replace(/-.*/, ''), 'spec' in change ? change.spec.annotations.name : change.reference];
}

/** A service must not be refused only because one that it depends on was. */
function withoutDependencies(change: HypotheticalChange, names: ReadonlySet<string>): HypotheticalChange {
  if (change.kind !== 'service' || change.spec.dependsOn === undefined) return change;
  const services = change.spec.dependsOn.services.filter(({ service }) => !names.has(service));
  return { ...change, spec: { ...change.spec, dependsOn: { services } } };
}

/** Makes the change on the dry run's store as the API would on the real one; refuses what the API would refuse. */
function perform(dryRun: DryRun, change: HypotheticalChange, circumstances: Circumstances): void {
  const planned = storeChange(dryRun, change, circumstances);
  if (planned === undefined) return;
  // What a drain, a lost node or a rebalance would do may be asked by those who could not cause it.
  const isAboutNodes = ['node-availability', 'node-loss', 'rebalancing'].includes(change.kind);
  if (!isAboutNodes) circumstances.review?.authorise(dryRun.store, planned);
  if (!dryRun.change(planned)) {
    throw new RpcError(
      'failed-precondition',
      'Two of the changes conflict. Give changes that can be applied one after the other.',
    );
  }
}

function storeChange(dryRun: DryRun, change: HypotheticalChange, circumstances: Circumstances): Change | undefined {
  const { store } = dryRun;
  switch (change.kind) {
    case 'service':
      return changeOf(wantedService(dryRun, change, circumstances));
    case 'network':
      return changeOf(wantedNetwork(dryRun, change.spec));
    case 'secret':
    case 'config':
      return changeOf(wantedFile(dryRun, change.kind, change.spec.annotations));
    case 'volume':
      return wantedVolume(dryRun, change.spec);
    case 'service-removal': {
      const service = resolveService(store, change.reference);
      if (circumstances.file !== undefined) refuseUnresolvedRun(store, service);
      return { preconditions: [], actions: [{ action: 'remove', kind: 'service', id: service.id }] };
    }
    case 'service-scaling': {
      const { spec } = resolveService(store, change.reference);
      const scaled: ServiceSpec = { ...spec, mode: scaledMode(spec.mode, change.replicas) };
      return changeOf(wantedService(dryRun, { spec: scaled }, circumstances));
    }
    case 'node-availability': {
      const node = resolveNode(store, change.reference, circumstances.selfNodeId);
      // A drain that is ordered again loses its deadline.
      const { drainDeadlineMs: _, ...spec } = node.spec;
      const object = withNodeSpec(node, { ...spec, availability: change.availability }, circumstances.nowMs);
      return { preconditions: [], actions: [{ action: 'update', kind: 'node', object }] };
    }
    case 'node-loss': {
      const node = resolveNode(store, change.reference, circumstances.selfNodeId);
      const status = { ...node.status, state: 'down', sinceAtMs: circumstances.nowMs } as const;
      return { preconditions: [], actions: [{ action: 'update', kind: 'node', object: { ...node, status } }] };
    }
    case 'rebalancing':
      return changeOf(planRebalance(store, circumstances.nowMs));
    default:
      return assertNever(change, 'hypothetical change');
  }
}

/** Scales as "service scale" does. For a job, the number is that of the tasks that must complete. */
function scaledMode(mode: ServiceMode, replicas: number): ServiceMode {
  if (mode.kind === 'replicated') return { ...mode, replicas };
  if (mode.kind === 'replicated-job') return { ...mode, totalCompletions: replicas };
  throw new RpcError(
    'invalid-argument',
    `mode: a "${mode.kind}" service cannot be scaled. Only replicated and replicated-job services can.`,
  );
}

function wantedNetwork(dryRun: DryRun, spec: NetworkSpec): WritePlan<unknown> {
  const { store } = dryRun;
  const before = store.byName('network', spec.annotations.name);
  if (before === undefined) return planNetwork(store, spec, dryRun.newId());
  const annotations = { ...spec.annotations, name: before.spec.annotations.name };
  const request = { networkId: before.id, versionIndex: before.meta.versionIndex, spec: { ...spec, annotations } };
  return planLabels(store, request);
}

/** Creates or updates a volume in the dry run. A new one counts as made by its plugin, or its tasks would wait. */
function wantedVolume(dryRun: DryRun, spec: VolumeSpec): Change | undefined {
  const { store } = dryRun;
  const before = store.byName('volume', spec.annotations.name);
  if (before === undefined) {
    const pluginVolume = { handle: '', capacityBytes: 0, context: {}, accessibleTopologies: spec.requiredTopologies };
    const object = { ...newVolume(store, spec, dryRun.newId()), creating: true, pluginVolume };
    return { preconditions: [], actions: [{ action: 'create', kind: 'volume', object }] };
  }
  const annotations = { ...spec.annotations, name: before.spec.annotations.name };
  const request = { volumeId: before.id, versionIndex: before.meta.versionIndex, spec: { ...spec, annotations } };
  return changeOf(planVolumeUpdate(store, request));
}

/** Creates or updates a secret or config in the dry run, without content, which does not affect a plan. */
function wantedFile(dryRun: DryRun, kind: FileKind, annotations: Annotations): WritePlan<unknown> {
  const { store } = dryRun;
  const before = store.byName(kind, annotations.name);
  const spec = { annotations, data: '' };
  if (before === undefined) {
    refuseProblems(validateFileAnnotations(annotations));
    return planFileCreate(store, { kind, id: dryRun.newId(), spec });
  }
  const named = { ...spec, annotations: { ...annotations, name: before.spec.annotations.name } };
  return planFileUpdate(store, { kind, id: before.id, versionIndex: before.meta.versionIndex, spec: named });
}

function wantedService(
  dryRun: DryRun,
  { spec, retry, restore }: ServiceWanted,
  { nowMs, file, review, specs }: Circumstances,
): WritePlan<unknown> {
  const { store } = dryRun;
  const before = store.byName('service', spec.annotations.name);
  const principal = review?.principal();
  const origin = { principal, restore, ...(specs.length > 0 && deployedWithOf(spec, specs)) };
  if (before === undefined)
    return planCreate(store, { spec, id: dryRun.newId(), registryCredentials: undefined, ...origin }, nowMs, file);
  // An update's errors, and whether it changes anything, tell what the stored spec has.
  deny(principal && objectDenial(store, principal, { kind: 'service', object: before }));
  // As in a real deploy, the stored name and the `forceUpdate` counter are kept: the file does not set them.
  const kept: ServiceSpec = {
    ...spec,
    annotations: { ...spec.annotations, name: before.spec.annotations.name },
    task: { ...spec.task, forceUpdate: before.spec.task.forceUpdate },
  };
  const request = { serviceId: before.id, versionIndex: before.meta.versionIndex, spec: kept, retry, ...origin };
  return planUpdate(store, request, nowMs, file);
}

function changeOf(plan: WritePlan<unknown>): Change | undefined {
  return plan.kind === 'change' ? plan.change : undefined;
}
