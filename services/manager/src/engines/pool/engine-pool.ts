import type { Duplex } from 'node:stream';
import { evictOldest } from '@skep/base';
import type { Node, TunnelTarget } from '@skep/contracts';
import { DockerError } from '@skep/docker-api';
import { hasWorker, hostnameOf } from '@skep/objects';
import { timeoutSignal } from '@skep/ports';
import type { NodeArrivals } from './node-arrivals.ts';
import { NodeEngine } from './node-engine.ts';

/** How long a request to all nodes waits for each one that the leader still counts as ready. */
const ANSWER_DEADLINE_MS = 5_000;
/** Nodes that are asked at the same time. */
const PARALLEL_NODES_MAX = 64;
const LOCATIONS_MAX = 10_000;

export interface EnginePoolDependencies {
  /** The node of this manager. */
  readonly selfNodeId: string;
  /** The nodes in this manager's replica of the store. */
  readonly nodes: () => readonly Node[];
  /** Lets the replica catch up with nodes that have just arrived. Without it, `nodes` is taken to be current. */
  readonly arrivals?: Pick<NodeArrivals, 'catchUp'>;
  readonly dial: (target: TunnelTarget, signal: AbortSignal) => Promise<Duplex>;
}

export interface NodeAnswer<T> {
  readonly engine: NodeEngine;
  readonly value: T;
}

/** A container or an exec instance, and the engine that has it. */
export interface Located {
  readonly engine: NodeEngine;
  /** The full ID. */
  readonly id: string;
}

/** What all nodes answered. */
export interface PoolAnswers<T> {
  /** In the order of `engines()`. */
  readonly answers: readonly NodeAnswer<T>[];
  /** Nodes that are down or did not answer, each with a sentence for the user. */
  readonly silent: readonly { readonly node: Node; readonly warning: string }[];
}

/** The Docker Engines of all nodes, as this manager reaches them. */
export class EnginePool {
  private readonly dependencies: EnginePoolDependencies;
  private readonly clients = new Map<string, NodeEngine>();
  private readonly locations = new Map<string, string>();

  constructor(dependencies: EnginePoolDependencies) {
    this.dependencies = dependencies;
  }

  /** The engines that can be asked: this manager's own first, then by node id. */
  engines(): readonly NodeEngine[] {
    const nodes = this.workers().filter(isReachable);
    const usable = new Set(nodes.map(({ id }) => id));
    for (const [nodeId, client] of this.clients) {
      // Streams that are open to a node whose session was lost may still work.
      if (!usable.has(nodeId) && !this.isExpectedBack(nodeId)) {
        client.close();
        this.clients.delete(nodeId);
      }
    }
    const { selfNodeId } = this.dependencies;
    return nodes
      .map((node) => this.clientOf(node))
      .sort((a, b) => Number(b.nodeId === selfNodeId) - Number(a.nodeId === selfNodeId));
  }

  /** One node's engine. Throws DockerError when it cannot be asked. */
  engine(nodeId: string): NodeEngine {
    const node = this.dependencies.nodes().find(({ id }) => id === nodeId);
    if (node === undefined) throw new DockerError(404, `node ${nodeId} not found`);
    const problem = whyUnreachable(node);
    if (problem !== undefined) throw new DockerError(503, problem);
    return this.clientOf(node);
  }

  /** As `engine`, for a node that the caller names, and may have seen as ready before this manager has. */
  async reach(nodeId: string, signal: AbortSignal): Promise<NodeEngine> {
    const isUsable = (): boolean => this.workers().some((node) => node.id === nodeId && isReachable(node));
    if (!isUsable()) await this.dependencies.arrivals?.catchUp(isUsable, signal);
    return this.engine(nodeId);
  }

  /** This manager's own engine if it has one, else any. Throws DockerError when there is none. */
  async anyEngine(signal: AbortSignal): Promise<NodeEngine> {
    await this.catchUp(signal);
    const [first] = this.engines();
    if (first !== undefined) return first;
    throw new DockerError(503, 'No node has a usable Docker Engine. Run "swarmctl node ls" to see their state.');
  }

  /**
   * Asks every engine. Nodes that are down are not waited for, and the others for `deadlineMs` at most. An error that
   * blames the request (status 4xx) is thrown; any other makes the node count as silent.
   */
  async askAll<T>(
    ask: (engine: NodeEngine, signal: AbortSignal) => Promise<T>,
    signal: AbortSignal,
    deadlineMs = ANSWER_DEADLINE_MS,
  ): Promise<PoolAnswers<T>> {
    await this.catchUp(signal);
    const silent = this.workers().flatMap((node) => {
      const warning = whyUnreachable(node);
      return warning === undefined ? [] : [{ node, warning }];
    });
    const engines = this.engines();
    const answers: (NodeAnswer<T> | undefined)[] = [];
    const queue = engines.entries();
    const work = async (): Promise<void> => {
      for (const [index, engine] of queue) {
        try {
          const value = await ask(engine, AbortSignal.any([signal, timeoutSignal(deadlineMs)]));
          answers[index] = { engine, value };
        } catch (error) {
          if (!(error instanceof DockerError) || error.status < 500) throw error;
          const warning = error.status === 503 ? error.message : `node ${engine.name} failed: ${error.message}`;
          silent.push({ node: engine.node, warning });
        }
      }
    };
    await Promise.all(Array.from({ length: Math.min(engines.length, PARALLEL_NODES_MAX) }, work));
    return { answers: answers.filter((answer) => answer !== undefined), silent };
  }

  /** A tunnel to something on a node other than its engine. */
  dial(target: TunnelTarget, signal: AbortSignal): Promise<Duplex> {
    return this.dependencies.dial(target, signal);
  }

  /** Containers and exec instances never move, so their nodes are remembered by their full IDs. */
  remember(engine: NodeEngine, id: string): Located {
    this.locations.set(id, engine.nodeId);
    evictOldest(this.locations, LOCATIONS_MAX);
    return { engine, id };
  }

  async recall(id: string, signal: AbortSignal): Promise<Located | undefined> {
    const nodeId = this.locations.get(id);
    return nodeId === undefined ? undefined : { engine: await this.reach(nodeId, signal), id };
  }

  close(): void {
    for (const client of this.clients.values()) client.close();
    this.clients.clear();
  }

  private async catchUp(signal: AbortSignal): Promise<void> {
    await this.dependencies.arrivals?.catchUp(() => this.workers().some(isReachable), signal);
  }

  /** A manager without a worker has no engine, and is not missed. */
  workers(): readonly Node[] {
    return this.dependencies.nodes().filter(({ description }) => (description?.engine.version ?? '') !== '');
  }

  private isExpectedBack(nodeId: string): boolean {
    return this.dependencies.nodes().some(({ id, status }) => id === nodeId && status.state !== 'down');
  }

  private clientOf(node: Node): NodeEngine {
    const client =
      this.clients.get(node.id) ??
      new NodeEngine(node, (signal) => this.dependencies.dial({ nodeId: node.id }, signal));
    client.node = node;
    this.clients.set(node.id, client);
    return client;
  }
}

function isReachable(node: Node): boolean {
  return whyUnreachable(node) === undefined;
}

/** After a change of leader every node is `unknown` for a moment, and is still asked. */
function whyUnreachable(node: Node): string | undefined {
  const { status, description } = node;
  const name = hostnameOf(node);
  if (status.state === 'down' || status.state === 'disconnected') return `node ${name} is ${status.state}`;
  if (!hasWorker(node)) return `node ${name} runs no worker`;
  const problem = description?.engine.problem;
  return problem === undefined ? undefined : `the engine of node ${name} is unusable: ${problem}`;
}
