// The cluster's records of standalone containers, and the leases that operations hold on them.
//
// An operation leases a record before it asks the engine, which reserves the name and ports that it needs, and keeps
// the leader from reconciling the record. Settling makes the record agree with the engine and ends the lease. If the
// manager dies in between, the lease expires and the leader settles the record.
import type { LeaseContainerRequest, ListContainersResponse, StandaloneContainer, VolumePin } from '@skep/contracts';
import { type CallContext, RpcError } from '@skep/ports';
import { asManager } from '../as-manager.ts';
import { type OperationCall, withDeadline } from '../operation-call.ts';

/** A third of the lease. */
const RENEWAL_MS = 10_000;
/** Enough for the leader to ask the engine and wait for the data plane. */
const SETTLE_DEADLINE_MS = 10_000;

/** A container whose node does not answer. */
export interface Unreachable {
  readonly record: StandaloneContainer;
  readonly why: string;
}

/** From this manager's replica unless `fresh`, so that reading containers needs no quorum. */
export function listRecords(call: OperationCall, { fresh } = { fresh: false }): Promise<ListContainersResponse> {
  return call.cluster.api.Containers.listContainers({ stale: !fresh }, asManager(call));
}

/** Undefined for a task's container, or one that was created directly on its engine. */
export async function recordOf(
  call: OperationCall,
  containerId: string,
  how?: { fresh: boolean },
): Promise<StandaloneContainer | undefined> {
  return (await listRecords(call, how)).containers.find((record) => record.containerId === containerId);
}

/** Reserves what an operation needs, runs it, and settles the record whatever the outcome. */
export async function withLease<T>(
  call: OperationCall,
  record: StandaloneContainer | undefined,
  needs: Partial<Omit<LeaseContainerRequest, 'id'>>,
  operation: () => Promise<T>,
): Promise<T> {
  if (record === undefined) return operation();
  try {
    const request = { id: record.id, start: false, addresses: [], ...needs };
    await call.cluster.api.Containers.leaseContainer(request, asManager(call));
    return await withRenewals(call, record, operation);
  } finally {
    await settle(call, record);
  }
}

/** Keeps a leased record leased while the operation runs. */
export async function withRenewals<T>(
  call: OperationCall,
  { id }: StandaloneContainer,
  operation: () => Promise<T>,
): Promise<T> {
  const ended = new AbortController();
  const renew = async (): Promise<void> => {
    for (;;) {
      await call.process.clock.sleep(RENEWAL_MS, ended.signal);
      if (ended.signal.aborted) return;
      const request = { id, start: false, addresses: [] };
      await tryUpdate(call, id, (context) => call.cluster.api.Containers.leaseContainer(request, context));
    }
  };
  const renewals = renew();
  try {
    return await operation();
  } finally {
    ended.abort();
    await renewals;
  }
}

/** Makes the record agree with its engine, and ends its lease. */
export async function settle(
  call: OperationCall,
  record: StandaloneContainer | undefined,
  containerId?: string,
): Promise<StandaloneContainer | undefined> {
  if (record === undefined) return undefined;
  const request = { id: record.id, ...(containerId === undefined ? {} : { containerId }) };
  const settled = tryUpdate(call, record.id, (context) =>
    call.cluster.api.Containers.settleContainer(request, context),
  );
  return (await settled)?.container;
}

/** Undoes the move of a volume by the placement of a container that was not created, unless another uses it by now. */
export async function restorePin(call: OperationCall, record: StandaloneContainer, former: VolumePin): Promise<void> {
  const { Containers } = call.cluster.api;
  const { id: name, nodeId, definition } = former;
  await tryUpdate(call, record.id, async (context) => {
    await Containers.unpinVolumes({ names: [name] }, context);
    await Containers.pinVolume({ name, nodeIds: [nodeId], ...(definition && { definition }) }, context);
  });
}

/** Outlives the client. A failure is only logged: the engine's answer stands, and the leader catches up. */
async function tryUpdate<T>(
  call: OperationCall,
  recordId: string,
  write: (context: CallContext) => Promise<T>,
): Promise<T | undefined> {
  const { clock, logger } = call.process;
  const deadlineAtMs = clock.wallTimeMs() + SETTLE_DEADLINE_MS;
  try {
    return await withDeadline(call, SETTLE_DEADLINE_MS, (signal) =>
      write({ ...asManager(call, signal), deadlineAtMs }),
    );
  } catch (error) {
    logger[error instanceof RpcError ? 'warn' : 'error']('container-record-not-updated', { recordId, error });
    return undefined;
  }
}
