import { DockerError } from '@skep/docker-api';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import { ping } from '../ask-engines.ts';
import type { OperationCall } from '../operation-call.ts';

const CANDIDATES_MAX = 3;

/**
 * Chooses the engine that builds: this manager's own, or else the first that answers. Nothing ties the connections of
 * a BuildKit build together, so the choice stands while any build request is open on this manager.
 */
export class BuildNode {
  private choice: { readonly engine: Promise<NodeEngine>; users: number } | undefined;

  async engineFor(call: OperationCall): Promise<NodeEngine> {
    const { signal, cluster } = call;
    signal.throwIfAborted();
    const held = this.choice;
    // The builds on a node that is down are lost anyway.
    const nodeId = (await held?.engine.catch(() => undefined))?.nodeId;
    if (this.choice === held && !cluster.pool.engines().some((engine) => engine.nodeId === nodeId)) {
      this.choice = undefined;
    }
    signal.throwIfAborted();
    const choice = (this.choice ??= { engine: this.choose(call), users: 0 });
    choice.users += 1;
    signal.addEventListener('abort', () => {
      choice.users -= 1;
      if (choice.users === 0 && this.choice === choice) this.choice = undefined;
    });
    return choice.engine;
  }

  private async choose(call: OperationCall): Promise<NodeEngine> {
    const { pool } = call.cluster;
    const problems: string[] = [];
    for (const engine of new Set([await pool.anyEngine(call.signal), ...pool.engines().slice(0, CANDIDATES_MAX)])) {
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
