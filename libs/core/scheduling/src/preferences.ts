import type { PlacementStrategy, Task } from '@skep/contracts';
import {
  type Constraint,
  meetsConstraint,
  parseConstraint,
  parseSpreadDescriptor,
  type SpreadDescriptor,
  spreadValueOf,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import type { Candidate } from './node-usage.ts';

/** Applies when neither the service nor the cluster sets a strategy. Matches Swarm. */
const DEFAULT_STRATEGY: PlacementStrategy = 'spread';

/** How a task's node is chosen among the eligible ones. */
export interface PlacementPreferences {
  readonly strategy: PlacementStrategy;
  /** The labels to spread over, most significant first. Descriptors that cannot be parsed are omitted. */
  readonly spread: readonly SpreadDescriptor[];
  /** Affinities to nodes. */
  readonly toNodes: readonly { readonly weight: number; readonly constraint: Constraint }[];
  /** Affinities to services that exist. */
  readonly toServices: readonly ServicePreference[];
}

export interface ServicePreference {
  readonly weight: number;
  readonly serviceId: string;
  /** The label that defines a topology domain. If undefined, each node is its own domain. */
  readonly domain: SpreadDescriptor | undefined;
}

/** The preferences of a task, or of the tasks that a service would create now. */
export function preferencesOf({ spec }: Pick<Task, 'spec'>, view: StoreView): PlacementPreferences {
  const { placement } = spec;
  const strategy = placement?.strategy ?? view.cluster()?.spec.placementStrategy ?? DEFAULT_STRATEGY;
  const spread = (placement?.preferences ?? []).flatMap((item) => parseSpreadDescriptor(item.spreadDescriptor) ?? []);
  const toNodes: { weight: number; constraint: Constraint }[] = [];
  const toServices: ServicePreference[] = [];
  for (const { weight, node, service, domain } of placement?.affinities ?? []) {
    if (service === '') {
      const parsed = parseConstraint(node);
      if (parsed.kind === 'constraint') toNodes.push({ weight, constraint: parsed.constraint });
      continue;
    }
    const serviceId = view.get('service', service)?.id ?? view.byName('service', service)?.id;
    if (serviceId === undefined) continue;
    toServices.push({ weight, serviceId, domain: domain === '' ? undefined : parseSpreadDescriptor(domain) });
  }
  return { strategy, spread, toNodes, toServices };
}

/** The sum of the weights of the node affinities that the node matches. */
export function nodeAffinity({ toNodes }: PlacementPreferences, { node }: Pick<Candidate, 'node'>): number {
  return toNodes.reduce((sum, { weight, constraint }) => sum + (meetsConstraint(node, constraint) ? weight : 0), 0);
}

/** The node's topology domain for a service affinity. Nodes in the same domain count as near each other. */
export function domainOf({ domain }: ServicePreference, { node }: Candidate): string {
  return domain === undefined ? node.id : spreadValueOf(node, domain);
}
