// Reads `pre_start`. A deploy makes a migration of each step, once it knows the service's image and mounts.
import type { Mount, ServiceSpec } from '@skep/contracts';
import { pinningOf, type PreStartStep, resolveReplicas, runsOneTask, stepNameOf, volumeScopeOf } from '@skep/objects';
import { toServiceSpec } from '../document-to-spec.ts';
import { toEntries } from './normalise-pairs.ts';
import type { ServiceEntry } from './service-networks.ts';
import type { StackInputs } from './stack-inputs.ts';
import type { StackNames } from './stack-names.ts';

export function toPreStartSteps(
  { service, report: parent }: ServiceEntry,
  spec: ServiceSpec,
  { names, inputs }: { readonly names: StackNames; readonly inputs: StackInputs },
): readonly PreStartStep[] | undefined {
  if (!service.pre_start?.length) return undefined;
  if (resolveReplicas(spec.mode) === 0) parent.warn(['pre_start'], 'runs although the service has no replicas.');
  const unshared = spec.task.container.mounts.filter((mount) => !mount.readOnly && !isShared(spec, mount));
  if (unshared.length > 0) {
    const targets = unshared.map(({ target }) => target).join(', ');
    parent.warn(
      ['pre_start'],
      `runs once, and tasks do not share what it writes to ${targets}. Mount a named, pinned volume there.`,
    );
  }
  return service.pre_start.map(({ per_replica: perReplica, image = '', ...step }, index) => {
    const report = parent.below(['pre_start', index]);
    const name = stepNameOf(spec, index + 1);
    if (perReplica === true) {
      const remedy = 'Remove the key to run the step once for the service, or run the command in the entrypoint';
      report.problem(['per_replica'], `true is not supported. ${remedy}.`);
    }
    if (image === '' && !step.command?.length)
      report.problem([], 'it would start the service itself. Set command or image.');
    if ([...names.services.values()].some((other) => other.name.toLowerCase() === name.toLowerCase())) {
      report.problem([], `its name in the cluster, ${name}, is already used by a service. Rename that service.`);
    }
    const environment = toEntries(step.environment, ['environment'], report).flatMap(([variable, text]) => {
      const value = text ?? inputs.variable(variable);
      return value === undefined ? [] : `${variable}=${value}`;
    });
    const read = toServiceSpec({ ...step, name, image: image || spec.task.container.image, environment }, {});
    report.addProblems(read.problems);
    const { args, env, user, dir, privileged } = read.spec.task.container;
    return { name, image, args, env, user, dir, ...(privileged && { privileged }) };
  });
}

function isShared(spec: ServiceSpec, mount: Mount): boolean {
  if (mount.type !== 'volume') return true;
  return pinningOf(spec, mount) !== 'ignores' && (volumeScopeOf(mount) === 'service' || runsOneTask(spec));
}
