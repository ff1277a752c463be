// An import works on the nodes' own engines, through tunnels that only an admin may open.
import { backOffMs, messageOf } from '@skep/base';
import { DockerError } from '@skep/docker-api/error';
import { type HelperEngine, Interruption, OperationFailure } from '@skep/helper-containers';
import { CliError, isFailedCall, toCliError } from '../cli/cli-error.ts';
import { escapeLine } from '../cli/escape.ts';
import { repeat } from '../cli/repeat.ts';
import type { Connection } from '../client/connection.ts';
import { dialNode, RemoteEngine } from '../client/node-engine.ts';

/** Every call opens a tunnel through a manager, so a long wait asks less and less often. */
const POLL_FIRST_MS = 200;
const POLL_MAX_MS = 1_000;
/** Added to a service's stop grace period. */
const WAIT_MS = 120_000;
const CALL_DEADLINE_MS = 120_000;

/** Rejects with DockerError if the engine refuses, and otherwise with CliError. */
export class NodeEngine extends RemoteEngine implements HelperEngine {
  readonly nodeId: string;
  readonly name: string;

  constructor(connection: Connection, nodeId: string, name: string, deadlineMs = CALL_DEADLINE_MS) {
    super(async () => {
      const socket = await dialNode(connection, { nodeId });
      const timer = setTimeout(() => socket.destroy(new Error('it did not answer in time')), deadlineMs).unref();
      return socket.once('close', () => clearTimeout(timer));
    });
    this.nodeId = nodeId;
    this.name = name;
  }

  protected override refused(status: number, reason: string): DockerError {
    return new DockerError(status, `The engine of node ${this.name} refused a request: ${reason}`);
  }
}

/** Any failure of an import, with the refusals of engines and helpers as the user is to see them. */
export function asCliError(error: unknown): CliError {
  if (error instanceof CliError || isFailedCall(error)) return toCliError(error);
  const isKnown = [DockerError, OperationFailure, Interruption].some((kind) => error instanceof kind);
  return new CliError('failed', isKnown ? escapeLine(messageOf(error)) : String((error as Error).stack), {
    cause: error,
  });
}

export function get<T>(engine: RemoteEngine, path: string): Promise<T> {
  return engine.json<T>({ method: 'GET', path });
}

/** A check that fails is repeated too, because a node may be out of reach for a moment. */
export async function waitUntil(what: string, check: () => Promise<boolean>, extraMs = 0): Promise<void> {
  const pauseMs = (count: number): number => backOffMs(count, POLL_FIRST_MS, POLL_MAX_MS);
  await repeat({ pauseMs, timeoutMs: WAIT_MS + extraMs }, async (isLate) => {
    const outcome = await check().catch((error: unknown) => (error as Error).message);
    if (outcome === true) return true;
    const reason = outcome === false ? '' : ` The last attempt failed: ${outcome}`;
    if (isLate()) throw new CliError('not-converged', `Timed out waiting for ${what}.${reason}`);
    return undefined;
  });
}
