// Keys whose effect depends on the cluster. A file that has them still deploys where they cannot take effect.
import type { ServiceSpec } from '@skep/contracts';
import {
  containerNameOf,
  DEFAULT_ISOLATION,
  meetsConstraintsOf,
  supportsIsolation,
  withIsolation,
} from '@skep/objects';
import { featureLevelOf, LEVEL_OF_COMPOSE_KEYS } from '@skep/store';
import { type Control, READ } from './control/control.ts';
import { listNodes } from './control/listing.ts';
import type { DesiredService } from './desired-state.ts';
import type { Inventory } from './inventory.ts';
import { keyOf, nameOf } from './members.ts';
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
  if (given.every(({ spec, architecture }) => architecture === undefined && newKeysOf(spec).length === 0)) {
    return { services: given, warnings, problems };
  }
  const [{ cluster }, { nodes }] = await Promise.all([control.getCluster({}, READ), listNodes(control)]);
  const ignored = await findIgnoredPlatforms(control, given, { nodes, services: inventory.services });
  const workers = nodes.filter(({ status, description }) => status.state !== 'down' && description?.engine.version);
  const isUpgraded =
    featureLevelOf(cluster) >= LEVEL_OF_COMPOSE_KEYS &&
    workers.every((node) => supportsIsolation(node, DEFAULT_ISOLATION));
  const services = given.map((service) => {
    const subject = `service ${nameOf(service)}`;
    const { architecture } = service;
    let { spec } = service;
    const why = ignored.get(nameOf(service));
    if (architecture !== undefined && why === undefined) spec = withArchitecture(spec, architecture);
    if (why) warnings.push(`${subject}: Its platform is ignored, because ${why}.`);
    const keys = newKeysOf(spec);
    if (!isUpgraded && keys.length > 0) {
      warnings.push(
        `${subject}: Not all nodes support ${keys.join(', ')}. Run "swarmctl cluster upgrade", and deploy again.`,
      );
      spec = withoutNewKeys(spec, inventory.services.get(keyOf(service))?.spec, featureLevelOf(cluster));
    }
    const { task } = spec;
    const { isolation } = task.container;
    if (
      isolation?.runtime &&
      !nodes.some((node) => meetsConstraintsOf(task, node) && supportsIsolation(node, isolation))
    ) {
      const remedy = "Add it to a node's Docker Engine, or remove the key";
      problems.push(refused(`${subject}: no node that can run it has the runtime "${isolation.runtime}". ${remedy}.`));
    }
    return { ...service, spec };
  });
  return { services, warnings, problems };
}

/** The keys of the service that need feature level 11. */
function newKeysOf(spec: ServiceSpec): readonly string[] {
  const { hostPid: pid, hostIpc: ipc, runtime } = spec.task.container.isolation ?? DEFAULT_ISOLATION;
  const restarts = spec.dependsOn?.services.some(({ restart }) => restart);
  const keys = { container_name: containerNameOf(spec), pid, ipc, runtime, 'depends_on.restart': restarts };
  return Object.entries(keys).flatMap(([key, value]) => (value ? key : []));
}

/** What the service already runs with stays, even if an older worker has joined since. */
function withoutNewKeys(given: ServiceSpec, current: ServiceSpec | undefined, level: number): ServiceSpec {
  const spec = current?.task.container.isolation === undefined ? withIsolation(given, undefined) : given;
  if (spec.dependsOn === undefined || level >= LEVEL_OF_COMPOSE_KEYS) return spec;
  return { ...spec, dependsOn: { services: spec.dependsOn.services.map(({ restart: _, ...rest }) => rest) } };
}
