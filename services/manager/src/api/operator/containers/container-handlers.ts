import { Permits } from '@skep/adapter-system';
import type { ContainersMethods, StandaloneContainer } from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import { observedOf, reconcileContainer, unpin } from '@skep/orchestration';
import { type CallContext, RpcError, type RpcHandlers } from '@skep/ports';
import { type Change, type StoreView, updateOf, writeOf } from '@skep/store';
import type { EngineObserver, InspectedContainer } from '../../../engines/pool/engine-observer.ts';
import { joinChanges } from '../../../state/reconcile/propose-changes.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { CurrentIndex } from '../base/current-index.ts';
import { objectIn, StoreAccess, type WritePlan } from '../base/store-access.ts';
import { nodesOfVolumes } from './compose-projects.ts';
import { HeldByContainer, planLease, planPlacement, recordOf } from './container-plans.ts';
import { unusedPin } from './container-volumes.ts';

/** A node that does not acknowledge its network state delays an operation by at most this long. */
const CONVERGENCE_MS = 3_000;
const CONVERGENCE_POLL_MS = 10;
/** While waiting, the container is inspected again after this many polls, because it may have exited. */
const POLLS_PER_INSPECTION = 10;

export interface ContainerDependencies {
  readonly engines: Pick<EngineObserver, 'inspect'>;
  /** Whether every connected node has applied the current network state. Leader only. */
  readonly isNetworkApplied: () => boolean;
}

type Dependencies = ControlDependencies & ContainerDependencies;

/** The records of standalone containers and their volumes. */
export function createContainerHandlers(dependencies: Dependencies): RpcHandlers<ContainersMethods> {
  const { clock, random } = dependencies;
  const records = new ContainerRecords(dependencies);
  const placements = new CurrentIndex(dependencies);
  return {
    placeContainer: async (request, context) => {
      await placements.prepare();
      const [id, offset] = [random.objectId(), random.nextInt(0, 65_536)];
      return records.reserve(context, (view) =>
        planPlacement(view, request, { id, offset, nowMs: clock.wallTimeMs(), index: placements.at(view) }),
      );
    },

    leaseContainer: async (request, context) => {
      const plan = (view: StoreView): Change => planLease(view, request, clock.wallTimeMs());
      await records.reserve(context, (view) => planOf(plan(view), undefined));
      // Check again: a service can take the same port concurrently. If this throws, the caller settles the lease.
      if (request.start) plan(dependencies.store.view);
      return {};
    },

    settleContainer: async ({ id, containerId }, context) => {
      const record = (await records.access.read(context)).get('container', id);
      if (record === undefined) return {};
      await records.settle({ ...record, containerId: containerId ?? record.containerId }, context);
      const container = dependencies.store.view.get('container', id);
      return container === undefined ? {} : { container };
    },

    abandonContainer: ({ id }, context) =>
      records.write(context, (view) => {
        const record = recordOf(view, id);
        const spec = { ...record.spec, volumes: [] };
        return planOf(updateOf('container', { ...record, spec, state: 'abandoned', name: '', formerName: '' }), {});
      }),

    listContainers: async (request, context) => {
      const view = await records.access.read(context, request);
      return { containers: view.list('container'), volumes: view.list('pin') };
    },

    pinVolume: ({ name, nodeIds, ...given }, context) =>
      records.write(context, (view) => {
        const volume = view.get('pin', name);
        if (volume !== undefined && volume.nodeId !== '') return { kind: 'unchanged', result: { volume } };
        const beside = nodesOfVolumes(view, given.definition?.labels ?? {}).filter((id) => nodeIds.includes(id));
        const nodeId =
          [...beside, ...nodeIds].find((id) => view.get('node', id)?.spec.availability === 'active') ?? nodeIds[0];
        if (nodeId === undefined) throw new RpcError('unavailable', `No node is available for volume "${name}".`);
        const change = writeOf('pin', unusedPin(view, { ...given, id: name, nodeId }));
        return { kind: 'change', change, result: (commit) => ({ volume: objectIn(commit, 'pin', name) }) };
      }),

    unpinVolumes: async ({ names }, context) => {
      await records.reconcileUsersOf(names, context);
      return records.write(context, (view) => {
        const pins = [...new Set(names)].flatMap((name) => view.get('pin', name) ?? []);
        const changes = unpin(view, pins);
        return planOf(changes.length === 0 ? undefined : joinChanges(changes), {});
      });
    },
  };
}

class ContainerRecords {
  readonly access: StoreAccess;
  private readonly dependencies: Dependencies;
  /** Version preconditions cannot express uniqueness across records, so each plan sees the outcome of the last. */
  private readonly turn = new Permits(1);

  constructor(dependencies: Dependencies) {
    this.dependencies = dependencies;
    this.access = new StoreAccess(dependencies.store, dependencies.clock, dependencies.selfNodeId);
  }

  write<T>(context: CallContext, plan: (view: StoreView) => WritePlan<T>): Promise<T> {
    return this.turn.hold(context.signal, () => this.access.write(context, plan));
  }

  /** As `write`. A container in the way may have exited or been removed a moment ago, so its engine is asked first. */
  async reserve<T>(context: CallContext, plan: (view: StoreView) => WritePlan<T>): Promise<T> {
    const asked = new Set<string>();
    for (;;) {
      try {
        return await this.write(context, plan);
      } catch (error) {
        if (!(error instanceof HeldByContainer)) throw error;
        const { holder } = error;
        if (asked.has(holder.id) || this.isLeased(holder)) throw error;
        asked.add(holder.id);
        await this.reconcile(holder, context);
      }
    }
  }

  /** A container that removed itself a moment ago still has its record, which would keep its volumes pinned. */
  async reconcileUsersOf(volumes: readonly string[], context: CallContext): Promise<void> {
    const names = new Set(volumes);
    const users = (await this.access.read(context))
      .list('container')
      .filter((record) => !this.isLeased(record) && record.spec.volumes.some((name) => names.has(name)));
    await Promise.all(users.map((record) => this.reconcile(record, context)));
  }

  async settle(record: StandaloneContainer, context: CallContext): Promise<void> {
    const { store, clock, engines, isNetworkApplied } = this.dependencies;
    const answer = await this.reconcile(record, context);
    if (answer === 'silent') return;
    let observed = answer;
    const hasPorts = observed?.state === 'running' && record.spec.ports.length > 0;
    const { expected, reported } = attachmentsOf(store.view, record, observed);
    if (!hasPorts && expected.length + reported.length === 0) return;
    const deadlineMs = clock.monotonicMs() + CONVERGENCE_MS;
    for (let poll = 1; clock.monotonicMs() < deadlineMs && !context.signal.aborted; poll += 1) {
      const { expected, reported } = attachmentsOf(store.view, record, observed);
      if (deepEqual(expected, reported) && isNetworkApplied()) return;
      await clock.sleep(CONVERGENCE_POLL_MS, context.signal);
      if (poll % POLLS_PER_INSPECTION !== 0) continue;
      const again = await engines.inspect(record.nodeId, record.containerId, context.signal);
      if (again.kind === 'silent') return;
      observed = again.value;
    }
  }

  /** Updates the record from its engine, unless another operation has leased it since it was read. */
  private async reconcile(
    record: StandaloneContainer,
    context: CallContext,
  ): Promise<InspectedContainer | undefined | 'silent'> {
    const { clock, engines } = this.dependencies;
    const reference = record.containerId || record.name;
    const answer = reference === '' ? undefined : await engines.inspect(record.nodeId, reference, context.signal);
    const found = answer?.kind === 'answer' ? answer.value : undefined;
    const newer = await this.write<StandaloneContainer | undefined>(context, (view) => {
      const current = view.get('container', record.id);
      if (current?.meta.versionIndex !== record.meta.versionIndex) return planOf(undefined, current);
      // The container ID is kept for the reconciler, which takes over when the node answers again.
      if (answer?.kind === 'silent')
        return planOf(record.leasedUntilMs === 0 ? undefined : updateOf('container', record), undefined);
      const observed = observedOf(view, record, found === undefined ? [] : [found]);
      return planOf(reconcileContainer(view, record, observed, clock.wallTimeMs()), undefined);
    });
    // The other writer may have asked the engine before this call did.
    if (newer !== undefined && !this.isLeased(newer)) return this.reconcile(newer, context);
    return answer?.kind === 'silent' ? 'silent' : found;
  }

  private isLeased(record: StandaloneContainer): boolean {
    return record.leasedUntilMs > this.dependencies.clock.wallTimeMs();
  }
}

/** The container's attachments to cluster networks as its engine has them, and as its node has reported them. */
function attachmentsOf(
  view: StoreView,
  { nodeId, containerId }: StandaloneContainer,
  observed: InspectedContainer | undefined,
): { readonly expected: readonly string[]; readonly reported: readonly string[] } {
  const networks = (observed?.networks ?? []).flatMap((name) => view.byName('network', name) ?? []);
  const attachments = view.get('node', nodeId)?.containerAttachments ?? [];
  return {
    expected: networks.flatMap(({ id, spec }) => (spec.attachable ? [`${id} ${observed?.name}`] : [])).sort(),
    reported: attachments
      .flatMap((one) => (one.containerId === containerId ? [`${one.networkId} ${one.name}`] : []))
      .sort(),
  };
}

function planOf<T>(change: Change | undefined, result: T): WritePlan<T> {
  return change === undefined ? { kind: 'unchanged', result } : { kind: 'change', change, result: () => result };
}
