import { RpcError } from '@skep/ports';

/** Containers that are not tasks, in networks of the cluster, of one node: more than an engine sensibly runs. */
export const CONTAINER_ATTACHMENTS_MAX = 1_000;
/** Measures in one report; the contract's bound. */
export const USAGES_MAX = 1_000;
/** Statuses in one batch; the contract's bound. */
export const TASK_STATUSES_MAX = 10_000;
/** The most tasks that a worker may report as retained; the contract's limit. */
export const RETAINED_TASKS_MAX = 10_000;
/** The most secrets and configs that a worker may report as retained; the contract's limit. */
export const RETAINED_FILES_MAX = 10_000;
/** The most networks that a worker may report as retained; the contract's limit. */
export const RETAINED_NETWORKS_MAX = 10_000;

/** A worker that sends more than the contract allows loses its session. */
export function refuseMore(what: string, count: number, max: number): void {
  if (count > max) throw new RpcError('invalid-argument', `The message has ${count} ${what}; the limit is ${max}.`);
}
