import type { Balancing, Service, Task } from '@skep/contracts';
import type { StoreView } from '@skep/store';

/** Largest weight of one backend on the wire. */
const WEIGHT_MAX = 10_000;
/** Largest weight that a node's label can give. */
const LABEL_WEIGHT_MAX = 100;

/**
 * How connections are placed on a service's replicas, in the order of `tasks`; undefined when that is evenly, without
 * affinity, as for most services.
 */
export function computeBalancing(view: StoreView, service: Service, tasks: readonly Task[]): Balancing | undefined {
  const sessionAffinity = service.spec.endpoint?.sessionAffinity ?? 'none';
  const weights = computeWeights(view, service, tasks);
  return sessionAffinity === 'none' && weights.length === 0 ? undefined : { sessionAffinity, weights };
}

/**
 * The weight of each task: what its node's label says, and while replicas of the newest spec run beside older ones,
 * such that each of the two groups gets its share. Empty when all weigh the same.
 *
 * All of them at 0 would be a service that refuses everything although its replicas run: then they count the same.
 */
function computeWeights(view: StoreView, service: Service, tasks: readonly Task[]): readonly number[] {
  const { weightLabel, canaryPercent } = service.spec.endpoint ?? {};
  if (weightLabel === undefined && canaryPercent === undefined) return [];
  const own = tasks.map((task) => (weightLabel === undefined ? 1 : labelWeight(view, task.nodeId, weightLabel)));
  const weights = canaryPercent === undefined ? own : splitByVersion(own, tasks, service.specVersion, canaryPercent);
  const isEven = weights.every((weight) => weight === weights[0]);
  return isEven ? [] : withinBounds(weights);
}

function labelWeight(view: StoreView, nodeId: string, label: string): number {
  const text = view.get('node', nodeId)?.spec.labels[label] ?? '';
  const weight = /^\d{1,3}$/.test(text) ? Number(text) : 1;
  return weight <= LABEL_WEIGHT_MAX ? weight : 1;
}

/** `percent` of the whole to the tasks of the newest spec, the rest to the others; by their own weights within each. */
function splitByVersion(
  own: readonly number[],
  tasks: readonly Task[],
  newestVersion: number,
  percent: number,
): readonly number[] {
  const isNewest = tasks.map((task) => task.specVersion === newestVersion);
  const sumOf = (newest: boolean): number =>
    own.reduce((sum, weight, index) => (isNewest[index] === newest ? sum + weight : sum), 0);
  const newestSum = sumOf(true);
  const otherSum = sumOf(false);
  if (newestSum === 0 || otherSum === 0) return own;
  return own.map((weight, index) =>
    isNewest[index] ? weight * percent * otherSum : weight * (100 - percent) * newestSum,
  );
}

/** The same proportions in the smallest whole numbers, or near enough when those are too large. */
function withinBounds(weights: readonly number[]): readonly number[] {
  const divisor = weights.reduce(greatestCommonDivisor, 0);
  const smallest = weights.map((weight) => weight / divisor);
  const largest = smallest.reduce((most, weight) => Math.max(most, weight), 0);
  if (largest <= WEIGHT_MAX) return smallest;
  return smallest.map((weight) => (weight === 0 ? 0 : Math.max(1, Math.round((weight * WEIGHT_MAX) / largest))));
}

function greatestCommonDivisor(a: number, b: number): number {
  let [larger, smaller] = [a, b];
  while (smaller !== 0) [larger, smaller] = [smaller, larger % smaller];
  return larger;
}
