import type { Volume, VolumeTopology } from '@skep/contracts';
import { shortId } from '../formatting/format.ts';
import { renderPairs, renderTable } from '../formatting/table.ts';

export const VOLUME_HEADER = ['ID', 'NAME', 'GROUP', 'DRIVER', 'AVAILABILITY', 'STATUS'];

type NameOf = (nodeId: string) => string;

/** The columns of VOLUME_HEADER. */
export function volumeRow(volume: Volume, nameOf: NameOf): readonly string[] {
  const { id, spec } = volume;
  return [
    shortId(id),
    spec.annotations.name,
    spec.group || '-',
    spec.driver,
    spec.availability,
    statusOf(volume, nameOf),
  ];
}

/** A human-readable description of a volume. */
export function describeVolume(volume: Volume, users: readonly string[], nameOf: NameOf): string {
  const { spec, pluginVolume } = volume;
  const pairs = renderPairs([
    ['Volume', volume.id],
    ['Name', spec.annotations.name],
    ['Labels', texts(spec.annotations.labels)],
    ['Group', spec.group],
    ['Driver', spec.driver],
    ['Options', texts(spec.driverOptions)],
    ['Secrets', Object.keys(spec.secrets?.items ?? {}).join(', ')],
    ['Access', `${spec.access ?? 'mount'}, scope ${spec.scope}, sharing ${spec.sharing}`],
    ['Availability', spec.availability],
    ['Status', statusOf(volume, nameOf)],
    ['Plugin volume ID', pluginVolume?.handle],
    [
      'Capacity',
      pluginVolume === undefined || pluginVolume.capacityBytes === 0 ? '' : `${pluginVolume.capacityBytes} B`,
    ],
    ['Accessible from', places(pluginVolume?.accessibleTopologies ?? [])],
    ['Used by', users.join(', ')],
    ['Problem', volume.problem],
  ]);
  const nodes = volume.attachments.map(({ nodeId, state }) => [nameOf(nodeId), state]);
  return nodes.length === 0 ? pairs : [pairs, renderTable(['NODE', 'STATE'], nodes)].join('\n');
}

function statusOf({ removing, pluginVolume, attachments }: Volume, nameOf: NameOf): string {
  if (removing) return 'being removed';
  if (pluginVolume === undefined) return 'being created';
  if (attachments.length === 0) return 'created';
  return attachments.map(({ nodeId, state }) => `${state} ${nameOf(nodeId)}`).join(', ');
}

function texts(map: Readonly<Record<string, string>>): string {
  return Object.entries(map)
    .map(([name, value]) => `${name}=${value}`)
    .join(', ');
}

function places(topologies: readonly VolumeTopology[]): string {
  return topologies.map(({ segments }) => texts(segments)).join(' or ');
}
