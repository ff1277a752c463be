import type { InitRequest, InitResponse } from '@skep/contracts';
import { failedWith } from '../../cli/cli-error.ts';
import { type Connection, isListening, siblingSocket, withConnection } from '../../client/connection.ts';
import { READ } from '../../client/listing.ts';

/** Making the first certificates and the first entries of the log. */
const INIT_DEADLINE_MS = 60_000;

/** What `init` needs to finish its work. */
export interface MadeCluster
  extends Pick<InitResponse, 'nodeId' | 'advertiseAddress' | 'workerJoinToken' | 'warnings'> {
  /** An earlier `init` created the cluster, and was cut off before the worker joined. */
  readonly isResumed: boolean;
}

/** Creates a cluster, or finds the one that an interrupted `init` left. Rejects if the machine is a complete node. */
export async function initOrResume(connection: Connection, request: InitRequest): Promise<MadeCluster> {
  try {
    return { ...(await connection.localNode.init(request, { deadlineMs: INIT_DEADLINE_MS })), isResumed: false };
  } catch (error) {
    if (!failedWith(error, 'failed-precondition') || !(await hasWaitingWorker(connection))) throw error;
    const { nodeId, role, locked, managerAddress = '' } = await connection.localNode.getLocalStatus({}, READ);
    if (role !== 'manager' || locked === true) throw error;
    const { tokens } = await connection.control.getJoinTokens({}, READ);
    return { nodeId, advertiseAddress: managerAddress, workerJoinToken: tokens.worker, warnings: [], isResumed: true };
  }
}

async function hasWaitingWorker({ address }: Connection): Promise<boolean> {
  const worker = siblingSocket(address, 'worker');
  if (worker === undefined || !(await isListening(worker))) return false;
  const { nodeId } = await withConnection(worker, ({ localNode }) => localNode.getLocalStatus({}, READ));
  return nodeId === '';
}
