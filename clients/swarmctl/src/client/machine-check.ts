import path from 'node:path';
import { CliError } from '../cli/cli-error.ts';
import { isListening, siblingSocket, withConnection } from './connection.ts';
import { untilDaemonListens } from './local-processes.ts';

/** Longer than the worker's own time limit for its checks. */
const CHECK_DEADLINE_MS = 45_000;

/**
 * Has this machine's worker try its programs and kernel. Throws CliError `failed` when it could not run tasks. Passes
 * without a worker. `address` is that of either local process.
 * With `encrypts` it must also have WireGuard.
 */
export async function mustBeAbleToRunTasks(address: string, { encrypts = false } = {}): Promise<void> {
  await untilDaemonListens(address);
  const worker = path.basename(address) === 'worker.sock' ? address : siblingSocket(address, 'worker');
  if (worker === undefined || !(await isListening(worker))) return;
  const { machineProblems, encryptionProblem } = await withConnection(worker, ({ localNode }) =>
    localNode.getLocalStatus({ checkMachine: true }, { deadlineMs: CHECK_DEADLINE_MS }),
  );
  if (encrypts && encryptionProblem !== undefined) {
    throw new CliError('failed', `This machine cannot encrypt, so nothing was changed.\n${encryptionProblem}`);
  }
  if (machineProblems === undefined) return;
  throw new CliError('failed', `This machine cannot run tasks, so nothing was changed.\n${machineProblems}`);
}
