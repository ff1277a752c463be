import type { StacksMethods, Task } from '@skep/contracts';
import { durationText, STACK_LABEL } from '@skep/objects';
import type { RpcClient } from '@skep/ports';
import { type Control, READ } from './control/control.ts';
import { failedWith } from './control/failed-call.ts';
import { fileMethods } from './control/file-objects.ts';
import { listNodes, listTasks } from './control/listing.ts';
import { listRevisions, type Stacks } from './deploy-turn.ts';
import { FILE_KINDS, type Inventory, readInventory } from './inventory.ts';
import { type Named, nameOf, stackOf } from './members.ts';
import { DeployError, type Problem, refused } from './problems.ts';
import type { OnStep } from './steps.ts';

/** How long a task may take to go, on top of its stop grace period. */
const REMOVAL_TIMEOUT_MS = 60_000;
const POLL_PERIOD_MS = 200;

export interface RemovalOptions {
  readonly onStep: OnStep;
  readonly stacks?: Stacks & Pick<RpcClient<StacksMethods>, 'getMaintenance' | 'setMaintenance'>;
  /** Does not wait for tasks, and leaves the networks that they still use. */
  readonly detach?: boolean;
  /** Stacks that count as found even without any object, as when only their volumes are left. */
  readonly known?: readonly string[];
  readonly clock: { monotonicMs(): number; sleep(durationMs: number): Promise<void> };
  /** Asks a node's engine. A worker removes a container shortly after its task is gone. */
  readonly hasContainer?: (nodeId: string, containerId: string) => Promise<boolean>;
}

/**
 * Removes stacks with their services, maintenance, secrets, configs and networks. All services go first, because one
 * stack may use another's objects. Throws DeployError with what remains.
 */
export async function removeStacks(control: Control, names: readonly string[], options: RemovalOptions): Promise<void> {
  const { onStep, detach = false } = options;
  const stacks = new Set(names);
  for (const stack of stacks) await waitUntilStill(stack, options);
  const inventory = await readInventory(control);
  const own = <T extends Named>(objects: Iterable<T>): readonly T[] =>
    [...objects].filter((one) => isAmong(stacks, stackOf(one)));
  const services = own(inventory.services.values());
  const resources = [...FILE_KINDS, 'network' as const].flatMap((kind) =>
    own<Named & { readonly id: string }>(inventory[kind]).map((object) => ({ kind, object })),
  );
  const inMaintenance: string[] = [];
  for (const stack of stacks) if (await isInMaintenance(stack, options)) inMaintenance.push(stack);
  const found = new Set([
    ...services.map(stackOf),
    ...resources.map(({ object }) => stackOf(object)),
    ...inMaintenance,
    ...(options.known ?? []),
  ]);
  const unknown = [...stacks].filter((stack) => !found.has(stack));
  if (unknown.length > 0) {
    const outcome = stacks.size > 1 ? ', so nothing was removed' : '';
    throw new DeployError(
      unknown.map((stack) =>
        refused(`Stack "${stack}" was not found${outcome}. List stacks with "swarmctl stack ls".`),
      ),
    );
  }
  // Listed first, because a task that has already stopped is deleted at once, before its container is.
  const tasksBefore = detach ? [] : await listStackTasks(control, stacks, inventory);
  for (const service of services) {
    await control.removeService({ reference: service.id }, READ).catch((error: unknown) => {
      // The leader has just removed a retiring service.
      if (!failedWith(error, 'not-found')) throw error;
    });
    onStep({ kind: 'service', name: nameOf(service), action: 'removed' });
  }
  // After the services, so that no visitor reaches them in between.
  for (const stack of inMaintenance) {
    await options.stacks?.setMaintenance({ stack }, READ);
    onStep({ kind: 'maintenance', name: stack, action: 'removed' });
  }
  const problems: Problem[] = [];
  if (!detach) {
    const tasks = [...tasksBefore, ...(await listStackTasks(control, stacks, inventory))];
    problems.push(...(await waitForTasks(control, new Map(tasks.map((task) => [task.id, task])).values(), options)));
  }
  const endsAtMs = options.clock.monotonicMs() + (detach || problems.length > 0 ? 0 : REMOVAL_TIMEOUT_MS);
  for (const { kind, object } of resources) {
    const [id, name] = [object.id, nameOf(object)];
    let refusal = '';
    const tryRemove = async (): Promise<boolean> => {
      try {
        await (kind === 'network'
          ? control.removeNetwork({ reference: id }, READ)
          : fileMethods(control, kind).remove(id));
        return true;
      } catch (error) {
        if (!failedWith(error, 'failed-precondition')) throw error;
        refusal = (error as Error).message;
        return false;
      }
    };
    if (await poll(tryRemove, endsAtMs, options)) onStep({ kind, name, action: 'removed' });
    else if (detach && kind === 'network') {
      onStep({ kind: 'warning', message: `network ${name} is still in use. Remove the stack again to remove it.` });
    } else problems.push(refused(refusal));
  }
  if (problems.length > 0) throw new DeployError(problems);
}

/** A deploy or rollback that is still writing would create services again. */
async function waitUntilStill(stack: string, options: RemovalOptions): Promise<void> {
  const isStill = async (): Promise<boolean> => (await listRevisions(options.stacks, stack))[0]?.state !== 'applying';
  if (await isStill()) return;
  const busy = `Stack "${stack}" is being deployed or rolled back`;
  options.onStep({ kind: 'warning', message: `${busy}. Waiting up to ${durationText(REMOVAL_TIMEOUT_MS)} for that.` });
  if (await poll(isStill, options.clock.monotonicMs() + REMOVAL_TIMEOUT_MS, options)) return;
  const remedy = `Wait for its end, or run "swarmctl stack cancel ${stack}".`;
  throw new DeployError([refused(`${busy}, so nothing was removed. ${remedy}`)]);
}

function isAmong(stacks: ReadonlySet<string>, stack: string | undefined): boolean {
  return stack !== undefined && stacks.has(stack);
}

async function isInMaintenance(stack: string, { stacks }: RemovalOptions): Promise<boolean> {
  return (await stacks?.getMaintenance({ stack, versionIndex: 0 }, READ))?.enabled === true;
}

/** Includes the tasks of services that were removed earlier. */
async function listStackTasks(
  control: Control,
  stacks: ReadonlySet<string>,
  { services }: Inventory,
): Promise<readonly Task[]> {
  const owners = new Map([...services.values()].map((service) => [service.id, stackOf(service)]));
  return (await listTasks(control, {})).filter(({ serviceId, spec }) =>
    isAmong(stacks, owners.has(serviceId) ? owners.get(serviceId) : spec.container.labels[STACK_LABEL]),
  );
}

async function waitForTasks(
  control: Control,
  tasks: Iterable<Task>,
  options: RemovalOptions,
): Promise<readonly Problem[]> {
  const startMs = options.clock.monotonicMs();
  const { nodes } = await listNodes(control);
  const down = new Set(nodes.filter(({ status }) => status.state === 'down').map(({ id }) => id));
  const problems: Problem[] = [];
  for (let task of tasks) {
    const name = `task ${task.id} of service ${task.serviceName}`;
    if (down.has(task.nodeId)) {
      options.onStep({ kind: 'warning', message: `${name} is on a node that is down, and stops when that returns.` });
      continue;
    }
    const isGone = async (): Promise<boolean> => {
      try {
        ({ task } = await control.getTask({ reference: task.id }, READ));
        return false;
      } catch (error) {
        if (!failedWith(error, 'not-found')) throw error;
      }
      const containerId = task.status.container?.containerId ?? '';
      return containerId === '' || (await options.hasContainer?.(task.nodeId, containerId)) !== true;
    };
    const endsAtMs = startMs + REMOVAL_TIMEOUT_MS + (task.spec.container.stopGracePeriodMs ?? 0);
    if (await poll(isGone, endsAtMs, options)) continue;
    problems.push(refused(`The ${name} was not removed in time. Check its node with "swarmctl node ls".`));
  }
  return problems;
}

/** Tries at least once. False if the time ran out. */
async function poll(isDone: () => Promise<boolean>, endsAtMs: number, { clock }: RemovalOptions): Promise<boolean> {
  while (!(await isDone())) {
    if (clock.monotonicMs() >= endsAtMs) return false;
    await clock.sleep(POLL_PERIOD_MS);
  }
  return true;
}
