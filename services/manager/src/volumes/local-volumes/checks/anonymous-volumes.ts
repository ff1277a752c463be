// A stopped task is replaced by a new one, which may get new anonymous volumes.
import { isAnonymousName } from '@skep/objects';
import { READ_CAPABILITIES } from '@skep/helper-containers';
import type { OperationRun } from '../operations/operation-run.ts';

/**
 * Arguments: pairs of a directory and the time at which its container was created. Prints the directories that have a
 * later file. Earlier ones came from the image, and will again.
 */
const FIND_WRITTEN = `
while [ $# -gt 0 ]; do
  [ -z "$(find "$1" -type f -size +0 -newermt "@$2" -print -quit 2>/dev/null)" ] || echo "$1"
  shift 2
done`;

/** A sentence on the data that a stop of the volumes' tasks would lose. Undefined if it would lose none. */
export async function findAnonymousData(run: OperationRun): Promise<string | undefined> {
  const { volumes, sourceNodeId } = run.operation;
  if (!run.isReachable(sourceNodeId)) return undefined;
  const node = run.node(sourceNodeId);
  const candidates = (await node.usersOf(volumes))
    .filter(({ isTask }) => isTask)
    .flatMap((user) => user.mounts.filter(({ name }) => isAnonymousName(name)).map((mount) => ({ user, mount })))
    .filter(({ mount }) => run.view.get('pin', mount.name) === undefined)
    .map((candidate, index) => ({ ...candidate, path: `/volumes/${index}` }));
  if (candidates.length === 0) return undefined;
  const { stdout } = await run.runHelper(sourceNodeId, {
    role: 'find-anonymous',
    command: [
      'sh',
      '-c',
      FIND_WRITTEN,
      'find',
      ...candidates.flatMap(({ path, user, mount }) => [
        path,
        String(user.keptVolumes.includes(mount.name) ? 0 : user.createdAtS),
      ]),
    ],
    volumes: candidates.map(({ mount, path }) => ({ name: mount.name, target: path, readOnly: true })),
    capabilities: READ_CAPABILITIES,
  });
  const written = candidates.find(({ path }) => stdout.split('\n').includes(path));
  return (
    written &&
    `The task ${written.user.name} has written files to an anonymous volume at ${written.mount.target}, which a ` +
      'restart can lose. Copy them out and mount a named volume there, or mount a tmpfs if they are disposable.'
  );
}
