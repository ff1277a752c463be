// Staged data shares its disk with the volumes that are in service, so it must not fill that disk.
import { type HelperVolume, MEASURE_ROOM, READ_CAPABILITIES } from '@skep/helper-containers';
import { OperationFailure } from '../operation-errors.ts';
import type { OperationRun } from '../operations/operation-run.ts';
import { stagedNameOf } from '../operations/staging.ts';

const MIB = 1024 ** 2;
const REMEDY = 'Free some space there, or choose another node.';

const PRINT_ROOM = `${MEASURE_ROOM}\nmeasure /staging; echo $room`;
const AWAIT_FULL = `${MEASURE_ROOM}\nwhile measure /staging; [ $room -ge 0 ]; do sleep 0.1; done; echo full`;
/** Arguments: directories. Prints a line for each. */
const PRINT_USAGE = 'for path; do du -sk "$path" 2>/dev/null | cut -f 1; done';

/** The disk space that each of the operation's volumes takes on the source node. */
export async function measureVolumes(run: OperationRun): Promise<readonly number[]> {
  const { volumes, sourceNodeId } = run.operation;
  const mounts = volumes.map((name, index) => ({ name, target: `/volumes/${index}`, readOnly: true }));
  const { stdout } = await run.runHelper(sourceNodeId, {
    role: 'measure',
    command: ['sh', '-c', PRINT_USAGE, 'measure', ...mounts.map(({ target }) => target)],
    volumes: mounts,
    capabilities: READ_CAPABILITIES,
  });
  const lines = stdout.split('\n');
  return volumes.map((_, index) => 1024 * (Number(lines[index]) || 0));
}

/** Fails if the disk of the target node's volumes lacks that much room. */
export async function checkFreeSpace(run: OperationRun, neededBytes: number): Promise<void> {
  const { targetNodeId } = run.operation;
  const probe = { role: 'room', command: ['sh', '-c', PRINT_ROOM], volumes: stagedMountsOf(run) };
  const roomBytes = Number.parseInt((await run.runHelper(targetNodeId, probe)).stdout, 10);
  if (roomBytes < neededBytes) {
    const [needed, room] = [Math.ceil(neededBytes / MIB), Math.max(0, Math.floor(roomBytes / MIB))];
    const { name: node } = run.node(targetNodeId);
    throw new OperationFailure(`The data needs ${needed} MiB, and node ${node} has ${room} MiB to spare. ${REMEDY}`);
  }
}

function stagedMountsOf({ operation }: OperationRun): readonly HelperVolume[] {
  return [{ name: stagedNameOf(operation, operation.volumes[0] ?? ''), target: '/staging', readOnly: true }];
}

/**
 * Does work that fills the staging volumes. Fails at once if the target node lacks `neededBytes`, and ends the
 * operation if the disk runs full all the same.
 */
export async function withFreeSpace<T>(run: OperationRun, neededBytes: number, work: () => Promise<T>): Promise<T> {
  const { targetNodeId } = run.operation;
  const { name: node } = run.node(targetNodeId);
  await checkFreeSpace(run, neededBytes);
  const done = new AbortController();
  const guard = { role: 'room-guard', command: ['sh', '-c', AWAIT_FULL], volumes: stagedMountsOf(run), isUrgent: true };
  const guarding = run.runHelper(targetNodeId, guard, { signal: done.signal }).then(
    ({ stdout: said }) => {
      if (said.includes('full')) run.fail(new OperationFailure(`The disk of node ${node} was running full. ${REMEDY}`));
    },
    // The work notices the loss of its node itself.
    () => undefined,
  );
  try {
    return await work();
  } finally {
    done.abort();
    await guarding;
  }
}
