import { parseArgs } from 'node:util';
import { PLANE_MUTATIONS } from './control-plane/plane-mutations.ts';
import type { Mutation } from './mutation-tools.ts';
import { MUTATIONS } from './mutations.ts';

/** What `npm run simulate` is asked for. */
export interface SimulationRequest {
  /** The first seed. */
  readonly first: number;
  /** How many seeds; undefined: one, told of at length. */
  readonly count: number | undefined;
  readonly isTraced: boolean;
  readonly isControlPlane: boolean;
  /** Whether to find out how soon deliberate bugs are found: `mutation`, or all. */
  readonly isHunt: boolean;
  readonly mutation: Mutation | undefined;
}

/** The deliberate bugs of either kind of run. */
export function mutationsOf(isControlPlane: boolean): readonly Mutation[] {
  return isControlPlane ? PLANE_MUTATIONS : MUTATIONS;
}

/** Reads the arguments. Throws an Error of one sentence for what cannot be meant. */
export function parseCommandLine(args: readonly string[]): SimulationRequest {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seed: { type: 'string', default: '1' },
      seeds: { type: 'string' },
      trace: { type: 'boolean', default: false },
      mutations: { type: 'boolean', default: false },
      mutation: { type: 'string' },
      'control-plane': { type: 'boolean', default: false },
    },
  });
  const isControlPlane = values['control-plane'];
  return {
    first: toCount(values.seed, 'seed'),
    count: values.seeds === undefined ? undefined : toCount(values.seeds, 'seeds'),
    isTraced: values.trace,
    isControlPlane,
    isHunt: values.mutations,
    mutation: values.mutation === undefined ? undefined : findMutation(values.mutation, isControlPlane),
  };
}

function toCount(text: string, option: string): number {
  const count = Number(text);
  if (Number.isSafeInteger(count) && count > 0) return count;
  throw new Error(`Invalid value "${text}" for --${option}. Use a positive integer.`);
}

/** A name with a slip in it must not pass for a program without the bug. */
function findMutation(name: string, isControlPlane: boolean): Mutation {
  const mutation = mutationsOf(isControlPlane).find((one) => one.name === name);
  if (mutation !== undefined) return mutation;
  const where = isControlPlane ? 'with' : 'without';
  throw new Error(
    `Unknown mutation "${name}" ${where} --control-plane. See docs/internals/simulation.md for the list.`,
  );
}
