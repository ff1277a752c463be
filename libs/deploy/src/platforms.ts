// A Compose file's `platform` becomes a constraint, unless the service could then not run or would repeat its work.
import type { Node, Service, ServiceSpec, Task } from '@skep/contracts';
import { canonicalArchitecture, emptyPlacement, isJob, meetsConstraintsOf, positionOfTask } from '@skep/objects';
import type { Control } from './control/control.ts';
import { listNodes, listTasks } from './control/listing.ts';
import type { DesiredService } from './desired-state.ts';
import { keyOf, nameOf, servicesByKey } from './members.ts';

/** By service name, why its platform is left out. The reason is empty if that makes no difference. */
export async function findIgnoredPlatforms(
  control: Control,
  services: readonly DesiredService[],
  listed?: { readonly nodes: readonly Node[]; readonly services: ReadonlyMap<string, Service> },
): Promise<ReadonlyMap<string, string>> {
  const asking = services.filter(({ architecture }) => architecture !== undefined);
  if (asking.length === 0) return new Map();
  const [{ nodes }, current] = await Promise.all([
    listed ?? listNodes(control),
    listed?.services ?? servicesByKey(control),
  ]);
  const ids = asking.flatMap((service) => current.get(keyOf(service))?.id ?? []);
  const tasks = ids.length === 0 ? [] : await listTasks(control, { services: ids });
  return new Map(
    asking.flatMap((service) => {
      const why = whyIgnored(service, current.get(keyOf(service)), nodes, tasks);
      return why === undefined ? [] : [[nameOf(service), why] as const];
    }),
  );
}

function whyIgnored(
  { spec, architecture = '' }: DesiredService,
  current: Service | undefined,
  nodes: readonly Node[],
  tasks: readonly Task[],
): string | undefined {
  if (current?.spec.task.placement?.constraints.includes(constraintOf(architecture))) return undefined;
  const eligible = nodes.filter((node) => node.description?.engine.version && meetsConstraintsOf(spec.task, node));
  const others = eligible.filter(
    ({ description }) => canonicalArchitecture(description?.platform.architecture ?? '') !== architecture,
  );
  if (others.length === eligible.length)
    return `no node that it may use is ${architecture}. Add one, or remove the key`;
  if (current === undefined) return undefined;
  if (isJob(spec.mode) && spec.schedule === undefined) {
    return others.length === 0 ? '' : 'a new constraint would run the job again. To apply it, remove the job first';
  }
  const hasData = spec.task.container.mounts.some(({ source }) => source !== '');
  const [last] = tasks
    .filter(({ serviceId, nodeId }) => serviceId === current.id && nodeId !== '')
    .sort((a, b) => positionOfTask(b) - positionOfTask(a));
  const home = hasData ? others.find(({ id }) => id === last?.nodeId) : undefined;
  return (
    home &&
    `its data is on node ${home.description?.hostname}, which is not ${architecture}. Move it, or remove the key`
  );
}

/** A constraint replaces no running task that meets it. */
export function withArchitecture(spec: ServiceSpec, architecture: string): ServiceSpec {
  const { placement = emptyPlacement() } = spec.task;
  const constraints = [...new Set([...placement.constraints, constraintOf(architecture)])];
  return { ...spec, task: { ...spec.task, placement: { ...placement, constraints } } };
}

function constraintOf(architecture: string): string {
  return `node.platform.arch == ${architecture}`;
}
