import { formatBytes } from '@skep/compose/values';
import type { LocalVolume, LocalVolumeCopy, NetworkFinding } from '@skep/contracts';
import { describeAge } from './age.ts';

/** What `doctor` reports about local volumes: data that is gone or out of reach, and stale copies. */
export function volumeFindings(volumes: readonly LocalVolume[], nowMs: number): readonly NetworkFinding[] {
  return volumes.flatMap((volume) => [
    ...stateFindings(volume),
    ...volume.copies.filter(({ stale }) => stale).map((copy) => staleFinding(volume, copy, nowMs)),
  ]);
}

function stateFindings({ name, state, nodeId, hostname, remedy }: LocalVolume): readonly NetworkFinding[] {
  const place = { nodeId, peerNodeId: '', remedy };
  const subject = `Volume "${name}" is pinned to node ${hostname}`;
  if (state === 'missing') {
    return [{ ...place, code: 'volume-missing', severity: 'error', message: `${subject}, which no longer has it.` }];
  }
  if (state !== 'node-down' && state !== 'node-removed') return [];
  const message = `${subject}, which ${state === 'node-down' ? 'is down' : 'has left the cluster'}.`;
  return [{ ...place, code: 'volume-unreachable', severity: 'warning', message }];
}

function staleFinding(volume: LocalVolume, copy: LocalVolumeCopy, nowMs: number): NetworkFinding {
  const { name, hostname, sizeBytes, createdAtMs } = copy;
  const facts = [
    ...(name === volume.name ? [] : [`named "${name}"`]),
    ...(sizeBytes === undefined ? [] : [formatBytes(sizeBytes)]),
    ...(createdAtMs === undefined ? [] : [`created ${describeAge(createdAtMs, nowMs)}`]),
  ];
  const details = facts.length === 0 ? '' : ` (${facts.join(', ')})`;
  // While the pinned copy is out of reach, this one may be the last.
  const remedy =
    volume.remedy === ''
      ? `If you no longer need its data, run "swarmctl volume rm --node ${hostname} ${name}".`
      : 'Keep it until the volume works again.';
  const message = `Node ${hostname} has a stale copy of volume "${volume.name}"${details}.`;
  return { code: 'volume-stale-copy', severity: 'warning', nodeId: copy.nodeId, peerNodeId: '', message, remedy };
}
