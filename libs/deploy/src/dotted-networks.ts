import type { DesiredState } from './desired-state.ts';
import type { Inventory } from './inventory.ts';
import { nameOf, stackOf } from './members.ts';

/**
 * A Compose file's network "a.b" is read as "a-b". Where the stack already has it as "a.b", from `docker stack deploy`
 * or an import, that network is used, because another one would replace every task.
 */
export function withDottedNetworks(
  stack: string,
  desired: DesiredState,
  { network }: Pick<Inventory, 'network'>,
): DesiredState {
  const own = network.filter((one) => stackOf(one) === stack).map(nameOf);
  const dotted = new Map(own.map((name) => [name.replaceAll('.', '-'), name]));
  const defined = desired.networks.map(({ annotations }) => annotations.name).filter((name) => !own.includes(name));
  const rename = (name: string): string => (defined.includes(name) ? (dotted.get(name) ?? name) : name);
  return {
    ...desired,
    networks: desired.networks.map((spec) => ({
      ...spec,
      annotations: { ...spec.annotations, name: rename(spec.annotations.name) },
    })),
    services: desired.services.map(({ spec, ...service }) => {
      const networks = spec.task.networks.map((attachment) => ({ ...attachment, target: rename(attachment.target) }));
      return { ...service, spec: { ...spec, task: { ...spec.task, networks } } };
    }),
  };
}
