// Keys whose effect depends on the cluster.
import { meetsConstraintsOf, offersRuntime } from '@skep/objects';
import type { Control } from './control/control.ts';
import { listNodes } from './control/listing.ts';
import type { DesiredService } from './desired-state.ts';
import type { Inventory } from './inventory.ts';
import { nameOf } from './members.ts';
import { type Problem, refused } from './problems.ts';
import { findIgnoredPlatforms, withArchitecture } from './platforms.ts';

interface FittedServices {
  readonly services: readonly DesiredService[];
  readonly warnings: readonly string[];
  readonly problems: readonly Problem[];
}

export async function fitToCluster(
  control: Control,
  given: readonly DesiredService[],
  inventory: Inventory,
): Promise<FittedServices> {
  const warnings: string[] = [];
  const problems: Problem[] = [];
  if (given.every(({ spec, architecture }) => architecture === undefined && !spec.task.container.isolation?.runtime)) {
    return { services: given, warnings, problems };
  }
  const { nodes } = await listNodes(control);
  const ignored = await findIgnoredPlatforms(control, given, { nodes, services: inventory.services });
  const services = given.map((service) => {
    const subject = `service ${nameOf(service)}`;
    const { architecture } = service;
    let { spec } = service;
    const why = ignored.get(nameOf(service));
    if (architecture !== undefined && why === undefined) spec = withArchitecture(spec, architecture);
    if (why) warnings.push(`${subject}: Its platform is ignored, because ${why}.`);
    const { task } = spec;
    const runtime = task.container.isolation?.runtime;
    if (runtime && !nodes.some((node) => meetsConstraintsOf(task, node) && offersRuntime(node, runtime))) {
      const remedy = "Add it to a node's Docker Engine, or remove the key";
      problems.push(refused(`${subject}: no node that can run it has the runtime "${runtime}". ${remedy}.`));
    }
    return { ...service, spec };
  });
  return { services, warnings, problems };
}
