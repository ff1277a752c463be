import { CliError, isFailedCall } from './cli-error.ts';
import { escapeLine } from './escape.ts';

/** Acts on each object in turn. One that is refused or not found does not stop the others, but fails the command. */
export async function forEachObject(names: readonly string[], act: (name: string) => Promise<void>): Promise<void> {
  const refusals: string[] = [];
  for (const name of names) {
    try {
      await act(name);
    } catch (error) {
      const isRefusal = isFailedCall(error) && ['not-found', 'failed-precondition'].includes(error.code);
      if (!isRefusal && !(error instanceof CliError)) throw error;
      refusals.push(escapeLine((error as Error).message));
    }
  }
  if (refusals.length > 0) throw new CliError('failed', refusals.join('\n'));
}
