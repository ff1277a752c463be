// Brings a project's files to the nodes, before any service is changed.
import { FileChannel, sendFiles } from '@skep/adapter-docker/transfer';
import { messageOf } from '@skep/base';
import type { Node, SpreadFilesResponse } from '@skep/contracts';
import { describeUnapplied, folderOfVolume, hostnameOf, type SentFile } from '@skep/objects';
import { CliError } from '../cli/cli-error.ts';
import type { Connection } from '../client/connection.ts';
import { dialNode } from '../client/node-engine.ts';
import type { Delivery, MountPlan } from './mount-plan.ts';
import type { ProjectDisk } from './project-disk.ts';

const SPREAD = { deadlineMs: 30 * 60_000 };
const UPLOAD_ATTEMPTS_MAX = 3;

/** The edits that the volumes' nodes will not apply. With `grants`, those nodes remember the forced ones. */
export async function compareVolumes(
  connection: Connection,
  plan: MountPlan,
  grants: boolean,
): Promise<readonly string[]> {
  const asked = plan.deliveries.flatMap(({ mount, set, forced }) => {
    const copies = plan.facts.volumes.find(({ name }) => name === mount.source)?.copies.filter(({ stale }) => !stale);
    const overwriteId = grants && forced.length > 0 ? mount.project.overwriteId : '';
    const message = { fileSet: set, compare: { volume: mount.source, forced, overwriteId } };
    return (copies ?? []).map(({ nodeId, hostname }) =>
      withChannel(connection, plan, nodeId, (channel) => channel.ask(message)).then(
        ({ unapplied }) => (unapplied ? describeUnapplied(unapplied, folderOfVolume(mount)) : []),
        (cause: unknown) => {
          const problem =
            `Cannot compare ${mount.project.path} with its volume on node ${hostname}: ` + `${messageOf(cause)}`;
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
  const nodes = plan.facts.nodes.filter(
    ({ status, description }) => status.state !== 'down' && description?.mountsProjects,
  );
  const sent: SentFile[] = [];
  for (const delivery of plan.deliveries) {
    const { project } = delivery.mount;
    const live = tasks.filter(
      ({ serviceName, desiredState }) => delivery.services.includes(serviceName) && desiredState === 'running',
    );
    const nodeIds = [...new Set(live.map(({ nodeId }) => nodeId))];
    const spread = (filesId: string, to: readonly string[]): Promise<SpreadFilesResponse> =>
      connection.stacks.spreadFiles({ stack, filesId, nodeIds: to }, SPREAD);
    let result = await spread(project.filesId, nodeIds);
    if (result.nodeIds.length === 0) {
      // A node with the previous version lacks only what has changed.
      const previousId = plan.runningMounts().find((one) => one.project?.path === project.path)?.project?.filesId;
      const holders = previousId ? (await spread(previousId, [])).nodeIds : [];
      const targets = nodes.toSorted((a, b) => Number(holders.includes(b.id)) - Number(holders.includes(a.id)));
      sent.push(...(await upload(connection, plan, { ...delivery, disk }, targets)));
      result = await spread(project.filesId, nodeIds);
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
