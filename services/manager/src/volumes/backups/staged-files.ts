// What the files in the staging volumes show about a load.
import { READ_CAPABILITIES } from '@skep/helper-containers';
import type { OperationRun } from '../local-volumes/operations/operation-run.ts';
import { stagingNameOf } from '../local-volumes/operations/staging.ts';

const REDIS_LOG = /\.(aof|base\.rdb)$/;
/** A health check may have written a key. */
const EMPTY_REDIS_LOG_BYTES_MAX = 4_096;
/** Two snapshots of the same keys differ by their headers. */
const REDIS_HEADER_BYTES_MAX = 128;

export async function hasStagedData(run: OperationRun): Promise<boolean> {
  return (await findFiles(run, ['-size', '+0c', '-print', '-quit'])) !== '';
}

/** A dump command that only packs the restored snapshot gives it back unchanged, whether or not Redis has read it. */
export async function isIgnoredByRedis(run: OperationRun): Promise<boolean> {
  const names = ['(', '-name', '*.aof', '-o', '-name', '*.rdb', ')'];
  const files = (await findFiles(run, [...names, '-exec', 'stat', '-c', '%s %n', '{}', '+'])).trim().split('\n');
  const { log, snapshot = [] } = Object.groupBy(files, (line) => (REDIS_LOG.test(line) ? 'log' : 'snapshot'));
  const logBytes = log?.reduce((sum, line) => sum + Number.parseInt(line, 10), 0) ?? Number.POSITIVE_INFINITY;
  const isLarger = (line: string): boolean => Number.parseInt(line, 10) > logBytes + REDIS_HEADER_BYTES_MAX;
  return logBytes < EMPTY_REDIS_LOG_BYTES_MAX && snapshot.some(isLarger);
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
