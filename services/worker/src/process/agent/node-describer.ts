import type { GenericResource, NodeDescription } from '@skep/contracts';
import { type ContainerEngine, EngineError, type Logger, timeoutSignal } from '@skep/ports';

/** An engine that takes longer than this to describe itself is reported as unusable. */
const DESCRIBE_DEADLINE_MS = 5_000;

export interface NodeDescriberOptions {
  readonly engine: Pick<ContainerEngine, 'describe'>;
  /** What the node calls itself; empty: the engine's name for it. */
  readonly hostname: string;
  /** What the node has besides CPU and memory. */
  readonly genericResources: readonly GenericResource[];
  /** A kernel parameter given as a path below /proc/sys; undefined when there is none such. */
  readonly sysctl: (path: string) => Promise<string | undefined>;
  readonly logger: Logger;
}

/**
 * Builds the node's description. While the engine does not answer, its last answer is used with the problem added, so
 * that the managers know that the node is alive and why it can start nothing.
 */
export class NodeDescriber {
  private readonly options: NodeDescriberOptions;
  private known: NodeDescription | undefined;
  private hasAnswered = false;

  constructor(options: NodeDescriberOptions) {
    this.options = options;
  }

  /** Why the engine could not be used when it was last asked; undefined when it could. */
  get engineProblem(): string | undefined {
    return this.known?.engine.problem;
  }

  /** Never rejects because of the engine; a node whose engine has never answered is described by its problem alone. */
  async describe(signal: AbortSignal): Promise<NodeDescription> {
    const deadline = AbortSignal.any([signal, timeoutSignal(DESCRIBE_DEADLINE_MS)]);
    try {
      const { resources, ...said } = await this.options.engine.describe(deadline);
      const pids = await this.processesMax();
      const description = this.named({ ...said, resources: { ...resources, pids } });
      if (this.known?.engine.problem !== undefined) this.options.logger.info('engine-back');
      this.known = description;
      this.hasAnswered = true;
    } catch (error) {
      if (signal.aborted || !(error instanceof EngineError)) throw error;
      this.noteProblem(
        deadline.aborted ? `the engine did not answer within ${DESCRIBE_DEADLINE_MS} ms` : error.message,
      );
    }
    return this.current();
  }

  /** Returns the cached description, or asks the engine. Rejects with EngineError if it has never answered. */
  async ensure(signal: AbortSignal): Promise<NodeDescription> {
    const known = this.hasAnswered ? this.current() : await this.describe(signal);
    if (this.hasAnswered) return known;
    throw new EngineError(
      'unavailable',
      known.engine.problem ?? 'the engine has not reported its version',
      'temporary',
    );
  }

  /** The kernel's limit on processes and threads, which the engine does not report. 0 if it is unknown. */
  private async processesMax(): Promise<number> {
    // Both limits count processes and threads together, so the lower one applies.
    const { sysctl } = this.options;
    const limits = await Promise.all([sysctl('kernel/pid_max'), sysctl('kernel/threads-max')]);
    const known = limits.flatMap((limit) => (limit === undefined ? [] : Number(limit)));
    return known.length === 0 ? 0 : Math.min(...known);
  }

  /** As it was last described. */
  private current(): NodeDescription {
    return this.known ?? this.named(UNKNOWN);
  }

  private noteProblem(problem: string): void {
    if (this.current().engine.problem === undefined) this.options.logger.warn('engine-unusable', { error: problem });
    const { engine, ...rest } = this.current();
    this.known = { ...rest, engine: { ...engine, problem } };
  }

  private named(description: NodeDescription): NodeDescription {
    const { hostname, genericResources } = this.options;
    const resources =
      genericResources.length === 0
        ? description.resources
        : { ...description.resources, generic: { items: genericResources } };
    return { ...description, resources, ...(hostname === '' ? {} : { hostname }) };
  }
}

/** The description until the engine first answers. It has no resources, so nothing is scheduled on the node. */
const UNKNOWN: NodeDescription = {
  hostname: '',
  platform: { os: '', architecture: '' },
  resources: { nanoCpus: 0, memoryBytes: 0, pids: 0 },
  engine: { version: '', apiVersion: '', labels: {} },
  routes: [],
};
