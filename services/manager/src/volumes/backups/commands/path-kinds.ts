import { Interruption } from '../../local-volumes/operation-errors.ts';
import type { OperationRun } from '../../local-volumes/operations/operation-run.ts';

/** Prints a line for each path. A socket, a FIFO and a device are "special". */
const KINDS_SCRIPT = `
for path; do
  if [ -d "$path" ]; then echo directory; elif [ -f "$path" ]; then echo file
  elif [ -e "$path" ]; then echo special; else echo missing; fi
done`;

/** What the node has at each path: "directory", "file", "special" or "missing". */
export async function kindsOf(run: OperationRun, nodeId: string, paths: readonly string[]): Promise<readonly string[]> {
  if (paths.length === 0) return [];
  const binds = paths.map((source, index) => ({ source, target: `/mounts/${index}`, optional: true }));
  const command = ['sh', '-c', KINDS_SCRIPT, 'kinds', ...binds.map(({ target }) => target)];
  const { exitCode, stdout, stderr } = await run.runHelper(nodeId, { role: 'kinds', command, binds });
  if (exitCode === 0) return stdout.split('\n');
  throw new Interruption(`the service's mounts could not be examined (${stderr})`);
}
