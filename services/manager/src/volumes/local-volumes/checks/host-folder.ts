import { READ_CAPABILITIES } from '@skep/helper-containers';
import { pathWithin } from '@skep/objects';
import { OperationFailure } from '../operation-errors.ts';
import type { OperationRun } from '../operations/operation-run.ts';
import { RESTORE_STATE } from '../operations/operation-state.ts';
import { folderBindOf, stagedNameOf } from '../operations/staging.ts';
import { checkFreeSpace } from './free-space.ts';

/** Fails if a restore would replace the files of a host folder under a server, or could not keep the present ones. */
export async function checkHostFolder(run: OperationRun): Promise<void> {
  const { operation } = run;
  const { folder, volume } = RESTORE_STATE.read(operation);
  if (folder === undefined) return;
  const node = run.node(operation.targetNodeId);
  const subject = `The folder ${folder.path} on node ${node.name}`;
  const isReplaced = (path: string): boolean => {
    const inside = pathWithin(folder.path, path);
    return inside !== undefined && folder.spared.every((one) => pathWithin(one, inside) === undefined);
  };
  const staged = await node.inspect(stagedNameOf(operation, volume));
  if (staged !== undefined && isReplaced(staged.mountpoint)) {
    throw new OperationFailure(
      `${subject} contains the engine's own data. Restore into a new volume with ` +
        `"swarmctl volume restore --from ${volume} NEW_VOLUME", and copy the files that you need.`,
    );
  }
  const users = await node.usersOf([volume]);
  const writer = (await node.writersOf(isReplaced)).find(({ id }) => !users.some((user) => user.id === id));
  if (writer !== undefined) {
    throw new OperationFailure(`${subject} is also written by the container ${writer.name}. Stop it, and try again.`);
  }
  const bind = folderBindOf(folder);
  const { stdout } = await run.runHelper(operation.targetNodeId, {
    role: 'measure',
    command: ['du', '-sk', bind.target],
    programs: ['rsync'],
    binds: [bind],
    capabilities: READ_CAPABILITIES,
    hostUsers: true,
  });
  await checkFreeSpace(run, 1024 * Number.parseInt(stdout, 10));
}
