import { atOnce, compareText, inSteps, type Steps } from '@skep/base';
import type { Service, Task } from '@skep/contracts';
import { compareTaskStates } from '@skep/objects';
import type { ChangeEvent, StoreView } from '@skep/store';

/**
 * Who has addresses in which network, and which services may lack something. Made from the store, then kept up by its
 * events, so that a run of the allocator costs as much as there is to do, however many tasks and services there are.
 */
export class NetworkUsers {
  private readonly tasks = new Map<string, Map<string, Task>>();
  /** Tasks that are to get their addresses. */
  private readonly waiting = new Map<string, Task>();
  private readonly services = new Map<string, Map<string, Service>>();
  /** Services that have to be looked at. */
  private readonly unsettled = new Set<string>();
  /** Services that have or want ports. */
  private readonly publishers = new Set<string>();

  static fromView(view: StoreView): NetworkUsers {
    return atOnce(NetworkUsers.build(view.list('service'), view.list('task')));
  }

  /** The same in steps, from lists of one version of the store. */
  static *build(services: readonly Service[], tasks: Iterable<Task>): Steps<NetworkUsers> {
    const users = new NetworkUsers();
    yield* inSteps(services, (service) => users.enterService(service));
    yield* inSteps(tasks, (task) => users.enterTask(task));
    return users;
  }

  /** To be called for every event of the store, in order. */
  follow(event: ChangeEvent): void {
    if (event.kind === 'task') {
      if (event.action === 'updated') this.leaveTask(event.previous);
      if (event.action === 'removed') this.leaveTask(event.object);
      else this.enterTask(event.object);
    } else if (event.kind === 'service') {
      if (event.action === 'updated') this.leaveService(event.previous);
      if (event.action === 'removed') this.leaveService(event.object);
      else this.enterService(event.object);
    } else if (mayUnsettle(event)) this.unsettleAll();
  }

  /** Services that may lack an address or a port, in no order. */
  servicesToCheck(view: StoreView): readonly Service[] {
    return [...this.unsettled].flatMap((id) => view.get('service', id) ?? []);
  }

  /** Services with ports, ordered by id. */
  publishingServices(view: StoreView): readonly Service[] {
    return [...this.publishers].sort(compareText).flatMap((id) => view.get('service', id) ?? []);
  }

  /** The service has all that it wants: it need not be looked at before it, or a network, has changed. */
  settle(serviceId: string): void {
    this.unsettled.delete(serviceId);
  }

  /** Tasks with an address in the network, ended ones too. */
  tasksIn(networkId: string): Iterable<Task> {
    return this.tasks.get(networkId)?.values() ?? [];
  }

  /** Tasks that wait for their addresses, in no order. */
  waitingTasks(): Iterable<Task> {
    return this.waiting.values();
  }

  /** Services with a virtual address in the network. */
  servicesIn(networkId: string): Iterable<Service> {
    return this.services.get(networkId)?.values() ?? [];
  }

  private enterTask(task: Task): void {
    if (waitsForAddresses(task)) this.waiting.set(task.id, task);
    for (const { networkId } of task.networks) put(this.tasks, networkId, task);
  }

  private leaveTask(task: Task): void {
    this.waiting.delete(task.id);
    for (const { networkId } of task.networks) drop(this.tasks, networkId, task.id);
  }

  private unsettleAll(): void {
    for (const group of this.services.values()) for (const id of group.keys()) this.unsettled.add(id);
  }

  private enterService(service: Service): void {
    this.unsettled.add(service.id);
    if (service.endpoint.ports.length + (service.spec.endpoint?.ports.length ?? 0) > 0) this.publishers.add(service.id);
    for (const { networkId } of service.endpoint.virtualIps) put(this.services, networkId, service);
  }

  private leaveService(service: Service): void {
    this.unsettled.delete(service.id);
    this.publishers.delete(service.id);
    for (const { networkId } of service.endpoint.virtualIps) drop(this.services, networkId, service.id);
  }
}

/** Whether the allocator owes the task anything. */
export function waitsForAddresses({ status, desiredState }: Task): boolean {
  return status.state === 'new' && compareTaskStates(desiredState, 'running') <= 0;
}

/** Whether addresses that services have may have gone with it. */
function mayUnsettle(event: ChangeEvent): boolean {
  if (event.kind === 'cluster') return true;
  if (event.kind !== 'network' || event.action === 'created') return false;
  return event.action === 'removed' || event.object.subnet !== event.previous.subnet;
}

function put<T extends { readonly id: string }>(groups: Map<string, Map<string, T>>, key: string, object: T): void {
  const group = groups.get(key);
  if (group === undefined) groups.set(key, new Map([[object.id, object]]));
  else group.set(object.id, object);
}

function drop<T>(groups: Map<string, Map<string, T>>, key: string, id: string): void {
  const group = groups.get(key);
  if (group?.delete(id) === true && group.size === 0) groups.delete(key);
}
