import type { Isolation, Node, ServiceSpec } from '@skep/contracts';
import { deepEqual } from '../specs/spec-equality.ts';

export const DEFAULT_ISOLATION: Isolation = { hostPid: false, hostIpc: false, runtime: '' };

export function withIsolation(spec: ServiceSpec, isolation: Isolation | undefined): ServiceSpec {
  const { isolation: _, ...container } = spec.task.container;
  return { ...spec, task: { ...spec.task, container: { ...container, ...(isolation && { isolation }) } } };
}

/** The spec with the stored `isolation` if it gives none. Only an explicit default removes the field. */
export function withRequestedIsolation(spec: ServiceSpec, stored: ServiceSpec | undefined): ServiceSpec {
  const isolation = spec.task.container.isolation ?? stored?.task.container.isolation;
  if (isolation === undefined) return spec;
  return withIsolation(spec, deepEqual(isolation, DEFAULT_ISOLATION) ? undefined : isolation);
}

/** An engine also takes the name of any containerd shim on its PATH, such as io.containerd.kata.v2, and lists none. */
export function offersRuntime({ description }: Node, runtime: string): boolean {
  return runtime.includes('.') || description?.engine.runtimes?.names.includes(runtime) === true;
}
