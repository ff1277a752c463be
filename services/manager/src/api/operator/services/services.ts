import type { Principal } from '@skep/access';
import type {
  ControlMethods,
  FailureRetry,
  RegistryCredentials,
  Service,
  ServiceNames,
  ServiceRestore,
  ServiceSpec,
  ServiceState,
  ServiceWarnings,
} from '@skep/contracts';
import {
  applyChanges,
  changesOf,
  deepEqual,
  EMPTY_META,
  NO_BACKUP_REPOSITORY,
  withSortedCredentials,
  withKeptSavedMounts,
  STACK_LABEL,
} from '@skep/objects';
import {
  downtimeWarning,
  hasCompletedLate,
  isRolledOut,
  isSameVersion,
  judgeChanges,
  judgeService,
  runningOperationOf,
  withAdvice,
  withDueRestart,
  withImageRecord,
  withRestoredSpec,
  withResumedRollback,
  withResumedWait,
  withRetry,
  withSkippedRun,
  withSpec,
} from '@skep/orchestration';
import { RpcError, type RpcHandlers } from '@skep/ports';
import { type Change, labelFilterOf, type StoreView, updateOf } from '@skep/store';
import { redactService } from '../../../state/presentation.ts';
import type { OperationContext } from '../../../orchestration/operations/release-writer.ts';
import { describeBusy } from '../../../orchestration/operations/stack-draft.ts';
import { filesPresent } from '../files/container-files.ts';
import { steadyTimeMs, timeoutSinceStepMs } from '../../../state/reconcile/timestamp-clock.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { versionMismatch } from '../base/errors.ts';
import { mergeById } from '../base/paging.ts';
import { resolveService } from '../../../state/references.ts';
import { findSuccessor, routeWarnings } from '../routes/route-draft.ts';
import { joinChanges } from '../../../state/reconcile/propose-changes.ts';
import { policiesEndedBy } from './ended-policies.ts';
import { rollbackOffer } from './rollback-offer.ts';
import { prepareSpec } from './service-draft.ts';
import { planRemoval, withoutRetirement } from './service-removal.ts';
import { refuseVolumeHazards } from './volume-changes.ts';
import type { StackFile } from './volume-writers.ts';
import { serviceStatus } from '../../../state/service-status.ts';
import {
  objectIn,
  refuseNewerStore,
  type ReviewedContext,
  type StoreAccess,
  type WritePlan,
} from '../base/store-access.ts';
import { withFileFellows, withFormerNames } from './run-order.ts';
import { withSharingDecisions } from './sharing-decisions.ts';
import { refuseRecreatedRun, refuseRerun, refuseStoppedRun, rerunWarnings } from './unknown-outcomes.ts';
import { containerNameWarnings, withContainerNameClaim } from './container-names.ts';

type ServiceMethod =
  | 'createService'
  | 'getService'
  | 'listServices'
  | 'updateService'
  | 'removeService'
  | 'judgeServices';

const JUDGED_CHANGES_MAX = 10_000;

/** Services: what users ask for. Tasks follow from them, made by the orchestrator. */
export function serviceHandlers(
  access: StoreAccess,
  { random, clock, timeline, withAnswersWarnings }: ControlDependencies,
): RpcHandlers<Pick<ControlMethods, ServiceMethod>> {
  return {
    createService: ({ spec, registryCredentials, checkIndex, restore, deployedWith }, context: ReviewedContext) => {
      // Chosen once: a plan that is made again is for the same service.
      const id = random.objectId();
      return access.write(context, (view) => {
        refuseNewerStore(view, checkIndex);
        const principal = context.review?.principal();
        const request = { spec, id, registryCredentials, restore, deployedWith, principal };
        return planCreate(view, request, clock.wallTimeMs());
      });
    },

    getService: async (request, context) => {
      const view = await access.read(context, request);
      const service = resolveService(view, request.reference);
      const status = serviceStatus(view, service, clock.wallTimeMs());
      return { service: redactService(service), status, ...rollbackOffer(service), ...access.mark(request) };
    },

    listServices: async (request, context) => {
      const page = await access.readPage(context, request);
      const { view } = page;
      const wanted = request.references.map((reference) => [resolveService(view, reference)]);
      const candidates = wanted.length === 0 ? view.list('service') : mergeById(wanted);
      const hasLabels = labelFilterOf(request.labels);
      const { items, nextPageToken } = page.cut(candidates, (object) => hasLabels({ kind: 'service', object }));
      const nowMs = clock.wallTimeMs();
      const stateOf = (service: Service): ServiceState => {
        const state = judgeService(view, service, nowMs);
        return wanted.length === 1 ? withAdvice(view, service, state) : state;
      };
      const statuses = (request.withoutStatuses === true ? [] : items).map((service) => ({
        ...serviceStatus(view, service, nowMs),
        ...(request.withStates === true && { state: stateOf(service) }),
      }));
      return { services: items.map(redactService), statuses, nextPageToken, ...access.mark(request) };
    },

    updateService: (request, context: ReviewedContext & OperationContext) =>
      access.write(context, (view) => {
        refuseNewerStore(view, request.checkIndex);
        refuseDuringOperation(view, request.serviceId, context);
        return planUpdate(view, { ...request, principal: context.review?.principal() }, clock.wallTimeMs());
      }),

    removeService: (request, context) => access.write(context, (view) => planRemoval(view, request)),

    judgeServices: async (request, context) => {
      const { changes, timeoutMs } = request;
      const ids = new Set(changes.map(({ serviceId }) => serviceId));
      if (changes.length > Math.min(ids.size, JUDGED_CHANGES_MAX) || timeoutMs < 0) {
        const wanted = `at most ${JUDGED_CHANGES_MAX} changes, one for each service, and a timeout of 0 or more`;
        throw new RpcError('invalid-argument', `A verdict needs ${wanted}.`);
      }
      const view = await access.read(context);
      const trial = { ...request, timeoutMs: timeoutSinceStepMs(clock, timeoutMs) };
      const judged = judgeChanges(view, trial, steadyTimeMs(clock), timeline?.());
      return { ...judged, states: withAnswersWarnings?.(judged.states) ?? judged.states };
    },
  };
}

/**
 * A hotfix may supersede a release. It is refused if it would be lost in a restore, end an upgrade without a verdict,
 * or be taken for a deploy's own write.
 */
function refuseDuringOperation(view: StoreView, serviceId: string, { caller, operatesOn }: OperationContext): void {
  const stack = view.get('service', serviceId)?.spec.annotations.labels[STACK_LABEL];
  const running = stack === undefined ? undefined : runningOperationOf(view, stack);
  if (stack === undefined || running === undefined || operatesOn === stack || caller.kind === 'internal') return;
  if (running.kind === 'upgrade' || running.onFailure === 'restore')
    throw new RpcError('failed-precondition', describeBusy(stack, running));
  if (running.phase === 'releasing' && running.submission !== undefined)
    throw new RpcError('aborted', `A deploy is writing the services of stack "${stack}". Try again.`);
}

export function planCreate(
  view: StoreView,
  request: {
    readonly spec: ServiceSpec;
    readonly id: string;
    readonly registryCredentials: RegistryCredentials | undefined;
    readonly restore?: ServiceRestore | undefined;
    readonly deployedWith?: ServiceNames | undefined;
    readonly principal?: Principal | undefined;
  },
  now: number,
  file?: StackFile,
): WritePlan<{ service: Service }> {
  const { spec: given, id, registryCredentials, restore, principal } = request;
  // Check the name first: creating a service twice should report the name, not the ports that it publishes.
  const holder = view.byName('service', given.annotations.name);
  if (holder !== undefined) {
    const { name } = holder.spec.annotations;
    throw new RpcError(
      'already-exists',
      `The name "${name}" is already used by service ${holder.id}. Choose another name.`,
    );
  }
  const spec = prepareSpec(view, given, { serviceId: '', isRestored: restore !== undefined, nowMs: now, principal });
  const fresh: Service = {
    id,
    meta: EMPTY_META,
    spec,
    specVersion: 1,
    endpoint: { ports: [], virtualIps: [] },
    ...(registryCredentials === undefined ? {} : { registryCredentials }),
  };
  if (restore === undefined) refuseRecreatedRun(view, fresh);
  const ordered = withFormerNames(view, withContainerNameClaim(view, fresh), request.deployedWith);
  const decided = withSharingDecisions(view, ordered, request);
  refuseVolumeHazards(view, decided, file);
  const service = restore?.skipRun === true ? withSkippedRun(view, decided, now) : decided;
  return {
    kind: 'change',
    change: joinChanges([
      { preconditions: filesPresent(view, spec), actions: [{ action: 'create', kind: 'service', object: service }] },
      ...policiesEndedBy(view, service, file),
    ]),
    result: (commit) => ({ service: redactService(objectIn(commit, 'service', id)), ...warningsOf(view, spec) }),
  };
}

/**
 * Replaces the spec, and keeps the old one for rollbacks. If tasks must be replaced, a running or paused update ends:
 * the updater starts afresh when it finds tasks of an older spec version.
 */
export function planUpdate(
  view: StoreView,
  request: {
    readonly serviceId: string;
    readonly versionIndex: number;
    readonly spec: ServiceSpec;
    readonly registryCredentials?: RegistryCredentials;
    readonly clearFinishedUpdate?: boolean;
    readonly restore?: ServiceRestore | undefined;
    readonly retry?: FailureRetry | undefined;
    readonly deployedWith?: ServiceNames | undefined;
    readonly principal?: Principal | undefined;
  },
  now: number,
  file?: StackFile,
): WritePlan<{ service: Service }> {
  const { serviceId, versionIndex, restore, retry, principal } = request;
  const before = view.get('service', serviceId);
  if (before === undefined) throw new RpcError('not-found', `There is no service with the ID "${serviceId}".`);
  const found = before.meta.versionIndex;
  if (found !== versionIndex) {
    throw versionMismatch({ objectKind: 'service', id: serviceId, wanted: versionIndex, found });
  }
  refuseIdentityChange(before.spec, request.spec);
  const isDeploy = restore === undefined && (retry === 'always' || request.spec.task.container.imageId === '');
  const requested = isDeploy ? withKeptSavedMounts(request.spec, before.spec) : request.spec;
  const prepared = prepareSpec(view, requested, {
    serviceId,
    isRestored: restore !== undefined,
    nowMs: now,
    principal,
  });
  // Reuse the former spec's objects where they are equal, so that later comparisons can skip them by identity.
  const wanted = applyChanges(before.spec, changesOf(before.spec, prepared));
  const retries =
    restore === undefined && (retry === 'always' || (retry === 'if-unchanged' && deepEqual(wanted, before.spec)));
  const retried = retries ? withRetry(view, before, wanted) : wanted;
  const spec = isDeploy ? withDueRestart(view, before, retried, now) : retried;
  const isDone = retried !== wanted && hasCompletedLate(view, before);
  const given = request.registryCredentials;
  const onlyScales = !isDeploy && restore === undefined && before.retiring === true && isSameVersion(spec, before.spec);
  const successor = before.retiring === true ? findSuccessor(view, spec)?.spec.annotations.name : undefined;
  if (successor !== undefined && (retry === 'always' || restore !== undefined)) {
    const remedy = 'Deploy with --prune, or remove the route there first';
    throw new RpcError('failed-precondition', `One of its routes already leads to service "${successor}". ${remedy}.`);
  }
  const finished = (updated: Service): Service => {
    const ordered = withFileFellows(view, withContainerNameClaim(view, updated), request.deployedWith);
    const decided = withSharingDecisions(view, ordered, request);
    const service = onlyScales || successor !== undefined ? decided : withoutRetirement(decided);
    if (restore?.skipRun === true) return withSkippedRun(view, service, now);
    if (isDone) return withSkippedRun(view, service, now, 'the previous run had completed');
    if (restore !== undefined) return withResumedRollback(withResumedWait(service, now), now);
    const resumed = retries ? withResumedWait(service, now) : service;
    return request.clearFinishedUpdate ? withoutFinishedUpdate(resumed) : resumed;
  };
  const ended = retry === 'always' ? policiesEndedBy(view, { ...before, spec }, file) : [];
  if (deepEqual(spec, before.spec)) return planRenewal(before, finished(withSortedCredentials(before, given)), ended);
  const changed =
    restore === undefined
      ? withSpec(before, spec, { now, isRolledOut: isRolledOut(view, before) })
      : withRestoredSpec(before, spec, now);
  const after = finished(withCredentials(withImageRecord(view, before, changed), given));
  refuseVolumeHazards(view, after, file);
  if (restore === undefined) refuseRerun(view, before, after, now);
  if (restore === undefined && file !== undefined) refuseStoppedRun(view, after);
  const cautions = [
    downtimeWarning(view, after) ?? [],
    restore || isDone ? [] : rerunWarnings(view, before, after),
  ].flat();
  return {
    kind: 'change',
    change: joinChanges([updateOf('service', after, filesPresent(view, spec)), ...ended]),
    result: (commit) => ({
      service: withoutFormer(redactService(objectIn(commit, 'service', serviceId))),
      ...warningsOf(view, spec, cautions),
    }),
  };
}

function warningsOf(
  view: StoreView,
  spec: ServiceSpec,
  cautions: readonly string[] = [],
): { readonly warnings?: ServiceWarnings } {
  const items = [
    ...repositoryWarnings(view, spec),
    ...routeWarnings(view, spec),
    ...containerNameWarnings(view, spec),
    ...cautions,
  ];
  return items.length === 0 ? {} : { warnings: { items } };
}

/** Names the volumes that have a backup policy while the cluster has no repository. */
export function repositoryWarnings(view: StoreView, spec: ServiceSpec): readonly string[] {
  const unsaved = view.cluster()?.backups === undefined ? (spec.backups?.items ?? []) : [];
  const subjects = unsaved
    .filter((policy) => policy.excluded !== true)
    .map(({ volume, stack }) => (stack === undefined ? `The volume "${volume}"` : 'The stack'));
  return [...new Set(subjects)].map((subject) => `${subject} cannot be backed up. ${NO_BACKUP_REPOSITORY}`);
}

function withoutFinishedUpdate(service: Service): Service {
  const { updateStatus, ...rest } = service;
  return updateStatus?.state === 'completed' || updateStatus?.state === 'rollback-completed' ? rest : service;
}

/** Drops the former versions from an update's answer. They would be most of it, and the caller needs none. */
function withoutFormer(service: Service): Service {
  return service.history === undefined ? service : { ...service, history: { ...service.history, former: [] } };
}

/** Writes a service whose spec stays as it is, if anything else about it or its volumes has changed. */
function planRenewal(before: Service, renewed: Service, others: readonly Change[]): WritePlan<{ service: Service }> {
  const { id } = before;
  if (deepEqual(renewed, before) && others.length === 0)
    return { kind: 'unchanged', result: { service: redactService(before) } };
  return {
    kind: 'change',
    change: joinChanges([updateOf('service', renewed), ...others]),
    result: (commit) => ({ service: redactService(objectIn(commit, 'service', id)) }),
  };
}

/** New credentials replace those for their registry. Former versions keep theirs. */
function withCredentials(service: Service, given: RegistryCredentials | undefined): Service {
  const hasCredentials = (given ?? service.registryCredentials) !== undefined;
  return withSortedCredentials(hasCredentials ? { formerCredentials: { items: [] }, ...service } : service, given);
}

function refuseIdentityChange(before: ServiceSpec, after: ServiceSpec): void {
  if (after.annotations.name !== before.annotations.name) {
    throw new RpcError(
      'invalid-argument',
      `annotations.name: service "${before.annotations.name}" cannot be renamed to "${after.annotations.name}". ` +
        'Create a new service instead.',
    );
  }
  if (after.mode.kind !== before.mode.kind) {
    throw new RpcError(
      'invalid-argument',
      `mode: cannot be changed from "${before.mode.kind}" to "${after.mode.kind}". Create a new service instead.`,
    );
  }
}
