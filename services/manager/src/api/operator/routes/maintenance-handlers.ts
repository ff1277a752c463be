import { mustExist } from '@skep/base';
import type {
  Maintenance,
  MaintenanceSummary,
  SetMaintenanceRequest,
  SetMaintenanceResponse,
  StacksMethods,
  UnconfirmedProxy,
} from '@skep/contracts';
import { deepEqual, EMPTY_META, routesOf, validateMaintenance } from '@skep/objects';
import { runningOperationOf } from '@skep/orchestration';
import { RpcError, type RpcHandlers } from '@skep/ports';
import { removalOf, type StoreView, writeOf } from '@skep/store';
import type { ProxyIndexes } from '../../../orchestration/dispatcher/proxy-tracker.ts';
import { describeBusy } from '../../../orchestration/operations/stack-draft.ts';
import { servicesOfStack } from '../../../state/revision-content.ts';
import { refuseProblems } from '../base/errors.ts';
import type { ReviewedContext, StoreAccess, WritePlan } from '../base/store-access.ts';
import { listProxyNodes } from './route-status.ts';

/** A quarter of gRPC's limit for the one message that takes all pages to a proxy node. */
const ALL_PAGES_BYTES_MAX = 1024 * 1024;
const UNSAVED = 'It follows the change but cannot save it, so a restart could undo it. Check its disk.';
const BUSY = 'It still has requests for the stack.';

export interface MaintenanceDependencies {
  /** Undefined unless this manager's dispatcher runs. */
  readonly proxyIndexes: () => ProxyIndexes | undefined;
}

export function maintenanceHandlers(
  access: StoreAccess,
  { proxyIndexes }: MaintenanceDependencies,
): RpcHandlers<Pick<StacksMethods, 'setMaintenance' | 'getMaintenance'>> {
  return {
    setMaintenance: (request, context: ReviewedContext) => {
      context.review?.note(request.maintenance === undefined ? 'off' : 'on');
      return access.write(context, (view) => planMaintenance(view, request));
    },

    getMaintenance: async ({ stack, versionIndex }, context) => {
      const view = await access.read(context);
      const { maintenance } = view.get('maintenance', stack) ?? {};
      const drained = maintenance?.drains === true ? servicesOfStack(view, stack) : [];
      const taskIds = drained.flatMap(({ id }) => view.tasksOfService(id).map((task) => task.id));
      const unconfirmed = listUnconfirmed(view, proxyIndexes(), versionIndex, taskIds);
      return { enabled: maintenance !== undefined, unconfirmed };
    },
  };
}

export function listMaintenances(view: StoreView): readonly MaintenanceSummary[] {
  return view.list('maintenance').map(({ id, meta, maintenance: { allowedAddresses } }) => {
    return { stack: id, sinceAtMs: meta.createdAtMs, allowedAddresses };
  });
}

function planMaintenance(
  view: StoreView,
  { stack, maintenance }: SetMaintenanceRequest,
): WritePlan<SetMaintenanceResponse> {
  const before = view.get('maintenance', stack);
  if (before === undefined && (stack === '' || servicesOfStack(view, stack).length === 0)) {
    throw new RpcError('not-found', `Stack "${stack}" was not found. List stacks with "swarmctl stack ls".`);
  }
  if (maintenance === undefined) refuseReopening(view, stack);
  else refuseUnservable(view, stack, maintenance);
  const warnings = maintenance === undefined ? [] : warningsOf(view, stack);
  if (deepEqual(before?.maintenance, maintenance)) {
    return { kind: 'unchanged', result: { versionIndex: view.versionIndex, warnings } };
  }
  const stored = { id: stack, meta: before?.meta ?? EMPTY_META };
  const change = maintenance ? writeOf('maintenance', { ...stored, maintenance }) : removalOf('maintenance', stored);
  return { kind: 'change', change, result: ({ versionIndex }) => ({ versionIndex, warnings }) };
}

function refuseReopening(view: StoreView, stack: string): void {
  const running = runningOperationOf(view, stack);
  if (running?.onFailure !== 'restore' || servicesOfStack(view, stack).length === 0) return;
  const reason = 'If it fails, it restores its backup, and what visitors write until then would be lost.';
  throw new RpcError('failed-precondition', `Cannot end the maintenance. ${describeBusy(stack, running, reason)}`);
}

function refuseUnservable(view: StoreView, stack: string, maintenance: Maintenance): void {
  const pageBytes = Buffer.byteLength(maintenance.page);
  refuseProblems(validateMaintenance(maintenance, pageBytes));
  const totalBytes = view
    .list('maintenance')
    .filter(({ id }) => id !== stack)
    .reduce((sum, other) => sum + Buffer.byteLength(other.maintenance.page), pageBytes);
  if (totalBytes <= ALL_PAGES_BYTES_MAX) return;
  throw new RpcError(
    'resource-exhausted',
    `Cannot put stack "${stack}" into maintenance: the pages of all stacks would exceed 1 MiB. ` +
      'Use a smaller page, or the default one.',
  );
}

/** Reasons why visitors may not get the maintenance page. */
function warningsOf(view: StoreView, stack: string): readonly string[] {
  const services = servicesOfStack(view, stack);
  const proxies = listProxyNodes(view, view.cluster()?.proxy);
  return [
    proxies.every(({ problem }) => problem !== '') && 'No proxy node is ready. See "swarmctl proxy status".',
    services.every(({ spec }) => routesOf(spec).length === 0) && `Stack ${stack} has no routes to show the page.`,
    services.some(({ endpoint }) => endpoint.ports.length > 0) && `The published ports of ${stack} stay open.`,
  ].filter((warning) => warning !== false);
}

/** A node that is down counts, because its proxy outlives its worker and its connection to the managers. */
function listUnconfirmed(
  view: StoreView,
  indexes: ProxyIndexes | undefined,
  versionIndex: number,
  drainedTaskIds: readonly string[],
): readonly UnconfirmedProxy[] {
  return listProxyNodes(view, view.cluster()?.proxy).flatMap(({ nodeId, hostname, problem }): UnconfirmedProxy[] => {
    const node = mustExist(view.get('node', nodeId), 'a proxy node');
    const unconfirmed = { hostname, reason: problem || 'Its worker has not answered.', expected: false };
    if (node.status.state === 'down') return [unconfirmed];
    // A node without its own index runs no proxy in the current routing model, so the model's index counts.
    const index = indexes?.byNode.get(nodeId) ?? indexes?.model ?? -1;
    if (index < versionIndex) return [{ ...unconfirmed, expected: true }];
    if (drainedTaskIds.some((id) => indexes?.isDraining(nodeId, id)))
      return [{ hostname, reason: BUSY, expected: true }];
    return indexes?.unsavedNodeIds.includes(nodeId) ? [{ hostname, reason: UNSAVED, expected: true }] : [];
  });
}
