import type { ControlMethods } from '@skep/contracts';
import type { RpcClient } from '@skep/ports';

type Verb = 'create' | 'get' | 'update' | 'remove';
type Kind = 'Service' | 'Network' | 'Volume' | 'Secret' | 'Config';

/** The Control methods that this library calls. All are unary. */
export type Control = Pick<
  RpcClient<ControlMethods>,
  `${Verb}${Kind}` | `list${Kind | 'Task' | 'Node'}s` | 'getTask' | 'planChanges' | 'getCluster'
>;

/** Deadline for requests that need at most one Raft round. A manager without a leader fails sooner. */
const REQUEST_DEADLINE_MS = 20_000;

/** A dry run on a large cluster takes longer than an ordinary read. */
export const PLAN_DEADLINE_MS = 2 * REQUEST_DEADLINE_MS;

/** Call options for pages and single requests. */
export const READ = { deadlineMs: REQUEST_DEADLINE_MS } as const;
