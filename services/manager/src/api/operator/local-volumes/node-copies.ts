import type { Node } from '@skep/contracts';
import { DockerError, type VolumeJson } from '@skep/docker-api';
import { hostnameOf, isSwarmContainer, TASK_ID_LABEL } from '@skep/objects';
import { RpcError, timeoutSignal } from '@skep/ports';
import type { EnginePool } from '../../../engines/pool/engine-pool.ts';
import { volumePath } from '../../../engines/pool/engine-volumes.ts';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';

const LOOK_UP_DEADLINE_MS = 5_000;
const STOPPED_STATES: readonly string[] = ['created', 'exited', 'dead'];

export interface ListedContainer {
  readonly Id: string;
  readonly Names?: readonly string[];
  readonly State: string;
  readonly Mounts?: readonly { readonly Name?: string; readonly Source: string; readonly RW: boolean }[] | null;
  readonly Labels: Readonly<Record<string, string>> | null;
}

/** A volume as a node's engine has it now. Throws DockerError if the engine cannot be asked. */
export function findCopy(
  pool: EnginePool,
  nodeId: string,
  name: string,
  within: AbortSignal,
): Promise<VolumeJson | undefined> {
  const signal = AbortSignal.any([within, timeoutSignal(LOOK_UP_DEADLINE_MS)]);
  return pool.engine(nodeId).find<VolumeJson>({ path: volumePath(name), signal });
}

/** As findCopy. Throws RpcError if the node has none. */
export async function mustFindCopy(
  pool: EnginePool,
  node: Node,
  name: string,
  signal: AbortSignal,
): Promise<VolumeJson> {
  const copy = /^[a-zA-Z0-9][\w.-]*$/.test(name) ? await findCopy(pool, node.id, name, signal) : undefined;
  if (copy !== undefined) return copy;
  throw new RpcError(
    'not-found',
    `Node ${hostnameOf(node)} has no volume "${name}". "swarmctl volume ls" lists the volumes.`,
  );
}

/** The containers that mount the copy, also stopped ones. */
export function listUsers(engine: NodeEngine, name: string, signal: AbortSignal): Promise<readonly ListedContainer[]> {
  const query = { all: '1', filters: JSON.stringify({ volume: [name] }) };
  return engine.json<ListedContainer[]>({ path: '/containers/json', query, signal });
}

/** Undefined if the container runs, or is not that of one of Skep's tasks. */
export function stoppedTaskIdOf({ State, Labels }: ListedContainer): string | undefined {
  return STOPPED_STATES.includes(State) && !isSwarmContainer(Labels) ? Labels?.[TASK_ID_LABEL] : undefined;
}

/** Gives an engine's error the form of the operator API. */
export function rethrowEngineError(action: string): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof DockerError)) throw error;
    const remedy = error.status === 503 ? ' Try again when the node is back.' : '';
    const message = `Cannot ${action}: ${error.message.replace(/\.$/, '')}.${remedy}`;
    throw new RpcError('failed-precondition', message, { cause: error });
  };
}
