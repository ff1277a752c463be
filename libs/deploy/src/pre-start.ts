// Each pre_start step is a migration: a service that runs once, and that the next step or the service waits for.
import type { Mount, ServiceSpec } from '@skep/contracts';
import {
  ANY_PLATFORM_LABEL,
  emptyPlacement,
  IMAGE_FROM_LABEL,
  type PreStartStep,
  STACK_LABEL,
  stackOfSpec,
  STEP_OF_LABEL,
  toSideTask,
  UPGRADE_LABELS,
} from '@skep/objects';
import type { DesiredService } from './desired-state.ts';

/** The labels that a step inherits, having none of its own. They decide which images a service may run. */
const IMAGE_LABELS = [ANY_PLATFORM_LABEL, IMAGE_FROM_LABEL, ...Object.values(UPGRADE_LABELS)];

/** The service's steps, and then the service. Its own image must be resolved, and `resolve` does that for others. */
export async function withPreStartSteps(
  service: DesiredService,
  resolve: (step: DesiredService) => Promise<DesiredService>,
): Promise<readonly DesiredService[]> {
  const { spec, modePlace, keepsDigest = false, preStart = [] } = service;
  if (preStart.length === 0) return [service];
  const own = spec.dependsOn?.services ?? [];
  const steps: DesiredService[] = [];
  let awaited = own.map(({ restart: _, ...dependency }) => dependency);
  for (const step of preStart) {
    const stepSpec = { ...toStepSpec(spec, step), ...(awaited.length > 0 && { dependsOn: { services: awaited } }) };
    steps.push(step.image ? await resolve({ spec: stepSpec, modePlace, keepsDigest }) : { ...service, spec: stepSpec });
    awaited = [...awaited, { service: step.name, condition: 'completed' }];
  }
  // It waits for every step, because a later one that has not changed stays completed while an earlier one runs again.
  return [...steps, { ...service, spec: { ...spec, dependsOn: { services: [...own, ...awaited.slice(own.length)] } } }];
}

/** As in Compose, a step has neither the service's entrypoint nor the limits that would keep root from a chown. */
function toStepSpec(parent: ServiceSpec, { name, image, env, user, dir, ...own }: PreStartStep): ServiceSpec {
  const { container: inherited, placement = emptyPlacement(), ...task } = toSideTask(parent.task, env);
  const { privileged: _, imageId, ...container } = inherited;
  const withParentName = (mount: Mount): Mount => ({
    ...mount,
    source: mount.source.replace(/\{\{\s*\.Service\.Name\s*\}\}/g, parent.annotations.name),
  });
  const imageLabels = Object.entries(parent.annotations.labels).filter(([key]) => IMAGE_LABELS.includes(key));
  return {
    annotations: {
      name,
      labels: {
        ...Object.fromEntries(imageLabels),
        [STACK_LABEL]: stackOfSpec(parent) ?? '',
        [STEP_OF_LABEL]: parent.annotations.name,
      },
    },
    mode: { kind: 'replicated', replicas: 1 },
    task: {
      ...task,
      placement: image ? { ...placement, platforms: [] } : placement,
      container: {
        ...container,
        ...own,
        ...(image ? { image, user } : { user: user || container.user, ...(imageId !== undefined && { imageId }) }),
        ...{ command: [], capabilityDrop: [], readOnly: false },
        dir: dir || container.dir,
        mounts: container.mounts.map(withParentName),
      },
    },
  };
}
