import { randomUUID } from 'node:crypto';
import {
  type HelperEngine,
  type HelperSpec,
  OperationFailure,
  startHelper,
  WRITE_CAPABILITIES,
} from '@skep/helper-containers';
import type { Shell } from './volume-fill.ts';

export const SHELL_DIRECTORY = '/volume';

/**
 * Runs any number of scripts in one helper, in SHELL_DIRECTORY. The first that fails ends it. It kills an earlier
 * helper with the same `operationId`.
 */
export async function withShell<T>(
  engine: HelperEngine,
  given: Pick<Partial<HelperSpec>, 'volumes' | 'binds' | 'operationId'>,
  signal: AbortSignal,
  use: (shell: Shell) => Promise<T>,
): Promise<T> {
  const end = randomUUID();
  const rights = { capabilities: WRITE_CAPABILITIES, hostUsers: true, isUrgent: true };
  const spec = { operationId: end, ...given, ...rights, role: 'files', command: ['sh', '-e'] };
  const { stdin, stdout, exited } = await startHelper(engine, spec, { signal });
  const chunks = stdout.setEncoding('utf8')[Symbol.asyncIterator]() as AsyncIterator<string>;
  const shell: Shell = async (script) => {
    stdin.write(`{ cd ${SHELL_DIRECTORY}\n${script}\n} </dev/null; printf ${end}\n`);
    let text = '';
    while (!text.endsWith(end)) {
      const next = await chunks.next();
      if (next.done === true) throw new OperationFailure((await exited).stderr.replaceAll('\n', '; '));
      text += next.value;
    }
    return text.slice(0, -end.length);
  };
  // The container removes itself, and a task need not wait for that.
  return use(shell).finally(() => stdin.write('exit\n'));
}
