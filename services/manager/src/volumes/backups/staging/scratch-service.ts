// A temporary copy of a service on an operation's staging volumes. It loads a dump, or proves restored data.

import type { ContainerSpec, Service, ServiceSpec, Task, VolumeOperation } from '@skep/contracts';
import {
  DEFAULT_ISOLATION,
  EMPTY_META,
  emptyPlacement,
  isTerminal,
  NO_HEALTH_CHECK,
  normaliseServiceSpec,
  OPERATION_LABEL,
  resolveStopGracePeriodMs,
  resolveUpdateConfig,
} from '@skep/objects';
import type { StoreAction } from '@skep/store';
import { isUnresolved } from '@skep/orchestration';
import { proposeChanges } from '../../../state/reconcile/propose-changes.ts';
import { Interruption, OperationFailure, SetupFailure } from '../../local-volumes/operation-errors.ts';
import type { OperationRun } from '../../local-volumes/operations/operation-run.ts';
import { STAGING_STATE } from '../../local-volumes/operations/operation-state.ts';
import { commandsOf } from '../recipes/policy-commands.ts';
import { restoredViewOf } from './restored-view.ts';
import { hostnameOfCopy } from './scratch-hostname.ts';
import { isolateMounts, removeViews, type ScratchData } from './scratch-mounts.ts';
import { waitEagerly } from '../commands/eager-wait.ts';
import { whyNotReady } from '../commands/task-commands.ts';
import { policyOf } from '../policies/volume-policies.ts';

/** For how long a server may still be starting, if neither a health check nor a recipe tells. */
export const SERVER_START_MS_MAX = 60_000;
/** For pulling the image, and for a database to initialise or recover itself. */
const START_WAIT_MS_MAX = 15 * 60_000;
const STOP_WAIT_MS_MAX = 15 * 60_000;
/** After a whole dump, a database has more to write at its end than its stop grace period was chosen for. */
const FLUSH_MS_MIN = 2 * 60_000;
const MONITOR_MS_MAX = 60_000;
const POLL_MS = 200;
const KILLED = 137;

/** A copy that runs. */
export interface Copy {
  readonly original: Service;
  readonly data: ScratchData;
  readonly task: Task;
  readonly hasHealthCheck: boolean;
  /** A health check or a recipe has shown that its server has started. */
  readonly isReady: boolean;
}

/** The copy did not stay healthy. The message has no remedy, because the data may not be the cause. */
export class UnhealthyCopy extends OperationFailure {
  /** The task's error and the end of its log. */
  readonly symptom: string;

  constructor(message: string, symptom: string) {
    super(message);
    this.symptom = symptom;
  }
}

/** The copy has no network and none of the node's devices but GPUs, so the original keeps running undisturbed. */
function scratchSpecOf(service: Service, operation: VolumeOperation, changes: Partial<ContainerSpec>): ServiceSpec {
  const { resources, logDriver } = service.spec.task;
  const { privileged, devices, isolation, ...container } = service.spec.task.container;
  const access = {
    ...(privileged === true && { capabilityAdd: ['ALL'], capabilityDrop: [] }),
    ...(devices && { devices: { ...devices, mappings: [], cgroupRules: [] } }),
    // In the host's namespaces, the copy would reach the live server's processes and shared memory.
    ...(isolation?.runtime && { isolation: { ...DEFAULT_ISOLATION, runtime: isolation.runtime } }),
  };
  const { reservations: _, ...limits } = resources ?? {};
  return normaliseServiceSpec({
    annotations: { name: nameOf(operation), labels: { [OPERATION_LABEL]: operation.id } },
    mode: { kind: 'replicated', replicas: 1 },
    task: {
      container: { ...container, ...access, labels: {}, ...changes },
      resources: limits,
      ...(logDriver && { logDriver }),
      restart: { condition: 'none', maxAttempts: 0, windowMs: 0 },
      placement: { ...emptyPlacement(), constraints: [`node.id==${operation.targetNodeId}`] },
      networks: [{ target: 'none', aliases: [] }],
      forceUpdate: 0,
    },
  });
}

/** Resolves once the copy runs, and has passed its health check and its recipe's test if it has them. */
export async function startScratchService(run: OperationRun, original: Service, data: ScratchData): Promise<Copy> {
  const { registryCredentials } = original;
  const view = restoredViewOf(run);
  const policies = run.operation.volumes.flatMap((name) => policyOf(view, name) ?? []);
  const { recipe } = commandsOf(policies.find((one) => one.service.id === original.id && one.policy.database)?.policy);
  // A recipe's load drops the databases that a health check may read.
  const unchecked: Partial<ContainerSpec> = recipe && data === 'empty' ? { health: NO_HEALTH_CHECK } : {};
  const mounts = await isolateMounts(run, original, data);
  const object: Service = {
    id: run.context.random.objectId(),
    meta: EMPTY_META,
    spec: scratchSpecOf(original, run.operation, {
      mounts,
      hostname: hostnameOfCopy(run.view, original, run.operation),
      ...unchecked,
    }),
    specVersion: 1,
    endpoint: { ports: [], virtualIps: [] },
    ...(registryCredentials && { registryCredentials }),
  };
  await propose(run, { action: 'create', kind: 'service', object });
  const hasSettled = ({ status }: Task): boolean => status.state === 'running' || isTerminal(status.state);
  const tasks = (): readonly Task[] => run.view.tasksOfService(object.id);
  await waitEagerly(run, () => tasks().some(hasSettled), START_WAIT_MS_MAX, POLL_MS);
  const task = tasks().find(hasSettled) ?? tasks()[0];
  if (task?.status.state !== 'running') throw await startFailure(run, original, task, data);
  const state = await run.node(task.nodeId).stateOf(task.status.container?.containerId ?? '');
  const hasHealthCheck = state?.hasHealthCheck === true;
  const copy = { original, data, task, hasHealthCheck, isReady: hasHealthCheck || recipe !== undefined };
  const problem = recipe && (await whyNotReady(run, task, recipe, START_WAIT_MS_MAX));
  if (problem === undefined) return copy;
  await mustKeepRunning(run, copy);
  throw new SetupFailure(`The database in a copy of the service "${original.spec.annotations.name}" ${problem}`);
}

/** Fails if the copy ends within that time, or by default within the original's monitor period. */
export async function mustKeepRunning(
  run: OperationRun,
  { original, task, data }: Copy,
  timeMs = Math.min(resolveUpdateConfig(original.spec.update).monitorMs, MONITOR_MS_MAX),
): Promise<void> {
  const current = (): Task | undefined => run.view.get('task', task.id);
  await run.waitUntil(() => current()?.status.state !== 'running', timeMs, POLL_MS);
  const state = await run.node(task.nodeId).stateOf(task.status.container?.containerId ?? '');
  if (current()?.status.state === 'running' && state?.isRunning === true) return;
  throw await startFailure(run, original, current(), data);
}

/** Stops a task that has loaded a dump. Fails if it had to be killed, because it may not have written the data. */
export async function finishScratchTask(run: OperationRun, task: Task): Promise<void> {
  const node = run.node(task.nodeId);
  const id = task.status.container?.containerId ?? '';
  const limitMs = Math.max(FLUSH_MS_MIN, resolveStopGracePeriodMs(task.spec));
  await node.stop(id, limitMs);
  const state = await node.stateOf(id);
  if (state === undefined) throw new Interruption('the container that loaded the dump was removed');
  if (state.exitCode !== KILLED || /^(SIG)?KILL$|^9$/.test(task.spec.container.stopSignal)) return;
  throw new OperationFailure(
    `The copy of the service that loaded the dump did not stop by itself within ${limitMs / 1000} s, or ran out of ` +
      'memory, so its data may be incomplete. The volume has not changed. Raise stop_grace_period, or make the ' +
      'program end on its stop signal, and try again.',
  );
}

/** Removes the copy and its views. Rejects until its container is gone. */
export async function removeScratch(run: OperationRun): Promise<void> {
  await removeScratchService(run);
  await removeViews(run);
}

export async function removeScratchService(run: OperationRun): Promise<void> {
  const service = run.view.byName('service', nameOf(run.operation));
  if (service !== undefined) await propose(run, { action: 'remove', kind: 'service', id: service.id });
}

/** Resolves when no container, not even a stopped one, has the staging volumes. */
export async function stopScratchService(run: OperationRun): Promise<void> {
  const { operation, view } = run;
  await removeScratchService(run);
  const isGone = (): boolean =>
    !view
      .tasksOnNode(operation.targetNodeId)
      .some((task) => task.serviceName === nameOf(operation) && !isUnresolved(view, task));
  if (await waitEagerly(run, isGone, STOP_WAIT_MS_MAX, POLL_MS)) return;
  throw new OperationFailure(
    `The copy of the service did not stop. Check node ${run.node(operation.targetNodeId).name}.`,
  );
}

/** The error for a copy that did not start. It quotes the end of the log, which is removed with the copy. */
async function startFailure(
  run: OperationRun,
  { spec }: Service,
  task: Task | undefined,
  data: ScratchData,
): Promise<Error> {
  const { operation } = run;
  if (task?.status.state === 'shutdown' || task?.status.state === 'orphaned' || task?.desiredState === 'remove') {
    return new Interruption('the copy of the service was stopped');
  }
  const containerId = task?.status.container?.containerId ?? '';
  const log = containerId === '' ? '' : await run.node(operation.targetNodeId).lastLinesOf(containerId);
  const reason = run.quote((task?.status.error || (task?.status.message ?? 'it was removed')).replace(/\.$/, ''));
  if (containerId === '' || task?.status.state === 'rejected') {
    return new SetupFailure(
      `A copy of the service "${spec.annotations.name}" could not be started: ${reason}. Correct that, and try again.`,
    );
  }
  const { volume, lacksFolder } = STAGING_STATE.read(operation);
  const what =
    data === 'empty' ? 'start on an empty volume and without a network' : 'stay healthy on the restored data';
  const symptom = `${reason}.${log && ` Its log ends with: ${run.quote(log)}.`}`;
  const problem = `A copy of the service "${spec.annotations.name}" did not ${what}: ${symptom}`;
  if (data !== 'empty')
    return new UnhealthyCopy(`${problem}${lacksFolder ? ' It lacked a mounted folder.' : ''}`, symptom);
  return new SetupFailure(
    `${problem} To get the dump as a file, run "swarmctl volume restore --from ${volume} NEW_VOLUME".`,
  );
}

function nameOf({ id, verifies }: VolumeOperation): string {
  return `skep-${verifies === true ? 'verify' : 'restore'}-${id}`;
}

async function propose({ context }: OperationRun, action: StoreAction): Promise<void> {
  if (await proposeChanges(context.store, [{ preconditions: [], actions: [action] }], context.logger)) return;
  throw new Interruption('the copy of the service could not be stored');
}
