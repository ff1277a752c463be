import type { Service } from '@skep/contracts';
import { stackOfSpec } from '@skep/objects';
import { computeDependencyHold, type Timeline, withDueRestart, withSpec } from '@skep/orchestration';
import { type StoreView, updateOf } from '@skep/store';
import type { KeyedDecision } from '../state/reconcile/keyed-controller.ts';
import { revisionsOf } from '../state/stack-revisions.ts';

const RECHECK_MS = 5_000;

/** Carries out `depends_on.restart` after updates and rollbacks. A deploy's own writes include those restarts. */
export function dependencyRestarter(timeline: Timeline | undefined): KeyedDecision {
  let ids = new Set<string>();
  return {
    name: 'dependency-restarter',
    keysOf: (event) => {
      if (event.kind !== 'service') return event.kind === 'revision' ? [...ids] : [];
      if (event.action !== 'removed' && asksForRestarts(event.object)) ids.add(event.object.id);
      else ids.delete(event.object.id);
      return [...ids];
    },
    allKeys: (view) => {
      ids = new Set(view.list('service').flatMap((service) => (asksForRestarts(service) ? service.id : [])));
      return [...ids];
    },
    compute: (view, id, now) => {
      const service = view.get('service', id);
      if (service === undefined || hasOpenRelease(view, service)) return { changes: [] };
      const spec = withDueRestart(view, service, service.spec, now, timeline);
      if (spec === service.spec) return { changes: [] };
      // An update that waited for a broken dependency would miss its deadline and pause.
      if (computeDependencyHold(view, service) !== undefined) return { changes: [], requeueAtMs: now + RECHECK_MS };
      return { changes: [updateOf('service', withSpec(service, spec, { now }))] };
    },
  };
}

function asksForRestarts({ spec }: Service): boolean {
  return spec.dependsOn?.services.some(({ restart }) => restart) === true;
}

/** A release would take the restart for somebody else's change, and end without a verdict. */
function hasOpenRelease(view: StoreView, { spec }: Service): boolean {
  return revisionsOf(view, stackOfSpec(spec) ?? '')[0]?.watch !== undefined;
}
