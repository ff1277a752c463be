import { readFile } from 'node:fs/promises';
import { problemFileBeside } from '@skep/base';
import type { GetLocalStatusResponse } from '@skep/contracts';
import { escapeLine } from '../cli/escape.ts';

const SELECT = 'or select a manager with --host or SKEP_HOST.';

/**
 * What to do about a local socket on which no manager listens. `worker` is the answer of the worker beside it. Only
 * that can show that the machine has no state, so a new cluster is not suggested without it.
 */
export async function adviceWithoutManager(socketPath: string, worker?: GetLocalStatusResponse): Promise<string> {
  const problem = await readFile(problemFileBeside(socketPath), 'utf8').catch(() => '');
  if (problem !== '') return describeLastProblem(problem);
  if (worker === undefined) return `Check "systemctl status skep-worker skep-manager", ${SELECT}`;
  if (worker.nodeId === '') return worker.unusedState ?? `Create a cluster with "swarmctl init", ${SELECT}`;
  return (
    'This machine is a manager, but its manager process is not running. Run "systemctl start skep-manager". ' +
    'If it stops again, see "journalctl -u skep-manager".'
  );
}

/** `problem` is what a manager left in the file beside its socket. */
export function describeLastProblem(problem: string): string {
  return `skep-manager is not running, and last reported:\n${escapeLine(problem)}`;
}
