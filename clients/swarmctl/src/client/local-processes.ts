import { existsSync } from 'node:fs';
import path from 'node:path';
import { messageOf } from '@skep/base';
import type { JoinResponse } from '@skep/contracts';
import { CliError, failedWith } from '../cli/cli-error.ts';
import { repeat } from '../cli/repeat.ts';
import {
  type Connection,
  isListening,
  MANAGER_SOCKET,
  siblingSocket,
  WORKER_SOCKET,
  withConnection,
} from './connection.ts';
import { printLine, type Terminal } from '../cli/terminal.ts';

/** Time to get a certificate and, for a manager, Raft membership and a snapshot. */
export const JOIN_DEADLINE_MS = 90_000;
/** Longer than the worker waits for the manager process, so that its error arrives. */
const START_DEADLINE_MS = 60_000;
/** From the start of a unit until its daemon listens, on a slow machine. */
const LISTEN_TIMEOUT_MS = 15_000;
const LISTEN_POLL_MS = 100;

/**
 * Waits for a daemon that is still starting: systemd creates the sockets' directory before it runs the program. Only
 * for the default address. Returns after a timeout too, and leaves the error to the connection that follows.
 */
export async function untilDaemonListens(managerAddress: string): Promise<void> {
  if (managerAddress !== `unix://${MANAGER_SOCKET}` || !existsSync(path.dirname(MANAGER_SOCKET))) return;
  await repeat({ pauseMs: LISTEN_POLL_MS, timeoutMs: LISTEN_TIMEOUT_MS }, async (isLate) => {
    const listens = (await isListening(`unix://${WORKER_SOCKET}`)) || (await isListening(managerAddress));
    return listens || isLate() ? true : undefined;
  });
}

/** Has this machine's worker start the manager process, unless that is running or no worker controls it. */
export async function startLocalManager(managerAddress: string): Promise<void> {
  await untilDaemonListens(managerAddress);
  if (await isListening(managerAddress)) return;
  const worker = siblingSocket(managerAddress, 'worker');
  if (worker === undefined || !(await isListening(worker))) return;
  try {
    await withConnection(worker, ({ localNode }) => localNode.startManager({}, { deadlineMs: START_DEADLINE_MS }));
  } catch (error) {
    // The connection that follows reports that no manager is running.
    if (!failedWith(error, 'unimplemented')) throw error;
  }
}

/**
 * Lets the other process of this machine, if there is one, use the identity that the first has just received. Throws
 * CliError `failed` when it cannot, because the node then does only half of its job.
 */
export async function joinSibling(
  connection: Connection,
  process: 'manager' | 'worker',
  managerAddresses: readonly string[],
  terminal: Terminal,
): Promise<void> {
  const address = siblingSocket(connection.address, process);
  if (address === undefined) return;
  try {
    const joined = await withConnection(address, (sibling) =>
      sibling.localNode.join(
        { managerAddresses, token: '', advertiseAddress: '', listenAddress: '' },
        { deadlineMs: JOIN_DEADLINE_MS },
      ),
    );
    printLine(terminal.out);
    printLine(terminal.out, `The ${process} process on this node has also joined (${address}).`);
    printWarnings(joined, terminal);
  } catch (error) {
    throw halfJoined(process, `The ${process} process on this node (${address}) did not join: ${messageOf(error)}`);
  }
}

/** The error for a machine that is in the cluster with only one of its two processes. */
export function halfJoined(missing: 'manager' | 'worker', problem: string): CliError {
  const effect = missing === 'worker' ? 'cannot run tasks' : 'does not act as a manager';
  return new CliError(
    'failed',
    `${problem}\nThis node is in the cluster, but ${effect}. Fix the cause, then restart skep-${missing}.`,
  );
}

export function printWarnings({ warnings }: Pick<JoinResponse, 'warnings'>, terminal: Terminal): void {
  for (const warning of warnings) printLine(terminal.err, `Warning: ${warning}`);
}
