import type { LocalVolume, LocalVolumeCopy, NetworkFinding } from '@skep/contracts';
import { adviceToKeep, formatCompactBytes } from '@skep/objects';
import { describeAge } from '../formatting/age.ts';

/** What `doctor` reports about local volumes: data that is gone, out of reach or in doubt, and stale copies. */
export function volumeFindings(volumes: readonly LocalVolume[], nowMs: number): readonly NetworkFinding[] {
  return volumes.flatMap((volume) => [
    ...stateFindings(volume),
    ...doubtFindings(volume),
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

function doubtFindings({ name, nodeId, doubt }: LocalVolume): readonly NetworkFinding[] {
  if (doubt === undefined) return [];
  const message = `Volume "${name}" may not be pinned to its newest copy, so no task starts with it. ${doubt}`.trim();
  const remedy = `Keep all of its copies, and compare them with "swarmctl volume inspect --pretty ${name}".`;
  return [{ code: 'volume-doubt', severity: 'error', nodeId, peerNodeId: '', message, remedy }];
}

function staleFinding(volume: LocalVolume, copy: LocalVolumeCopy, nowMs: number): NetworkFinding {
  const { name, hostname, sizeBytes, createdAtMs, currentUntilMs } = copy;
  const facts = [
    ...(name === volume.name ? [] : [`named "${name}"`]),
    ...(sizeBytes === undefined ? [] : [formatCompactBytes(sizeBytes)]),
    ...(createdAtMs === undefined ? [] : [`created ${describeAge(createdAtMs, nowMs)}`]),
    ...(currentUntilMs === undefined ? [] : [`current until ${describeAge(currentUntilMs, nowMs)}`]),
  ];
  const details = facts.length === 0 ? '' : ` (${facts.join(', ')})`;
  const message = `Node ${hostname} has a stale copy of volume "${volume.name}"${details}.`;
  const remedy =
    adviceToKeep(volume, copy) ??
    `If you no longer need its data, run "swarmctl volume rm --node ${hostname} ${name}".`;
  return { code: 'volume-stale-copy', severity: 'warning', nodeId: copy.nodeId, peerNodeId: '', message, remedy };
}
