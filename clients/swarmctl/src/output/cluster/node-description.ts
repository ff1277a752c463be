import type { Node, NodeEncryption, NodeStall } from '@skep/contracts';
import { formatDuration } from '@skep/objects';
import { describeAge } from '../formatting/age.ts';
import { faultsOf } from './node-faults.ts';
import { managerStatus, runsWorker } from './node-rows.ts';
import { describeLabels, describeResources, isNotOpen } from '../services/service-description.ts';
import { renderPairs } from '../formatting/table.ts';

const STALLS_SHOWN = 3;

/** A human-readable description of a node, with one line per known field. */
export function describeNode(node: Node, warnings: readonly string[], nowMs: number): string {
  const { description, manager, status } = node;
  const worker = runsWorker(node) ? description : undefined;
  const findings = description?.publishFindings?.findings ?? [];
  // The engine's problem has a line of its own.
  const faults = faultsOf(node, nowMs).filter(({ kind }) => kind !== 'engine down');
  return renderPairs([
    ['ID', node.id],
    ['Hostname', description?.hostname],
    ['Labels', describeLabels(node.spec.labels)],
    ['Role', node.role],
    ['Availability', node.spec.availability],
    ['Drain', describeDrain(node, nowMs)],
    ['Evacuation', describeEvacuation(node, nowMs)],
    ['State', worker && `${status.state}, ${describeAge(status.sinceAtMs, nowMs)}`],
    ['Message', status.message],
    ...faults.map(({ message }) => ['Fault', message] as const),
    ['Stalls', describeStalls(node, nowMs)],
    ['Address', status.address],
    ['Manager', manager && `${managerStatus(node)} at ${manager.address}`],
    ['Platform', worker && `${worker.platform.os}/${worker.platform.architecture}`],
    ['Resources', describeResources(worker?.resources)],
    ['Skep', worker && (worker.skepVersion ?? 'not reported')],
    ['Boot ID', worker?.bootId],
    ['Reboot', worker && describeRebootNeed(worker.rebootRequired)],
    ['Engine', worker?.engine.version],
    ['Engine problem', worker?.engine.problem],
    ['Engine labels', describeLabels(worker?.engine.labels ?? {})],
    ['Encryption', describeEncryption(worker?.encryption)],
    [
      'Ports not open',
      findings
        .filter(isNotOpen)
        .map(({ message }) => message)
        .join(' '),
    ],
    ['Joined', describeAge(node.meta.createdAtMs, nowMs)],
    ...warnings.map((warning) => ['Warning', warning] as const),
    ...findings.filter((finding) => !isNotOpen(finding)).map(({ message }) => ['Warning', message] as const),
  ]);
}

/** The latest first. */
function describeStalls({ stalls }: Node, nowMs: number): string | undefined {
  const describe = ({ endedAtMs, downMs }: NodeStall): string =>
    `${describeAge(endedAtMs, nowMs)} (down for ${formatDuration(Math.ceil(downMs / 1000) * 1000)})`;
  return stalls?.items.toReversed().slice(0, STALLS_SHOWN).map(describe).join(', ');
}

function describeDrain({ spec, drainStartedAtMs }: Node, nowMs: number): string | undefined {
  if (drainStartedAtMs === undefined) return undefined;
  const since = `since ${describeAge(drainStartedAtMs, nowMs)}`;
  if (spec.drainDeadlineMs === undefined) return since;
  const leftMs = drainStartedAtMs + spec.drainDeadlineMs - nowMs;
  const left = formatDuration(Math.ceil(Math.max(0, leftMs) / 1000) * 1000);
  return `${since}, ${leftMs > 0 ? `${left} until the remaining tasks are stopped` : 'the deadline has passed'}`;
}

function describeEvacuation({ evacuation }: Node, nowMs: number): string | undefined {
  if (evacuation === undefined) return undefined;
  const { startedAtMs, durationMs } = evacuation;
  const left = formatDuration(Math.ceil(Math.max(0, startedAtMs + durationMs - nowMs) / 1000) * 1000);
  return `since ${describeAge(startedAtMs, nowMs)}, until the node has rebooted or for another ${left}`;
}

function describeRebootNeed(isRequired: boolean | undefined): string {
  if (isRequired === undefined) return 'not reported';
  return isRequired ? 'required' : 'not required';
}

/** Public keys, the newest first; or why there are none. */
function describeEncryption(encryption: NodeEncryption | undefined): string | undefined {
  if (encryption === undefined) return undefined;
  const keys = encryption.keys.map(({ publicKey, listenPort }) => `${publicKey} at port ${listenPort}`);
  return encryption.problem === '' ? keys.join(', ') : encryption.problem;
}
