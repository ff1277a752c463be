import { mustRunCommand } from '@skep/testing';

/**
 * Everything that a built checkout offers to users and to other nodes, one sorted line per item: RPCs, message fields,
 * enum values, commands, flags, settings, YAML keys and metrics. No line contains help or error text.
 */
export async function readSurface(checkout: string): Promise<string[]> {
  const argv = [process.execPath, `${import.meta.dirname}/surface-process.ts`, checkout];
  return (await mustRunCommand(argv, { timeoutMs: 120_000 })).trimEnd().split('\n');
}
