import { Gauge, type Registry } from '@skep/adapter-prometheus';
import type { Clock } from '@skep/ports';
import { outdatedFollowersOf } from '../../engines/images/followed-tags.ts';
import { problemsOf } from '../problems/problems.ts';
import type { ReplicatedStore } from '../../state/replicated-store.ts';

export function registerProblemMetrics(registry: Registry, store: ReplicatedStore, clock: Clock): void {
  new Gauge({
    name: 'skep_problems',
    help: 'Problems that "swarmctl status" lists.',
    labelNames: ['severity'],
    registers: [registry],
    collect() {
      const problems = problemsOf(store, clock.wallTimeMs());
      for (const severity of ['error', 'warning']) {
        this.set({ severity }, problems.filter((problem) => problem.severity === severity).length);
      }
    },
  });
  new Gauge({
    name: 'skep_outdated_services',
    help: 'Services whose tag has a newer image in its registry.',
    registers: [registry],
    collect() {
      this.set(outdatedFollowersOf(store.view).length);
    },
  });
}
