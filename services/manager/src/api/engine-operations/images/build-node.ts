import { DockerError } from '@skep/docker-api';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import { ping } from '../ask-engines.ts';
import type { OperationCall } from '../operation-call.ts';

const CANDIDATES_MAX = 3;

/**
 * Chooses the engine that builds: for a stack the oldest manager's, otherwise this manager's own, or else the first
 * that answers. Nothing ties the connections of a BuildKit build together, so the choice stands while any build request
 * of its kind is open on this manager.
 */
export class BuildNode {
  private readonly choices = new Map<'stack' | 'plain', { readonly engine: Promise<NodeEngine>; users: number }>();

  async engineFor(call: OperationCall): Promise<NodeEngine> {
    const { signal, cluster } = call;
    signal.throwIfAborted();
    const kind = call.stack === undefined ? 'plain' : 'stack';
    const held = this.choices.get(kind);
    // The builds on a node that is down are lost anyway.
    const nodeId = (await held?.engine.catch(() => undefined))?.nodeId;
    if (this.choices.get(kind) === held && !cluster.pool.engines().some((engine) => engine.nodeId === nodeId)) {
      this.choices.delete(kind);
    }
    signal.throwIfAborted();
    const choice = this.choices.get(kind) ?? { engine: this.choose(call), users: 0 };
    this.choices.set(kind, choice);
    choice.users += 1;
    signal.addEventListener('abort', () => {
      choice.users -= 1;
      if (choice.users === 0 && this.choices.get(kind) === choice) this.choices.delete(kind);
    });
    return choice.engine;
  }

  private async choose(call: OperationCall): Promise<NodeEngine> {
    const { pool } = call.cluster;
    const problems: string[] = [];
    const nearest = await pool.anyEngine(call.signal);
    const preferred = call.stack === undefined ? [] : managersByAge(call, nearest).slice(0, CANDIDATES_MAX);
    for (const engine of new Set([...preferred, nearest, ...pool.engines().slice(0, CANDIDATES_MAX)])) {
      try {
        await ping(call, engine);
        return engine;
      } catch (error) {
        if (!(error instanceof DockerError)) throw error;
        problems.push(error.message);
      }
    }
    throw new DockerError(503, `No node can build: ${problems.join('; ')}.`);
  }
}

/**
 * The managers' engines with the platform of `nearest`, oldest first. The order must not depend on which manager
 * answers: an engine without the build cache gives unchanged sources a new image ID, which replaces the stack's tasks.
 */
function managersByAge({ cluster }: OperationCall, nearest: NodeEngine): readonly NodeEngine[] {
  const nodes = cluster.pool.workers();
  const architecture = nodes.find(({ id }) => id === nearest.nodeId)?.description?.platform.architecture;
  const engines = cluster.pool.engines();
  return nodes
    .filter(({ spec, description }) => spec.role === 'manager' && description?.platform.architecture === architecture)
    .sort((a, b) => a.meta.createdAtMs - b.meta.createdAtMs || (a.id < b.id ? -1 : 1))
    .flatMap(({ id }) => engines.filter(({ nodeId }) => nodeId === id));
}
