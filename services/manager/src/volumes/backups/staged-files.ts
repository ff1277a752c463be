// What the files in the staging volumes show about a load.
import { READ_CAPABILITIES } from '@skep/helper-containers';
import type { OperationRun } from '../local-volumes/operations/operation-run.ts';
import { stagingNameOf } from '../local-volumes/operations/staging.ts';
import type { Inventory } from './inventory/inventory.ts';

/** A health check may have written a key. */
const EMPTY_REDIS_LOG_BYTES_MAX = 4_096;
/** Two snapshots of the same keys differ by their headers. */
const REDIS_HEADER_BYTES_MAX = 128;

export async function hasStagedData(run: OperationRun): Promise<boolean> {
  return (await findFiles(run, ['-size', '+0c', '-print', '-quit'])) !== '';
}

/** A dump command that only prints the restored file gives it back unchanged, whether or not Redis has read it. */
export async function isIgnoredByRedis(run: OperationRun, dump: Inventory): Promise<boolean> {
  if (!dump.isRedisSnapshot) return false;
  const names = ['(', '-name', '*.aof', '-o', '-name', '*.base.rdb', ')'];
  const sizes = (await findFiles(run, [...names, '-exec', 'stat', '-c', '%s', '{}', '+'])).match(/\d+/g);
  if (sizes === null) return false;
  const logBytes = sizes.reduce((sum, size) => sum + Number(size), 0);
  return logBytes < Math.min(EMPTY_REDIS_LOG_BYTES_MAX, dump.sizeBytes - REDIS_HEADER_BYTES_MAX);
}

async function findFiles(run: OperationRun, expression: readonly string[]): Promise<string> {
  const { operation } = run;
  const { stdout } = await run.runHelper(operation.targetNodeId, {
    role: 'measure',
    command: ['find', '/volumes', '-type', 'f', ...expression],
    volumes: operation.volumes.map((name, index) => ({
      name: stagingNameOf(operation, name),
      target: `/volumes/${index}`,
      readOnly: true,
    })),
    capabilities: READ_CAPABILITIES,
  });
  return stdout;
}
