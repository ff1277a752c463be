// Which work must never run beside a copy of itself.
import type { DependencyCondition, Service, ServiceSpec, Task } from '@skep/contracts';
import { routesOf } from '../networks/routes.ts';
import { isJob, resolveDependencies, resolveRestartPolicy } from '../specs/defaults.ts';
import { OPERATION_LABEL, runsOneTask } from '../volumes/local-volumes.ts';
import { resolveJobSchedule } from './job-schedule.ts';
import { endsWithMigration, hasMigrationName, looksLikeSetUpStep } from './set-up-step.ts';
import { isOneOffContainer } from './side-task.ts';
import { STACK_LABEL, stackOfSpec } from './stack.ts';

/** `renamed` has the services that another one waits for, because it may be their work under a new name. */
type AwaitedNames = Readonly<Record<DependencyCondition | 'renamed', ReadonlySet<string>>>;

/** The part of the store that these rules read. */
export interface RunView {
  list(kind: 'service'): readonly Service[];
  tasksOfService(serviceId: string): readonly Task[];
}

/** The store gives the same list of services until one of them changes. */
const AWAITED_NAMES = new WeakMap<readonly Service[], AwaitedNames>();

/** Whether the service is a migration, may not be retried, or has a schedule whose runs may not overlap. */
export function isSingleRun(view: RunView, service: Service): boolean {
  const services = view.list('service');
  const { mode, schedule, task } = service.spec;
  if (schedule !== undefined && resolveJobSchedule(schedule).concurrency !== 'allow') return true;
  if (isMigration(service, services)) return true;
  const { condition } = resolveRestartPolicy(task);
  // Its dependents now wait for the new name.
  if (condition !== 'any' && awaitedNames(services).renamed.has(service.spec.annotations.name)) return true;
  if (condition === 'any' || (!isJob(mode) && isServer(view, service))) return false;
  return condition === 'none' || isSetUpStep(service.spec);
}

/** Whether a service that runs once is known to end. One that merely has `restart: "no"` may be a worker. */
export function endsByItself(service: Service, services: readonly Service[]): boolean {
  return isJob(service.spec.mode) || isMigration(service, services) || isSetUpStep(service.spec);
}

/** Like `endsByItself`, but also true if one of its tasks has completed. */
export function isKnownToEnd(view: RunView, service: Service): boolean {
  if (endsByItself(service, view.list('service'))) return true;
  return view.tasksOfService(service.id).some(({ status }) => status.state === 'complete');
}

/**
 * What a service is if it may not start again after an interruption: work that ends, or `unknown`, which may also be a
 * worker. Undefined if it may start again.
 */
export function unrepeatableKindOf(view: RunView, service: Service): 'ends' | 'unknown' | undefined {
  const { task, onNodeDown } = service.spec;
  if (resolveRestartPolicy(task).condition !== 'none' || onNodeDown?.action === 'replace') return undefined;
  if (!isSingleRun(view, service)) return undefined;
  if (isKnownToEnd(view, service)) return 'ends';
  return view.tasksOfService(service.id).some(({ status }) => status.observations?.listens) ? undefined : 'unknown';
}

/** Whether a new service is no server, and may do the work of a removed service's task, under another name. */
export function mayContinue(view: RunView, service: Service, { spec: former }: Task): boolean {
  const [own, other] = [service.spec.task.container, former.container];
  const stack = stackOfSpec(service.spec);
  if (stack === undefined || other.labels[STACK_LABEL] !== stack || [own, other].some(isOneOffContainer)) return false;
  if (resolveRestartPolicy(former).condition === 'any') return false;
  return isSingleRun(view, service) || !isServer(view, service);
}

/** Work that is spread over several tasks is made to run beside itself. */
function isSetUpStep(spec: ServiceSpec): boolean {
  return !spec.mode.kind.startsWith('global') && runsOneTask(spec) && !spec.schedule && looksLikeSetUpStep(spec);
}

/** Whether one of `services` waits for the service to complete, or did so until a rollback. */
export function isMigration(service: Service, services: readonly Service[]): boolean {
  const { spec, specVersion, migrationSpecVersion } = service;
  if (resolveRestartPolicy(spec.task).condition === 'any') return false;
  return migrationSpecVersion === specVersion || awaitedNames(services).completed.has(spec.annotations.name);
}

/** A short `depends_on` names servers and migrations alike, so only the service's tasks can tell which it is. */
export function mayBeServer(service: Service, services: readonly Service[]): boolean {
  const { mode, annotations } = service.spec;
  if (isJob(mode) || isMigration(service, services) || isSetUpStep(service.spec)) return false;
  return awaitedNames(services).started.has(annotations.name);
}

/** Compose files also give servers `restart: "no"`, and those must fail over. A restore's scratch copy is one too. */
export function isServer(view: RunView, service: Service): boolean {
  const { spec } = service;
  return (
    isExposed(spec) ||
    isServerByHealth(view, service) ||
    spec.onNodeDown?.action === 'replace' ||
    OPERATION_LABEL in spec.annotations.labels ||
    awaitedNames(view.list('service')).healthy.has(spec.annotations.name)
  );
}

/**
 * A migration often inherits its application's health check, through a YAML anchor or `extends`. So a service that may
 * complete must also have listened. Workers of earlier releases report only that it has passed the check.
 */
function isServerByHealth(view: RunView, { id, spec }: Service): boolean {
  const [test = 'NONE'] = spec.task.container.health?.test ?? [];
  if (test === 'NONE' || (isSetUpStep(spec) && (hasMigrationName(spec) || endsWithMigration(spec)))) return false;
  if (resolveRestartPolicy(spec.task).condition === 'any') return true;
  return view.tasksOfService(id).some(({ status }) => status.observations?.listens ?? status.state === 'running');
}

/** Whether the service has a published port or a route. */
export function isExposed(spec: ServiceSpec): boolean {
  return (spec.endpoint?.ports.length ?? 0) > 0 || routesOf(spec).length > 0;
}

function awaitedNames(services: readonly Service[]): AwaitedNames {
  const known = AWAITED_NAMES.get(services);
  if (known !== undefined) return known;
  const formerIds = new Set(services.flatMap(({ runOrder }) => runOrder?.afterServiceIds ?? []));
  const renamed = new Set(services.flatMap(({ id, spec }) => (formerIds.has(id) ? spec.annotations.name : [])));
  const names = { started: new Set<string>(), healthy: new Set<string>(), completed: new Set<string>(), renamed };
  for (const { service, condition } of services.flatMap(({ spec }) => resolveDependencies(spec))) {
    names[condition].add(service);
  }
  AWAITED_NAMES.set(services, names);
  return names;
}
