// What the files in the staging volumes show.
import { READ_CAPABILITIES } from '@skep/helper-containers';
import type { OperationRun } from '../../local-volumes/operations/operation-run.ts';
import { stagingNameOf } from '../../local-volumes/operations/staging.ts';

/** `name` is a pattern, as in a shell. */
export function hasStagedFile(run: OperationRun, name: string): Promise<boolean> {
  return mayFind(run, ['-type', 'f', '-name', name]);
}

/** `sinceMs` is a time on the node's clock. */
export function hasStagingChanged(run: OperationRun, sinceMs: number): Promise<boolean> {
  return mayFind(run, ['-newerct', `@${sinceMs / 1_000}`]);
}

async function mayFind(run: OperationRun, expression: readonly string[]): Promise<boolean> {
  const { operation } = run;
  const volumes = operation.volumes.map((name, index) => ({
    name: stagingNameOf(operation, name),
    target: `/volumes/${index}`,
    readOnly: true,
  }));
  const { exitCode, stdout } = await run.runHelper(operation.targetNodeId, {
    role: 'measure',
    command: ['find', ...volumes.map(({ target }) => target), ...expression, '-print', '-quit'],
    volumes,
    capabilities: READ_CAPABILITIES,
  });
  return stdout !== '' || exitCode !== 0;
}
