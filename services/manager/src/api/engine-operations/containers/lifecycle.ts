// The operations that change what the cluster records of a container: its name, ports, reservations and DNS names.
// Each ends once the other nodes know, so that a client's next call sees the change. `send` forwards the client's own
// request to the engine.
import { type ContainerSummary, containerPruneFilter, DockerError, type Filters } from '@skep/docker-api';
import type { Located } from '../../../engines/pool/engine-pool.ts';
import { asManager } from '../as-manager.ts';
import { askEngines } from '../ask-engines.ts';
import type { OperationCall } from '../operation-call.ts';
import { removeIfUnused } from '../remove-if-unused.ts';
import { refuseNameOn } from './create-findings.ts';
import { recordOf, settle, type Unreachable, withLease } from './standalone-records.ts';

const STOPPED = JSON.stringify({ status: ['created', 'exited', 'dead'] });

export async function startContainer<T>(call: OperationCall, { id }: Located, send: () => Promise<T>): Promise<T> {
  return withLease(call, await recordOf(call, id, { fresh: true }), { start: true }, send);
}

export async function renameContainer<T>(
  call: OperationCall,
  { id }: Located,
  name: string,
  send: () => Promise<T>,
): Promise<T> {
  await call.cluster.pool.askAll((engine, signal) => refuseNameOn(engine, name, signal, id), call.signal);
  return withLease(call, await recordOf(call, id, { fresh: true }), { name }, send);
}

/** A stop, kill, update or removal reserves nothing, and so needs no lease. */
export async function changeContainer<T>(call: OperationCall, { id }: Located, send: () => Promise<T>): Promise<T> {
  const answer = await send();
  await settle(call, await recordOf(call, id));
  return answer;
}

/** For a container that has ended while a client waited for it. */
export async function settleAfterWait(call: OperationCall, { id }: Located, isRemoved: boolean): Promise<void> {
  const record = await recordOf(call, id);
  // Settling would end the lease of a restart, and free the ports that it is about to use.
  if (isRemoved || record?.leasedUntilMs === 0) await settle(call, record);
}

/** Removes a container whose node does not answer. The leader removes it from the engine when the node is back. */
export async function abandonContainer(
  call: OperationCall,
  { record, why }: Unreachable,
  force: boolean,
): Promise<void> {
  if (!force) {
    const remedy = 'Use "docker rm --force" to free its name and ports now, and remove it when the node is back.';
    throw new DockerError(503, `Cannot remove container ${record.name || record.containerId}: ${why}. ${remedy}`);
  }
  await call.cluster.api.Containers.abandonContainer({ id: record.id }, asManager(call));
  call.warn([`${why}; the container is removed when the node is back`]);
}

/** Removes stopped containers one by one, because no filter makes an engine's own prune spare those of tasks. */
export async function pruneContainers(call: OperationCall, filters: Filters): Promise<object> {
  const isSelected = containerPruneFilter(filters, call.process.clock.wallTimeMs());
  const removed: ContainerSummary[] = [];
  // Measuring containers can take minutes, so a quick request finds the nodes that answer.
  const { answers } = await askEngines(call, (engine, signal) => engine.json({ path: '/version', signal }));
  const { signal } = call;
  await Promise.all(
    answers.map(async ({ engine }) => {
      const query = { size: '1', filters: STOPPED };
      for (const container of await engine.json<ContainerSummary[]>({ path: '/containers/json', query, signal })) {
        if (isSelected(container) && (await removeIfUnused(engine, `/containers/${container.Id}`, signal)))
          removed.push(container);
      }
    }),
  );
  return {
    ContainersDeleted: removed.length === 0 ? null : removed.map(({ Id }) => Id),
    SpaceReclaimed: removed.reduce((sum, { SizeRw = 0 }) => sum + Math.max(SizeRw, 0), 0),
  };
}
