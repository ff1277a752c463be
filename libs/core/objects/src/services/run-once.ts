// Which work must never run beside a copy of itself. Only specs decide that. See decision 44.
import type { DependencyCondition, Service, ServiceSpec, Task } from '@skep/contracts';
import { routesOf } from '../networks/routes.ts';
import { isJob, resolveDependencies, resolveRestartPolicy } from '../specs/defaults.ts';
import { OPERATION_LABEL } from '../volumes/local-volumes.ts';
import { resolveJobSchedule } from './job-schedule.ts';
import { isOneOffContainer } from './side-task.ts';
import { STACK_LABEL, stackOfSpec } from './stack.ts';

/** A stored service, or one of a file. */
type Declared = Pick<Service, 'spec'> & Partial<Pick<Service, 'specVersion' | 'migrationSpecVersion'>>;
type AwaitedNames = Readonly<Record<DependencyCondition, ReadonlySet<string>>>;

/** The store gives the same list of services until one of them changes. */
const AWAITED_NAMES = new WeakMap<readonly Declared[], AwaitedNames>();

/** `spec.runOnce`, or its default. `services` include those that may depend on this one. */
export function runsOnce(service: Declared, services: readonly Declared[]): boolean {
  const { spec } = service;
  if (spec.runOnce !== undefined) return spec.runOnce;
  if (spec.schedule !== undefined && resolveJobSchedule(spec.schedule).concurrency !== 'allow') return true;
  if (isMigration(service, services)) return true;
  return resolveRestartPolicy(spec.task).condition === 'none' && (isJob(spec.mode) || !isServer(spec, services));
}

/** Whether the service stays down after a drain, a reboot or another interruption. */
export function isUnrepeatable(service: Service, services: readonly Service[]): boolean {
  const { task, onNodeDown } = service.spec;
  if (resolveRestartPolicy(task).condition !== 'none' || onNodeDown?.action === 'replace') return false;
  return runsOnce(service, services);
}

/** Whether the service is a job, or runs once. */
export function endsByItself(service: Service, services: readonly Service[]): boolean {
  return isJob(service.spec.mode) || runsOnce(service, services);
}

/** Whether a service that runs once may be doing the work of a removed service's task, under another name. */
export function mayContinue({ spec }: Service, { spec: former }: Task): boolean {
  const [own, other] = [spec.task.container, former.container];
  const stack = stackOfSpec(spec);
  if (stack === undefined || other.labels[STACK_LABEL] !== stack || [own, other].some(isOneOffContainer)) return false;
  return resolveRestartPolicy(former).condition !== 'any';
}

/** Whether one of `services` waits for the service to complete, or did so until a rollback. */
export function isMigration(service: Declared, services: readonly Declared[]): boolean {
  const { spec, specVersion, migrationSpecVersion } = service;
  if (resolveRestartPolicy(spec.task).condition === 'any') return false;
  const wasAwaited = migrationSpecVersion !== undefined && migrationSpecVersion === specVersion;
  return wasAwaited || awaitedNames(services).completed.has(spec.annotations.name);
}

/** Whether the service has a published port or a route. */
export function isExposed(spec: ServiceSpec): boolean {
  return (spec.endpoint?.ports.length ?? 0) > 0 || routesOf(spec).length > 0;
}

/** Compose files also give servers `restart: "no"`, and those must fail over. A restore's scratch copy is one too. */
function isServer(spec: ServiceSpec, services: readonly Declared[]): boolean {
  return (
    isExposed(spec) ||
    spec.onNodeDown?.action === 'replace' ||
    OPERATION_LABEL in spec.annotations.labels ||
    awaitedNames(services).healthy.has(spec.annotations.name)
  );
}

function awaitedNames(services: readonly Declared[]): AwaitedNames {
  const known = AWAITED_NAMES.get(services);
  if (known !== undefined) return known;
  const names = { started: new Set<string>(), healthy: new Set<string>(), completed: new Set<string>() };
  for (const { service, condition } of services.flatMap(({ spec }) => resolveDependencies(spec))) {
    names[condition].add(service);
  }
  AWAITED_NAMES.set(services, names);
  return names;
}
