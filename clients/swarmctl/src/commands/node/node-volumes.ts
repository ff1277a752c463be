import type { LocalVolume, MoveVolumeResponse, Node } from '@skep/contracts';
import {
  describeHostPaths,
  guardedPathsOf,
  HOST_DATA_REMEDY,
  hostDataOn,
  hostnameOf,
  hostPathOf,
  isOnNodeDisk,
  volumeRemedy,
} from '@skep/objects';
import { CliError, failedWith, isFailedCall } from '../../cli/cli-error.ts';
import { escapeLine } from '../../cli/escape.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import type { Connection } from '../../client/connection.ts';
import { listServices, listTasks, READ } from '../../client/listing.ts';
import { followOperation, latestOperation } from '../../wait/volume-operation.ts';
import { poll } from '../../wait/poll.ts';

/** Long enough for a worker to report a write. It checks its files every second. */
const WRITE_REPORT_MS = 3_000;
const STOP_WAIT_MS = 120_000;

export function listPinnedVolumes(connection: Connection): Promise<readonly LocalVolume[]> {
  return forWarning(mustListPinnedVolumes(connection));
}

/** The items of a listing that only serves a warning. Empty if the call fails. */
export async function forWarning<T>(listing: Promise<readonly T[]>): Promise<readonly T[]> {
  try {
    return await listing;
  } catch (error) {
    if (isFailedCall(error)) return [];
    throw error;
  }
}

/** Names the volumes that stay on a drained node. */
export function warnOfWaitingVolumes(terminal: Terminal, volumes: readonly LocalVolume[], node: Node): void {
  const inactive = { inactive: hostnameOf(node) };
  for (const volume of volumes.filter(({ nodeId }) => nodeId === node.id)) {
    const remedy = volumeRemedy(volume.name, volume.state === 'node-down' ? 'unreachable' : inactive, volume);
    warn(terminal, `The volume "${volume.name}" stays on node ${hostnameOf(node)}${consequenceOf(volume)}. ${remedy}`);
  }
}

/** Names the volumes of a lost node that no service mounts. A plan shows the others with their waiting tasks. */
export async function warnOfUnusedVolumes(
  connection: Connection,
  references: readonly string[],
  terminal: Terminal,
): Promise<void> {
  const unused = (await listPinnedVolumes(connection)).filter(({ services }) => services.length === 0);
  if (unused.length === 0) return;
  const lost = await Promise.all(references.map((reference) => connection.control.getNode({ reference }, READ)));
  for (const { name, nodeId, backedUpAtMs } of unused) {
    const node = lost.find((one) => one.node.id === nodeId)?.node;
    if (node === undefined) continue;
    const backup =
      backedUpAtMs === undefined ? `It has no backup. Run "swarmctl volume backup ${name}".` : 'It has a backup.';
    warn(terminal, `The volume "${name}", which no service mounts, would be lost with ${hostnameOf(node)}. ${backup}`);
  }
}

/** A sentence for each service that has data on the node in a bind mount without a pin. */
export async function describeHostData({ control }: Connection, node: Node): Promise<readonly string[]> {
  const records = node.hostData?.items ?? [];
  const services = records.length === 0 ? [] : await listServices(control);
  return services.flatMap(({ service: { spec } }) => {
    const { name } = spec.annotations;
    const record = hostDataOn(node, name);
    const paths = guardedPathsOf(spec).filter((path) => record?.paths.includes(path));
    if (record === undefined || paths.length === 0) return [];
    const wait = `so the service waits${record.isLocal ? '' : ', unless it is on a shared file system'}`;
    return `${name}: ${describeHostPaths({ hostname: hostnameOf(node), paths })}, ${wait}. ${HOST_DATA_REMEDY}.`;
  });
}

/** A program may write its file as it stops, which pins the file. Waits until the drained node has reported that. */
export async function awaitLastWrites({ control }: Connection, node: Node, terminal: Terminal): Promise<void> {
  const startedAtMs = performance.now();
  let reportedAtMs = startedAtMs + WRITE_REPORT_MS;
  await poll(terminal, STOP_WAIT_MS, async () => {
    const tasks = await listTasks(control, { nodes: [node.id] });
    const writers = tasks.filter(({ spec }) => spec.container.mounts.some(({ project }) => project?.pinsOnWrite));
    const nowMs = performance.now();
    if (writers.some(({ status }) => status.state === 'running')) reportedAtMs = nowMs + WRITE_REPORT_MS;
    return writers.length === 0 || nowMs >= Math.min(reportedAtMs, startedAtMs + STOP_WAIT_MS) || undefined;
  });
}

/** Names the volumes whose node was removed between two listings. */
export function warnOfStrandedVolumes(
  terminal: Terminal,
  before: readonly LocalVolume[],
  after: readonly LocalVolume[],
): void {
  const isStranded = ({ state }: LocalVolume): boolean => state === 'node-removed';
  const known = new Set(before.filter(isStranded).map(({ name }) => name));
  for (const volume of after.filter((one) => isStranded(one) && !known.has(one.name))) {
    const place = `The volume "${volume.name}" is on the removed node ${volume.hostname}`;
    warn(terminal, `${place}${consequenceOf(volume)}. ${volume.remedy || volumeRemedy(volume.name, 'removed')}`);
  }
}

/**
 * Moves the node's volumes one after the other. Throws CliError, after trying all, if any is left. It stops at once if
 * a move leaves a service unhealthy, because the next move could stop another member of the same application.
 */
export async function moveVolumesAway(connection: Connection, node: Node, terminal: Terminal): Promise<void> {
  const handled = new Set<string>();
  const problems = (await describeHostData(connection, node)).map(escapeLine);
  // No service is stopped for a drain that will not happen.
  const isRefused = problems.length > 0 && node.spec.availability !== 'drain';
  let isUnhealthy = false;
  const state = `Node ${hostnameOf(node)} ${node.spec.availability === 'drain' ? 'is' : 'was not'} drained.`;
  const volumes = isRefused ? [] : await mustListPinnedVolumes(connection);
  const begun = await listMovesFrom(connection, node, volumes);
  const remaining = volumes.filter(({ nodeId }) => nodeId === node.id).map(({ name }) => name);
  for (const name of [...begun.keys(), ...remaining]) {
    if (handled.has(name)) continue;
    try {
      const { operation, warnings } =
        begun.get(name) ?? (await connection.volumeOperations.moveVolume({ name, node: '' }, READ));
      for (const volume of operation.volumes) handled.add(volume);
      const { node: target } = await connection.control.getNode({ reference: operation.targetNodeId }, READ);
      printLine(terminal.err, `Moving ${operation.volumes.join(', ')} to node ${hostnameOf(target)}`);
      warn(terminal, ...(warnings?.items ?? []));
      const { unhealthy } = await followOperation(connection, operation, terminal);
      if (unhealthy === undefined) continue;
      problems.push(unhealthy, 'No further volume was moved. Run the command again when the service is healthy.');
      isUnhealthy = true;
      break;
    } catch (error) {
      const isAboutVolume =
        error instanceof CliError ? error.code === 'failed' : failedWith(error, 'failed-precondition');
      if (!isAboutVolume) {
        warn(terminal, ...problems, `${state} Volumes may still be on it. Run the command again to finish.`);
        throw error;
      }
      problems.push((error as Error).message);
    }
  }
  if (problems.length === 0) return;
  if (isUnhealthy) throw new CliError('not-converged', [...new Set(problems), state].map(escapeLine).join('\n'));
  const result =
    node.spec.availability === 'drain'
      ? `Node ${hostnameOf(node)} is drained, but these volumes are still there, and their tasks wait.`
      : `Node ${hostnameOf(node)} was not drained, so that these volumes' tasks keep running. ` +
        'To drain it anyway, leave out --move-volumes.';
  throw new CliError('failed', [...new Set(problems), result].join('\n'));
}

/** By volume: the moves in progress, as after an interrupted drain. A volume may already be pinned to its target. */
async function listMovesFrom(
  connection: Connection,
  node: Node,
  volumes: readonly LocalVolume[],
): Promise<ReadonlyMap<string, MoveVolumeResponse>> {
  const moves = new Map<string, MoveVolumeResponse>();
  for (const { name } of volumes.filter(({ state }) => state === 'moving')) {
    const operation = await latestOperation(connection, name);
    if (operation.kind === 'move' && operation.sourceNodeId === node.id) moves.set(name, { operation });
  }
  return moves;
}

/** The volumes whose data is on one node. */
export async function mustListPinnedVolumes({ volumePins }: Connection): Promise<readonly LocalVolume[]> {
  const { volumes } = await volumePins.listLocalVolumes({ names: [], withSizes: false }, READ);
  // A pinned host path that no service mounts any more is just a path of its node, and is left out.
  return volumes
    .filter((one) => one.nodeId !== '' && isOnNodeDisk({ ...one, noCopy: false, subpath: '' }))
    .filter((one) => hostPathOf(one) === undefined || one.services.length > 0);
}

function consequenceOf({ services }: LocalVolume): string {
  return services.length === 0 ? '' : `, so the tasks of ${services.join(', ')} that mount it wait`;
}
