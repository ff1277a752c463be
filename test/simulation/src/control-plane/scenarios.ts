const HARSH = [0, 0.02, 0.2];

/** What the users of a run do, how often faults come, and how likely each fault of an engine's call is. */
export const SCENARIOS = {
  /** Users change single services, which have every option that concerns placement and updates. */
  services: { faultPeriodsMs: [500, 2_000, 6_000], engineFaultChances: HARSH },
  /** Users work on stacks and their volumes. A move takes about a hundred calls, so fewer of them fail. */
  stacks: { faultPeriodsMs: [4_000, 8_000], engineFaultChances: [0, 0, 0.002, 0.02] },
  /** A user backs up, verifies, restores and undoes in turn. The faults in that take several operations to show. */
  restores: { faultPeriodsMs: [15_000], engineFaultChances: [0, 0, 0.002] },
  /** A user deploys with backups, and restores the whole stack, whose volumes are on two nodes. */
  applications: { faultPeriodsMs: [8_000, 15_000], engineFaultChances: [0, 0, 0.002] },
  /** A user deploys, upgrades, rolls back and restores a site. Most faults are aimed at the phases of that. */
  operations: { faultPeriodsMs: [20_000], engineFaultChances: [0, 0, 0.002] },
  /** No faults of nodes but stalls, and no user who changes anything, so that any restart is a stall's. */
  stalls: { faultPeriodsMs: [6_000, 15_000], engineFaultChances: HARSH },
} as const;

export type Scenario = keyof typeof SCENARIOS;

export function scenarioOf(seed: number): Scenario {
  if (seed % 16 === 11) return 'operations';
  if (seed % 2 === 1) return 'services';
  if (seed % 16 === 6) return 'applications';
  if (seed % 8 === 4) return 'restores';
  return seed % 8 === 0 ? 'stalls' : 'stacks';
}

export function hasStacks(scenario: Scenario): scenario is Exclude<Scenario, 'services' | 'stalls'> {
  return scenario !== 'services' && scenario !== 'stalls';
}
