// Brings a project's files to the nodes, before any service is changed.
import { posix } from 'node:path';
import { FileChannel, idOfSet, type Message, sendFiles } from '@skep/adapter-docker/transfer';
import { messageOf } from '@skep/base';
import type { LocalVolumeCopy, Mount, Node, SpreadFilesResponse } from '@skep/contracts';
import type { Problem } from '@skep/deploy';
import {
  describeConflicts,
  describeDatabases,
  filePathsIn,
  type FileSet,
  folderOfVolume,
  hasWorker,
  hostnameOf,
  isDigest,
  NOTHING_UNAPPLIED,
  pathWithin,
  type SentFile,
} from '@skep/objects';
import { CliError, isFailedCall } from '../cli/cli-error.ts';
import type { Connection } from '../client/connection.ts';
import { dialNode } from '../client/node-engine.ts';
import type { Delivery, MountPlan } from './mount-plan.ts';
import type { ProjectDisk } from './project-disk.ts';
import { reviseReadOnly, reviseWritable } from './checkout-differences.ts';
import { withMarks } from './folder-edits.ts';

const SPREAD = { deadlineMs: 30 * 60_000 };
const UPLOAD_ATTEMPTS_MAX = 3;

/** Compares each changed folder with what the cluster has. */
export async function reviseDeliveries(connection: Connection, plan: MountPlan, disk: ProjectDisk): Promise<void> {
  for (const delivery of [...plan.deliveries]) {
    const { source, project } = delivery.mount;
    const previousId = previousIdOf(plan, delivery);
    if (previousId === project.filesId || disk.kindOf(plan.resolve(project.path)) !== 'folder') continue;
    try {
      const set = await revise(connection, plan, disk, delivery);
      if (set) plan.revise(delivery, set, source !== '' && set.entries.length === 0 ? previousId : idOfSet(set));
    } catch (error) {
      if (isFailedCall(error)) throw error;
      plan.problems.push({ kind: 'invalid', message: `cannot send ${project.path}: ${messageOf(error)}.` });
    }
  }
}

/** The file set to deploy for a delivery. Undefined after adding a problem to the plan. */
async function revise(
  connection: Connection,
  plan: MountPlan,
  disk: ProjectDisk,
  delivery: Delivery,
): Promise<FileSet | undefined> {
  const { source, project } = delivery.mount;
  const previousId = previousIdOf(plan, delivery);
  const tracked =
    source === '' ? undefined : await disk.trackedIn(plan.resolve(project.path), filePathsIn(delivery.set));
  const marked = withMarks(delivery.set, (name) => tracked?.has(name) === true);
  if (idOfSet(marked) === previousId) return marked;
  const ask = (nodeId: string, message: Message): Promise<Message | undefined> =>
    withChannel(connection, plan, nodeId, (channel) => channel.ask(message)).catch(() => undefined);
  let previous: FileSet | undefined;
  for (const holder of await holdersOf(connection, plan, previousId))
    previous ??= (await ask(holder, { listSet: previousId }))?.fileSet;
  // After "stack rm", only the volume knows whether it was given files.
  const copies = previous ? [] : copiesOf(plan, source);
  const answers = await Promise.all(copies.map(({ nodeId }) => ask(nodeId, { listVolume: source })));
  const mayHaveFiles =
    isDigest(previousId) || (source !== '' && !plan.runningMounts().some((one) => one.source === source));
  const isSilent = source === '' || answers.includes(undefined) || hasSilentCopy(plan, source);
  if (mayHaveFiles && !previous && isSilent && !delivery.forced.includes('')) {
    const remedy = source === '' ? `replace them with "--overwrite ${project.path}"` : `restore the volume ${source}`;
    const message =
      `cannot update ${project.path}: no node that answers has its last files, which may include some that this ` +
      `checkout lacks. Try again when the nodes are back, or ${remedy}.`;
    plan.problems.push({ kind: 'refused', message });
    return undefined;
  }
  if (source === '') return reviseReadOnly(plan, disk, delivery, previous);
  const given = answers.flatMap((answer) => answer?.volumeFiles?.given ?? []);
  const hasCopy = plan.facts.volumes.some((one) => one.name === source && one.copies.length > 0);
  return reviseWritable(plan, disk, delivery, { previous, given, isFirstFill: !hasCopy && !isSilent });
}

/** Whether a current copy is on a node that does not answer. A removed node counts, since a restore brings it back. */
function hasSilentCopy({ facts }: MountPlan, volume: string): boolean {
  const found = facts.volumes.find(({ name }) => name === volume);
  return found?.state === 'node-removed' || found?.copies.some(({ stale, confirmed }) => !stale && !confirmed) === true;
}

function previousIdOf(plan: MountPlan, { mount, services }: Delivery): string {
  const own = plan.facts.running.get(services[0] ?? '')?.task.container.mounts ?? [];
  const isSame = ({ source, project }: Mount): boolean =>
    source === mount.source && project?.path === mount.project.path;
  return [...own, ...plan.runningMounts()].find(isSame)?.project?.filesId ?? '';
}

async function holdersOf({ stacks }: Connection, { facts }: MountPlan, filesId: string): Promise<readonly string[]> {
  return isDigest(filesId)
    ? (await stacks.spreadFiles({ stack: facts.stack, filesId, nodeIds: [] }, SPREAD)).nodeIds
    : [];
}

function copiesOf({ facts }: MountPlan, volume: string): readonly LocalVolumeCopy[] {
  return (
    facts.volumes.find(({ name }) => name === volume)?.copies.filter(({ stale, confirmed }) => !stale && confirmed) ??
    []
  );
}

/**
 * Asks the volumes' nodes which edits they would not apply, and returns the conflicts among them. With `grants`, those
 * nodes remember the forced ones.
 */
export async function findConflicts(
  connection: Connection,
  plan: MountPlan,
  { grants, warn }: { readonly grants: boolean; readonly warn: (text: string) => void },
): Promise<readonly Problem[]> {
  const asked = plan.deliveries.flatMap((delivery) => {
    const { mount, set } = delivery;
    const folder = folderOfVolume(mount);
    const overwriteId = grants && delivery.forced.length > 0 ? mount.project.overwriteId : '';
    if (overwriteId !== '' && hasSilentCopy(plan, mount.source)) {
      throw new CliError(
        'failed',
        `Cannot overwrite files of ${mount.source}: its node does not answer. Try again later.`,
      );
    }
    const message = { fileSet: set, compare: { volume: mount.source, forced: delivery.forced, overwriteId } };
    return copiesOf(plan, mount.source).map(async ({ nodeId, hostname }, _, copies) => {
      const answer = await withChannel(connection, plan, nodeId, (channel) => channel.ask(message)).catch(
        (cause: unknown) => {
          const problem = `Cannot compare ${mount.project.path} with its copy on node ${hostname}: ${messageOf(cause)}`;
          if (overwriteId !== '') throw new CliError('failed', problem, { cause });
          warn(problem);
        },
      );
      const { conflicts, databases } = answer?.unapplied ?? NOTHING_UNAPPLIED;
      const place = copies.length > 1 ? `On node ${hostname}: ` : '';
      if (databases.length > 0) warn(place + describeDatabases(databases, folder));
      const [first] = conflicts;
      return first === undefined ? [] : `${place}${describeConflicts(conflicts, folder)} ${wayToKeep(delivery, first)}`;
    });
  });
  return (await Promise.all(asked)).flat().map((message) => ({ kind: 'refused', message }));
}

function wayToKeep({ mount, services }: Delivery, name: string): string {
  const inner = pathWithin(`/${mount.volume?.subpath ?? ''}`, `/${name}`);
  const place = inner === undefined ? 'SERVICE:PATH' : `${services[0]}:${posix.join(mount.target, inner)}`;
  return (
    `To keep it, undo your change. To have both, fetch it with "swarmctl cp ${place} DESTINATION", merge it into ` +
    'your file, and deploy with that flag.'
  );
}

/** Returns the files that this machine had to send. Throws CliError if a node that runs the services lacks any. */
export async function deliver(
  connection: Connection,
  plan: MountPlan,
  disk: ProjectDisk,
  warn: (text: string) => void,
): Promise<readonly SentFile[]> {
  const { stack, tasks } = plan.facts;
  const nodes = plan.facts.nodes.filter((node) => node.status.state !== 'down' && hasWorker(node));
  const sent: SentFile[] = [];
  for (const delivery of plan.deliveries) {
    const { project } = delivery.mount;
    const live = tasks.filter(
      ({ serviceName, desiredState }) => delivery.services.includes(serviceName) && desiredState === 'running',
    );
    const nodeIds = [...new Set(live.map(({ nodeId }) => nodeId))];
    const spread = (): Promise<SpreadFilesResponse> =>
      connection.stacks.spreadFiles({ stack, filesId: project.filesId, nodeIds }, SPREAD);
    let result = await spread();
    if (result.nodeIds.length === 0) {
      // A node with the previous version lacks only what has changed.
      const holders = await holdersOf(connection, plan, previousIdOf(plan, delivery));
      const targets = nodes.toSorted((a, b) => Number(holders.includes(b.id)) - Number(holders.includes(a.id)));
      sent.push(...(await upload(connection, plan, { ...delivery, disk }, targets)));
      result = await spread();
    }
    for (const node of nodes.filter(({ id }) => result.failures[id] !== undefined)) {
      const problem = `Cannot copy ${project.path} to node ${hostnameOf(node)}: ${result.failures[node.id]}.`;
      if (nodeIds.includes(node.id)) throw new CliError('failed', `${problem} No service was changed.`);
      warn(problem);
    }
  }
  return sent;
}

async function upload(
  connection: Connection,
  plan: MountPlan,
  { mount, set, disk }: Delivery & { readonly disk: ProjectDisk },
  targets: readonly Node[],
): Promise<readonly SentFile[]> {
  let reason = 'no node is ready';
  for (const node of targets.slice(0, UPLOAD_ATTEMPTS_MAX)) {
    try {
      return await withChannel(connection, plan, node.id, (channel) =>
        sendFiles(channel, set, ({ digest }) => disk.locations.get(digest) ?? ''),
      );
    } catch (error) {
      reason = `${messageOf(error).replace(/\.$/, '')} (node ${hostnameOf(node)})`;
    }
  }
  throw new CliError('failed', `Cannot send ${mount.project.path}: ${reason}. No service was changed.`);
}

async function withChannel<T>(
  connection: Connection,
  { facts }: MountPlan,
  nodeId: string,
  use: (channel: FileChannel) => Promise<T>,
): Promise<T> {
  const stream = await dialNode(connection, { nodeId, transfer: { files: { stack: facts.stack } } });
  return use(new FileChannel(stream)).finally(() => stream.destroy());
}
