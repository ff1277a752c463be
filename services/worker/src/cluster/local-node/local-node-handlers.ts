import { JoinError } from '@skep/adapter-grpc';
import { isLockedError, type NodeSettings, type NodeState } from '@skep/adapter-state-dir';
import type { JoinRequest, LocalNodeMethods } from '@skep/contracts';
import { type CallContext, RpcError, type RpcErrorCode, type RpcHandlers } from '@skep/ports';
import { findEncryptionProblem, findMachineProblems } from '../../monitoring/doctor/machine-check.ts';
import { hostOf, portOf, withPort } from '../../network/host/advertise-address.ts';
import type { Membership } from '../identity/membership.ts';
import { VERSION } from '../../version.ts';
import type { MachineSetup } from './machine-setup.ts';

/** How long a join may take. It is long enough to wait for the election of a leader. */
const JOIN_DEADLINE_MS = 30_000;
/**
 * How long a rejoin looks for the cluster. It is long so that a rejoin can be started before the cluster is restored,
 * and the node then keeps its tasks.
 */
const REJOIN_DEADLINE_MS = 5 * 60_000;

const JOIN_FAILURES: Readonly<Record<JoinError['code'], RpcErrorCode>> = {
  'invalid-token': 'invalid-argument',
  'wrong-cluster': 'invalid-argument',
  refused: 'permission-denied',
  unreachable: 'unavailable',
};

/** The handlers on the worker's Unix socket. They check no access, because the socket's permissions do that. */
export function createLocalNodeHandlers(membership: Membership, setup: MachineSetup): RpcHandlers<LocalNodeMethods> {
  return {
    init: async () => {
      throw new RpcError(
        'failed-precondition',
        'A worker cannot create a cluster. Send the request to the manager process.',
      );
    },
    join: async (request, context) => {
      const joining = membership.join(checkJoin(request), remainingMs(context, JOIN_DEADLINE_MS), context.signal);
      const { settings } = await withStatus(joining);
      const { nodeId, clusterId, role } = settings;
      const outcome = await setup.afterJoin(role, request.token !== '');
      if (!context.signal.aborted) membership.noteAnswered(request.token);
      return { nodeId, clusterId, role, ...outcome, warnings: [...addressWarnings(settings), ...outcome.warnings] };
    },
    setAddress: ({ address }) => membership.setAddress(address),
    startManager: async () => {
      const settings = membership.current?.settings ?? membership.locked;
      if (settings !== undefined) {
        throw new RpcError(
          'failed-precondition',
          `This machine is already node ${settings.nodeId} of cluster ` +
            `${settings.clusterId}. Run "swarmctl leave" first.`,
        );
      }
      await setup.startManager();
      return {};
    },
    rejoin: async (request, context) => {
      const addresses = request.managerAddresses.map(resolveManagerAddress);
      const deadlineMs = remainingMs(context, REJOIN_DEADLINE_MS);
      const rejoining = membership.rejoin(addresses, deadlineMs, context.signal);
      const { nodeId, clusterId, managerAddresses } = (await withStatus(rejoining)).settings;
      return { nodeId, clusterId, managerAddresses };
    },
    leave: async ({ force }) => await membership.leave(force),
    unlock: refuseAsWorker,
    getNodeKey: refuseAsWorker,
    getLocalStatus: async ({ checkMachine }, { signal }) => {
      const problems = checkMachine === true ? await findMachineProblems(signal) : [];
      const encryptionProblem = checkMachine === true ? await findEncryptionProblem(signal) : undefined;
      const settings = membership.current?.settings ?? membership.locked;
      const unusedState = settings === undefined ? membership.describeUnusedState() : undefined;
      return {
        process: 'worker',
        nodeId: settings?.nodeId ?? '',
        clusterId: settings?.clusterId ?? '',
        version: VERSION,
        ...(problems.length === 0 ? {} : { machineProblems: problems.join('\n') }),
        ...(encryptionProblem === undefined ? {} : { encryptionProblem }),
        ...(unusedState === undefined ? {} : { unusedState }),
        ...(membership.locked && { locked: true }),
        ...(settings === undefined ? {} : { role: settings.role, managerAddress: settings.managerAddresses[0] ?? '' }),
      };
    },
  };
}

/** Warns if no interface has the advertised address. That is taken for a NAT, but may be a typing mistake. */
function addressWarnings({ isAddressTranslated, advertiseAddress }: NodeSettings): readonly string[] {
  if (isAddressTranslated !== true) return [];
  return [
    `No interface has the address ${hostOf(advertiseAddress)}, so this node expects a 1:1 NAT to translate it. ` +
      'If that is wrong, run "swarmctl set-address ADDRESS".',
  ];
}

async function refuseAsWorker(): Promise<never> {
  throw new RpcError('failed-precondition', 'A worker has no unlock key. Send the request to the manager process.');
}

/** Converts the failure of a join or rejoin to an RpcError with a matching status code. */
async function withStatus(joining: Promise<NodeState>): Promise<NodeState> {
  try {
    return await joining;
  } catch (error) {
    if (error instanceof JoinError) throw new RpcError(JOIN_FAILURES[error.code], error.message, { cause: error });
    if (isLockedError(error)) throw new RpcError('failed-precondition', error.message);
    throw error;
  }
}

/** host:port, with the default port where none is given. Throws RpcError `invalid-argument`. */
function resolveAddress(text: string, what: string): string {
  const port = portOf(text);
  if (/^(\[[\da-f:.]+\]|[^\s:[\]/]+)(:\d{1,5})?$/i.test(text) && port >= 1 && port <= 65_535) return withPort(text);
  throw new RpcError(
    'invalid-argument',
    `Cannot use "${text}" as ${what}: expected a host, or host:port with a port from 1 to 65535.`,
  );
}

function resolveManagerAddress(text: string): string {
  return resolveAddress(text, "a manager's address");
}

/** Fills in managers' ports, and refuses addresses that no machine could join with. The token is checked later. */
function checkJoin(request: JoinRequest): JoinRequest {
  const managerAddresses = request.managerAddresses.map(resolveManagerAddress);
  if (request.listenAddress !== '') resolveAddress(request.listenAddress, 'the listen address');
  if (!/^(\d{1,3}(\.\d{1,3}){3}(:\d{1,5})?)?$/.test(request.advertiseAddress)) {
    const given = request.advertiseAddress;
    throw new RpcError('invalid-argument', `Cannot advertise "${given}". Use an IPv4 address, with or without a port.`);
  }
  return { ...request, managerAddresses };
}

function remainingMs({ deadlineAtMs }: CallContext, longestMs: number): number {
  return deadlineAtMs === undefined ? longestMs : Math.min(longestMs, deadlineAtMs - Date.now());
}
