import type { Affinity, Placement } from '@skep/contracts';
import { parseConstraint, parseSpreadDescriptor } from '../services/constraint.ts';
import type { ProblemList } from './spec-problem.ts';

const COUNT_MAX = 0xffff_ffff;

/** Priorities run from minus this to this; 0 for a service that says nothing. */
const PRIORITY_MAX = 1000;
/** Weights of affinities run from minus this to this. */
const AFFINITY_WEIGHT_MAX = 100;
/** More affinities than this contradict each other, and each is evaluated for every node. */
const AFFINITIES_MAX = 50;
/** Every constraint is asked of every node. */
const CONSTRAINTS_MAX = 100;
/** Each is a level of the tree of places; nobody has more. */
const PREFERENCES_MAX = 10;

export function checkPlacement(list: ProblemList, placement: Placement | undefined): void {
  if (placement === undefined) return;
  const path = 'task.placement';
  const { constraints, preferences, affinities } = placement;
  atMost(list, `${path}.constraints`, constraints.length, CONSTRAINTS_MAX);
  constraints.forEach((text, index) => {
    const parsed = parseConstraint(text);
    if (parsed.kind === 'problem') list.add(`${path}.constraints[${index}]`, text, parsed.wanted);
  });
  atMost(list, `${path}.preferences`, preferences.length, PREFERENCES_MAX);
  preferences.forEach(({ spreadDescriptor }, index) => {
    checkLabelKey(list, `${path}.preferences[${index}].spreadDescriptor`, spreadDescriptor);
  });
  list.integer(`${path}.maxReplicasPerNode`, placement.maxReplicasPerNode, { low: 0, high: COUNT_MAX });
  atMost(list, `${path}.affinities`, affinities.length, AFFINITIES_MAX);
  affinities.forEach((affinity, index) => checkAffinity(list, `${path}.affinities[${index}]`, affinity));
  if (placement.priority !== undefined) {
    list.integer(`${path}.priority`, placement.priority, { low: -PRIORITY_MAX, high: PRIORITY_MAX });
  }
}

function checkAffinity(list: ProblemList, path: string, { weight, node, service, domain }: Affinity): void {
  list.check(
    Number.isInteger(weight) && weight !== 0 && Math.abs(weight) <= AFFINITY_WEIGHT_MAX,
    `${path}.weight`,
    weight,
    `a whole number from -${AFFINITY_WEIGHT_MAX} to ${AFFINITY_WEIGHT_MAX}, other than 0`,
  );
  if (node === '' && service === '') list.add(path, undefined, 'a node constraint or a service');
  if (node !== '' && service !== '') list.add(path, `${node}, ${service}`, 'a node constraint or a service, not both');
  if (node !== '') {
    const parsed = parseConstraint(node);
    if (parsed.kind === 'problem') list.add(`${path}.node`, node, parsed.wanted);
  }
  if (domain === '') return;
  list.check(service !== '', `${path}.domain`, domain, 'no domain without a service');
  checkLabelKey(list, `${path}.domain`, domain);
}

function checkLabelKey(list: ProblemList, path: string, text: string): void {
  list.check(parseSpreadDescriptor(text) !== undefined, path, text, 'node.labels.NAME or engine.labels.NAME');
}

function atMost(list: ProblemList, path: string, given: number, high: number): void {
  list.check(given <= high, path, given, `at most ${high}`);
}
