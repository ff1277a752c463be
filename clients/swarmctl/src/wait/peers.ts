import type { Service } from '@skep/contracts';
import { resolveDependencies, resolveRestartPolicy } from '@skep/objects';

/** What the waits of one command know of each other's services, by name. */
export class Peers {
  /** When each last made progress. That is also progress for the services that wait for it. */
  readonly movedAtMs = new Map<string, number>();
  /** Those whose wait has ended without success, and that their dependents still wait for. */
  readonly failed = new Set<string>();
  private readonly awaitedToComplete: ReadonlySet<string>;

  constructor(services: readonly Service[]) {
    const dependencies = services.flatMap(({ spec }) => resolveDependencies(spec));
    this.awaitedToComplete = new Set(
      dependencies.filter(({ condition }) => condition === 'completed').map(({ service }) => service),
    );
  }

  /** Whether another service waits for this one to complete, so that running is not enough. */
  mustComplete({ spec }: Service): boolean {
    return this.awaitedToComplete.has(spec.annotations.name) && resolveRestartPolicy(spec.task).condition !== 'any';
  }
}
