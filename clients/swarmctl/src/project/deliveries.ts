// Brings a project's files to the nodes, before any service is changed.
import { FileChannel, idOfSet, type Message, sendFiles } from '@skep/adapter-docker/transfer';
import { messageOf } from '@skep/base';
import type { LocalVolumeCopy, Mount, Node, SpreadFilesResponse } from '@skep/contracts';
import { describeUnapplied, folderOfVolume, hasWorker, hostnameOf, isDigest, type SentFile } from '@skep/objects';
import { CliError } from '../cli/cli-error.ts';
import type { Connection } from '../client/connection.ts';
import { dialNode } from '../client/node-engine.ts';
import type { Delivery, MountPlan } from './mount-plan.ts';
import type { ProjectDisk } from './project-disk.ts';
import { type Deployed, reviseSet } from './checkout-differences.ts';

const SPREAD = { deadlineMs: 30 * 60_000 };
const UPLOAD_ATTEMPTS_MAX = 3;

/** Compares each changed folder with what the cluster has. */
export async function reviseDeliveries(connection: Connection, plan: MountPlan, disk: ProjectDisk): Promise<void> {
  for (const delivery of [...plan.deliveries]) {
    const { source, project } = delivery.mount;
    const previousId = previousIdOf(plan, delivery);
    if (previousId === project.filesId || disk.kindOf(plan.resolve(project.path)) !== 'folder') continue;
    const deployed = await readDeployed(connection, plan, source, previousId);
    // After "stack rm", only the volume knows whether it was given files.
    const mayHaveFiles =
      isDigest(previousId) || (source !== '' && !plan.runningMounts().some((one) => one.source === source));
    const isUnknown = mayHaveFiles && !deployed.previous && (source === '' || deployed.hasSilentCopy);
    if (isUnknown && !delivery.forced.includes('')) {
      const remedy = source === '' ? `replace them with "--overwrite ${project.path}"` : `restore the volume ${source}`;
      const message =
        `cannot update ${project.path}: no node that answers has its last files, which may include some that Git ` +
        `ignores. Try again when the nodes are back, or ${remedy}.`;
      plan.problems.push({ kind: 'refused', message });
      continue;
    }
    try {
      const set = reviseSet(plan, disk, delivery, deployed);
      plan.revise(delivery, set, source !== '' && set.entries.length === 0 ? previousId : idOfSet(set));
    } catch (error) {
      plan.problems.push({ kind: 'invalid', message: `cannot send ${project.path}: ${messageOf(error)}.` });
    }
  }
}

async function readDeployed(
  connection: Connection,
  plan: MountPlan,
  volume: string,
  filesId: string,
): Promise<Deployed> {
  const ask = (nodeId: string, message: Message): Promise<Message | undefined> =>
    withChannel(connection, plan, nodeId, (channel) => channel.ask(message)).catch(() => undefined);
  let previous: Deployed['previous'];
  for (const holder of await holdersOf(connection, plan, filesId))
    previous ??= (await ask(holder, { listSet: filesId }))?.fileSet;
  const answers = await Promise.all(copiesOf(plan, volume).map(({ nodeId }) => ask(nodeId, { listVolume: volume })));
  const volumes = answers.flatMap((answer) => answer?.volumeFiles ?? []);
  return { previous, volumes, hasSilentCopy: answers.includes(undefined) || hasSilentCopy(plan, volume) };
}

/** The data of a removed node counts too, since a restore brings it back. */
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

/** The edits that the volumes' nodes will not apply. With `grants`, those nodes remember the forced ones. */
export async function compareVolumes(
  connection: Connection,
  plan: MountPlan,
  grants: boolean,
): Promise<readonly string[]> {
  const asked = plan.deliveries.flatMap(({ mount, set, forced }) => {
    const overwriteId = grants && forced.length > 0 ? mount.project.overwriteId : '';
    if (overwriteId !== '' && hasSilentCopy(plan, mount.source)) {
      throw new CliError(
        'failed',
        `Cannot overwrite files of ${mount.source}: its node does not answer. Try again later.`,
      );
    }
    const message = { fileSet: set, compare: { volume: mount.source, forced, overwriteId } };
    return copiesOf(plan, mount.source).map(({ nodeId, hostname }, _, copies) =>
      withChannel(connection, plan, nodeId, (channel) => channel.ask(message)).then(
        ({ unapplied }) =>
          (unapplied ? describeUnapplied(unapplied, folderOfVolume(mount)) : []).map((text) =>
            copies.length > 1 ? `On node ${hostname}: ${text}` : text,
          ),
        (cause: unknown) => {
          const problem = `Cannot compare ${mount.project.path} with its copy on node ${hostname}: ${messageOf(cause)}`;
          if (overwriteId !== '') throw new CliError('failed', problem, { cause });
          return [problem];
        },
      ),
    );
  });
  return [...new Set((await Promise.all(asked)).flat())];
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
