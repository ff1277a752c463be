// One-off runs and pre_start steps run a command in a service's surroundings, without being one of its replicas.
import type { ContainerSpec, HealthConfig, Service, ServiceSpec, TaskSpec } from '@skep/contracts';
import { emptyPlacement } from '../specs/empty-specs.ts';
import { NAME_LENGTH_MAX } from '../validation/text-check.ts';
import { API_SOCKET_LABEL } from './api-socket.ts';
import { STACK_LABEL } from './stack.ts';

/** Compose's label for the container of a one-off run, whose value is then "True". */
export const ONE_OFF_LABEL = 'com.docker.compose.oneoff';

/** On the service of a `swarmctl run` that removes it as soon as its container has ended. */
export const ATTACHED_RUN_LABEL = 'com.skep.attached-run';

/** On the service of a pre_start step: the name of the service that waits for it. */
export const STEP_OF_LABEL = 'com.skep.step-of';

/** What a pre_start step sets itself. An empty text leaves a setting to the service. */
export interface PreStartStep extends Pick<ContainerSpec, 'image' | 'args' | 'env' | 'user' | 'dir' | 'privileged'> {
  /** The name of the step's own service. */
  readonly name: string;
}

export const NO_HEALTH_CHECK: HealthConfig = {
  test: ['NONE'],
  intervalMs: 0,
  timeoutMs: 0,
  startPeriodMs: 0,
  startIntervalMs: 0,
  retries: 0,
};

/**
 * The task without the names and labels that would bring it requests, and without its health check and restarts. It
 * reserves nothing, because it must fit beside the service on the node of their data. `env` overrides its variables.
 */
export function toSideTask(task: TaskSpec, env: readonly string[]): TaskSpec {
  const { container, placement = emptyPlacement() } = task;
  const { reservations: _, ...resources } = task.resources ?? {};
  const labels = Object.entries(container.labels).filter(([name]) => [STACK_LABEL, API_SOCKET_LABEL].includes(name));
  const variables = new Map([...container.env, ...env].map((line) => [line.split('=', 1)[0], line]));
  return {
    ...task,
    container: {
      ...container,
      env: [...variables.values()],
      labels: Object.fromEntries(labels),
      hostname: '',
      health: NO_HEALTH_CHECK,
      tty: false,
      openStdin: false,
    },
    resources,
    restart: { condition: 'none', maxAttempts: 0, windowMs: 0 },
    placement: { ...emptyPlacement(), constraints: placement.constraints, platforms: placement.platforms },
    networks: task.networks.map(({ target }) => ({ target, aliases: [] })),
    forceUpdate: 0,
  };
}

/** Whether the service is the job of a one-off run. It has its stack's label, but is in no file and no revision. */
export function isOneOff({ spec }: { readonly spec: ServiceSpec }): boolean {
  return spec.oneOffOf !== undefined;
}

/** Whether it is a one-off run that only waits for its removal. */
export function isEndedRun(service: Service): boolean {
  return isOneOff(service) && service.jobStatus?.runs[0]?.endedAtMs !== undefined;
}

/** Whether it is a one-off run of its service's own program, and so counts as a server of its data. */
export function isExclusiveRun(service: { readonly spec: ServiceSpec }): boolean {
  return isOneOff(service) && service.spec.annotations.name.endsWith('-run');
}

/** Steps are counted from 1. */
export function stepNameOf({ annotations }: ServiceSpec, position: number): string {
  return `${annotations.name}-pre-start-${position}`;
}

export function isAttachedRun({ spec }: { readonly spec: ServiceSpec }): boolean {
  return ATTACHED_RUN_LABEL in spec.annotations.labels;
}

export function isPreStartStep({ spec }: { readonly spec: ServiceSpec }): boolean {
  return STEP_OF_LABEL in spec.annotations.labels;
}

export function isOneOffContainer({ labels }: { readonly labels: Readonly<Record<string, string>> }): boolean {
  return labels[ONE_OFF_LABEL] === 'True';
}

/**
 * The name of a one-off run's job. A run of the service's own program has no `id`. Names are unique, so there is only
 * one such run, and the service can look it up.
 */
export function oneOffNameOf({ annotations }: ServiceSpec, id?: string): string {
  const suffix = id === undefined ? '-run' : `-run-${id}`;
  return annotations.name.slice(0, NAME_LENGTH_MAX - suffix.length) + suffix;
}
