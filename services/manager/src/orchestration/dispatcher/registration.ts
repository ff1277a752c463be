import type { ContainerAttachmentReport, DescriptionChanged, Node, NodeDescription, Register } from '@skep/contracts';
import { deepEqual, toReservedRanges } from '@skep/objects';
import { RpcError } from '@skep/ports';
import { type Change, PREVIOUS_RELEASE, type StoreView, updateOf } from '@skep/store';
import { NodeRefusedError } from '../../state/node-refusals.ts';
import { recordStall } from './down-nodes.ts';
import { endEvacuationAfterReboot } from './evacuation-end.ts';
import type { NodeReport } from './node-reports.ts';

/** The change that marks a node ready. Throws if it was removed, or its worker does not fit the cluster. */
export function registrationOf(view: StoreView, nodeId: string, register: Register, nowMs: number): Change {
  const node = view.get('node', nodeId);
  if (node === undefined) {
    throw new RpcError('permission-denied', `Cannot register node ${nodeId}: it was removed from the cluster.`);
  }
  const reason = whyUnfit(view, register.description);
  if (reason !== undefined) {
    throw new NodeRefusedError(reason, { nodeId, reason, command: `swarmctl node inspect --pretty ${nodeId}` });
  }
  const isBack = node.status.state === 'down' || node.usableSinceAtMs === undefined;
  const comeback = isBack ? { usableSinceAtMs: nowMs, ...recordStall(node, nowMs) } : {};
  const status = {
    state: 'ready',
    message: register.description.engine.problem ?? '',
    address: register.advertiseAddress,
    sinceAtMs: nowMs,
    ...(register.ipv6Address === undefined ? {} : { ipv6Address: register.ipv6Address }),
  } as const;
  const description = withKnownKeys(register.description, node);
  const object = endEvacuationAfterReboot({ ...node, ...comeback, description, status });
  return updateOf('node', object);
}

function whyUnfit(view: StoreView, { hostname, skepVersion = '', reservedRange }: NodeDescription): string | undefined {
  const { version } = PREVIOUS_RELEASE;
  if (skepVersion.localeCompare(version, 'en', { numeric: true }) < 0) {
    const remedy = "Install the managers' version on that machine. Its containers keep running.";
    return `The worker on ${hostname} is older than Skep ${version}, the oldest that the managers accept. ${remedy}`;
  }
  const wanted = view.cluster()?.reservedRange;
  if (reservedRange === wanted) return undefined;
  const range = toReservedRanges(wanted).whole;
  return `The worker on ${hostname} does not use the cluster's reserved range, ${range}. Join that machine again.`;
}

/** The change that stores a node's report, keeping its state and addresses. Undefined if nothing is new. */
export function reportOf(view: StoreView, nodeId: string, report: NodeReport): Change | undefined {
  const node = view.get('node', nodeId);
  if (node === undefined) return undefined;
  const object = report.kind === 'description-changed' ? describe(node, report) : attach(view, node, report);
  if (deepEqual(node, object)) return undefined;
  return updateOf('node', object);
}

function describe(node: Node, { description }: DescriptionChanged): Node {
  const status = { ...node.status, message: description.engine.problem ?? '' };
  return { ...node, description: withKnownKeys(description, node), status };
}

/** A worker that has just started reports no WireGuard keys yet. Its tunnels still run, so its peers must keep them. */
function withKnownKeys(description: NodeDescription, node: Node): NodeDescription {
  const encryption = description.encryption ?? node.description?.encryption;
  return encryption === undefined ? description : { ...description, encryption };
}

/** Drops attachments to networks that are not attachable. */
function attach(view: StoreView, node: Node, { attachments }: ContainerAttachmentReport): Node {
  const containerAttachments = attachments.filter(
    ({ networkId }) => view.get('network', networkId)?.spec.attachable === true,
  );
  return { ...node, containerAttachments };
}
