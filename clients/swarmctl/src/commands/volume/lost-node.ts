import type { LocalVolume, VolumeOperation } from '@skep/contracts';
import { hostnameOf } from '@skep/objects';
import { CliError, failedWith, isFailedCall } from '../../cli/cli-error.ts';
import { escapeLine } from '../../cli/escape.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import type { Connection } from '../../client/connection.ts';
import { listNodes, READ } from '../../client/listing.ts';
import { REPOSITORY_CALL } from '../../client/repository-call.ts';
import { describeSnapshot } from '../../output/volumes/volume-snapshots.ts';
import { followOperation } from '../../wait/volume-operation.ts';
import { mustListPinnedVolumes } from '../node/node-volumes.ts';
import { refillFolders } from './lost-folders.ts';

interface LostNodeFlags {
  readonly node?: string;
  readonly detach?: boolean;
  readonly quiet?: boolean;
}

/** Why each volume was not restored. */
type Failures = Map<string, string>;

/** `swarmctl volume restore --lost-node`. All restores start first, because services may need each other. */
export async function restoreLostNode(
  connection: Connection,
  reference: string,
  flags: LostNodeFlags,
  terminal: Terminal,
): Promise<void> {
  const lost = await lostVolumes(connection, reference);
  if (flags.node !== undefined) await connection.control.getNode({ reference: flags.node }, READ);
  if (lost.length === 0) return printLine(terminal.err, `No volume is pinned to node ${reference}.`);
  const volumes = await refillFolders(connection, lost, terminal);
  const failures: Failures = new Map();
  const unhealthy: string[] = [];
  for (const operation of await startRestores(connection, volumes, { node: flags.node ?? '', failures }, terminal)) {
    try {
      const latest = flags.detach === true ? operation : await followOperation(connection, operation, terminal, flags);
      for (const name of operation.volumes) printLine(terminal.out, name);
      if (latest.unhealthy !== undefined) unhealthy.push(latest.unhealthy);
    } catch (error) {
      if (!isAboutVolume(error)) {
        warn(terminal, ...unhealthy, ...describeFailures(failures), 'The restores that have started continue.');
        throw error;
      }
      for (const name of operation.volumes) failures.set(name, error.message);
    }
  }
  const lines = [...unhealthy, ...describeFailures(failures)];
  if (lines.length === 0) return;
  throw new CliError(failures.size > 0 ? 'failed' : 'not-converged', lines.map(escapeLine).join('\n'));
}

async function startRestores(
  { backups }: Connection,
  volumes: readonly LocalVolume[],
  { node, failures }: { readonly node: string; readonly failures: Failures },
  terminal: Terminal,
): Promise<readonly VolumeOperation[]> {
  const started: VolumeOperation[] = [];
  for (const { name, nodeId, copies } of volumes) {
    if (started.some((operation) => operation.volumes.includes(name))) continue;
    try {
      const request = { name, node, snapshot: '', source: '' };
      const { operation, snapshot, warnings } = await backups.restoreVolume(request, REPOSITORY_CALL);
      started.push(operation);
      for (const one of operation.volumes) failures.delete(one);
      printLine(
        terminal.err,
        `Restoring ${operation.volumes.join(', ')} from ${describeSnapshot(snapshot, terminal.now())}.`,
      );
      warn(terminal, ...warnings);
    } catch (error) {
      if (!isAboutVolume(error)) throw error;
      const copy = failedWith(error, 'not-found') && copies.find((one) => one.nodeId !== nodeId && one.name === name);
      const offer = copy ? ` For an older copy, run "swarmctl volume adopt ${name} ${copy.hostname}".` : '';
      failures.set(name, error.message + offer);
    }
  }
  return started;
}

/** Throws CliError unless the reference means a node that is down or has been removed. */
async function lostVolumes(connection: Connection, reference: string): Promise<readonly LocalVolume[]> {
  const { nodes } = await listNodes(connection.control);
  const volumes = await mustListPinnedVolumes(connection);
  // A removed node is known only from its pins.
  const places = [...nodes.map((node) => ({ nodeId: node.id, hostname: hostnameOf(node) })), ...volumes];
  const exact = places.filter(({ nodeId, hostname }) => nodeId === reference || hostname === reference);
  const matches = exact.length > 0 ? exact : places.filter(({ nodeId }) => nodeId.startsWith(reference));
  const ids = new Set(matches.map(({ nodeId }) => nodeId));
  if (ids.size === 0 || (exact.length === 0 && ids.size > 1)) {
    const problem =
      ids.size === 0
        ? `There is no node "${reference}", and no volume is pinned to a removed node of that name.`
        : `The IDs of several nodes start with "${reference}".`;
    throw new CliError('failed', `${problem} "swarmctl volume ls" shows each volume's node.`);
  }
  const lost = volumes.filter(({ nodeId }) => ids.has(nodeId));
  const up = nodes.find(({ id, status }) => ids.has(id) && status.state !== 'down');
  if (up === undefined) return lost;
  const name = hostnameOf(up);
  const formerId = lost.find(({ nodeId }) => nodeId !== up.id)?.nodeId;
  const remedy =
    formerId === undefined
      ? 'Wait until it is down, move its volumes with "swarmctl volume move", or restore them one by one.'
      : `If it still has the data of the earlier node of that name, run "swarmctl volume adopt --all ${name}". ` +
        `Otherwise, run "swarmctl volume restore --lost-node ${formerId}".`;
  throw new CliError('failed', `Node ${name} is not lost: its state is ${up.status.state}. ${remedy}`);
}

/** False for what would also end the other restores' calls: Ctrl-C, or a manager that does not answer. */
function isAboutVolume(error: unknown): error is Error {
  return error instanceof CliError ? error.code === 'failed' : isFailedCall(error) && !error.isUnanswered;
}

function describeFailures(failures: Failures): readonly string[] {
  if (failures.size === 0) return [];
  const reasons = [...Map.groupBy(failures, ([, reason]) => reason)].map(
    ([reason, group]) => `${group.map(([name]) => name).join(', ')}: ${reason}`,
  );
  return [...reasons, `These volumes were not restored: ${[...failures.keys()].join(', ')}.`];
}
