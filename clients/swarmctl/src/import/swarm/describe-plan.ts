import { hostnameOf, STACK_LABEL } from '@skep/objects';
import { nodeNamer } from '../../client/listing.ts';
import { section } from '../plan-text.ts';
import type { Group, PlannedService } from './plan.ts';
import type { Survey } from './survey.ts';

/** The plan as lines, without its warnings and obstacles. */
export function describePlan({ swarm, plan }: Survey): readonly string[] {
  const nameOf = nodeNamer(swarm.machines.map(({ node }) => node));
  const services = plan.groups.flatMap((group) => group.services);
  const waiting = services.filter(({ isMoved }) => !isMoved);
  const width = Math.max(0, ...services.map(({ name }) => name.length));
  const nodes = swarm.machines.map(({ node, swarmNodeId }) => {
    const spec = swarm.nodes.find(({ ID }) => ID === swarmNodeId)?.Spec;
    const labels = Object.entries(spec?.Labels ?? {}).map(([key, value]) => `${key}=${value}`);
    return [hostnameOf(node), ...labels, ...(spec?.Availability === 'active' ? [] : [`(${spec?.Availability})`])].join(
      ' ',
    );
  });
  const networks = plan.networks.map(({ annotations: { name } }) => {
    const subnet = swarm.networks.find(({ Name }) => Name === name)?.IPAM.Config?.[0]?.Subnet;
    return subnet === undefined ? name : `${name} (gets a new subnet in place of ${subnet})`;
  });
  const volumes = waiting.flatMap(({ footprint, pins, name: service }) => [
    ...footprint.volumes.map(({ name, nodeId }) => {
      const isPinned = pins.some((pin) => pin.name === name);
      return `${name} stays on ${nameOf(nodeId)}${isPinned ? ', pinned' : ''}`;
    }),
    ...footprint.saved.map(({ name, target, nodeId }) => `${name} on ${nameOf(nodeId)} saves ${target} of ${service}`),
  ]);
  return [
    ...section('Nodes', nodes),
    ...section(
      'Stacks',
      services.flatMap(({ spec }) => spec.annotations.labels[STACK_LABEL] ?? []),
    ),
    ...section('Networks', networks),
    ...section(
      'Secrets',
      plan.secrets.map(({ annotations }) => annotations.name),
    ),
    ...section(
      'Configs',
      plan.configs.map(({ annotations }) => annotations.name),
    ),
    ...section('Volumes', volumes),
    ...plan.groups.flatMap((group, index) =>
      section(
        `Services, step ${index + 1}`,
        group.services.map((service) => `${service.name.padEnd(width)}  ${fateOf(service, group)}`),
      ),
    ),
  ];
}

function fateOf({ isMoved, hasEnded, footprint }: PlannedService, { overlaps }: Group): string {
  if (isMoved) return 'already moved';
  if (hasEnded) return 'has ended, and does not run again';
  if (footprint.replicas === 0) return 'stays at 0 replicas';
  return overlaps ? 'no downtime: starts in Skep, then stops in Swarm' : 'down for one restart';
}
