import { computeRouteConflicts } from '@skep/allocation';
import { isProxyNode, vxlanPortOf } from '@skep/assignments';
import type { ControlMethods, NetworkPeer, Node } from '@skep/contracts';
import { RpcError, type RpcHandlers } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { machineTimeMs } from '../../../state/reconcile/timestamp-clock.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { withEncryptionFindings } from './encryption-findings.ts';
import { computeFindings, type NodeAnswered } from './network-findings.ts';
import { withProgramFindings } from './program-findings.ts';
import { resolveNodes } from '../../../state/references.ts';
import type { StoreAccess } from '../base/store-access.ts';

const DURATION_MS = { default: 3_000, low: 500, high: 30_000 } as const;
/** An answer is given up after this many times the duration of the probes. */
const DEADLINE_FACTOR = 3;
/** Added for the checks whose time does not depend on that duration: from containers, and of the system. */
const DEADLINE_MARGIN_MS = 6_000;
/**
 * Others that each node probes. All of them up to 65 nodes; beyond that its neighbours in a circle, so that the work
 * of a node, and the answer, stay bounded while every node is still reached from many others.
 */
const TARGETS_MAX = 64;
/** Findings about routes in one diagnosis: more of them are one and the same mistake. */
const CONFLICTS_MAX = 50;
/**
 * How far after the tunnels' port the search begins for a port that no service publishes. The two in between are those
 * of WireGuard.
 */
const PROBE_PORT_OFFSET = 3;

/** How long a diagnosis waits for the tunnels of a new node. WireGuard repeats a handshake after 5 s. */
const TUNNELS_WAIT_MS = 8_000;
const TUNNELS_POLL_MS = 200;

/** Looks at the network from all nodes at once. */
export function networkDiagnosisHandlers(
  access: StoreAccess,
  dependencies: ControlDependencies,
): RpcHandlers<Pick<ControlMethods, 'diagnoseNetwork'>> {
  const { store, clock, random, selfNodeId, askNode } = dependencies;
  return {
    diagnoseNetwork: async (request, context) => {
      const durationMs = durationOf(request.durationMs);
      let view = await access.read(context);
      const untilMs = clock.monotonicMs() + TUNNELS_WAIT_MS;
      while (areTunnelsPending(view, resolveNodes(view, request.nodes, selfNodeId)) && clock.monotonicMs() < untilMs) {
        await clock.sleep(TUNNELS_POLL_MS, context.signal);
        context.signal.throwIfAborted();
        view = await access.read(context);
      }
      const nodes = resolveNodes(view, request.nodes, selfNodeId);
      const peers = nodes.flatMap(({ id: nodeId, meshIndex, status }): NetworkPeer[] =>
        meshIndex === 0 || status.address === '' ? [] : [{ nodeId, meshIndex, address: status.address }],
      );
      const common = {
        probeId: random.objectId(),
        port: freePort(view),
        managerAddresses: store.members().map((member) => member.address),
        durationMs,
        ...(request.systemChecks === true ? { systemChecks: true } : {}),
      };
      const answers = await Promise.all(
        nodes.map(async (node): Promise<NodeAnswered> => {
          const askedAtMs = machineTimeMs(clock);
          try {
            const targets = targetsOf(peers, node.id);
            const { error, networkProbe } = await askNode(
              node.id,
              { kind: 'probe-network', ...common, targets },
              durationMs * DEADLINE_FACTOR + DEADLINE_MARGIN_MS,
              context.signal,
            );
            const silence = networkProbe === undefined ? error || 'it sent no report' : '';
            const times = { askedAtMs, answeredAtMs: machineTimeMs(clock) };
            return {
              node,
              targets,
              silence,
              ...times,
              ...(networkProbe === undefined ? {} : { report: networkProbe }),
            };
          } catch (error) {
            if (!(error instanceof RpcError) || context.signal.aborted) throw error;
            return { node, targets: [], silence: error.message, askedAtMs, answeredAtMs: machineTimeMs(clock) };
          }
        }),
      );
      const asked = new Set(nodes.map(({ id }) => id));
      const conflicts = computeRouteConflicts(view).filter(({ node }) => asked.has(node.id));
      const vxlanPort = vxlanPortOf(view);
      const found = computeFindings(answers, vxlanPort, conflicts.slice(0, CONFLICTS_MAX));
      const encryption = view.cluster()?.encryption;
      const diagnosis = withEncryptionFindings(found, answers, { encryption, vxlanPort, nodes: view.list('node') });
      const proxyNodeIds = nodes.filter((node) => isProxyNode(view.cluster()?.proxy, node)).map(({ id }) => id);
      return withProgramFindings(diagnosis, view.cluster()?.backups !== undefined, new Set(proxyNodeIds));
    },
  };
}

/** Whether one of these nodes is still making its tunnels to the others, so that probes would be lost. */
function areTunnelsPending(view: StoreView, nodes: readonly Node[]): boolean {
  const stage = view.cluster()?.encryption?.stage;
  if (stage === undefined) return false;
  const able = nodes.filter(({ status, description }) => status.state === 'ready' && !description?.encryption?.problem);
  const ids = new Set(able.map(({ id }) => id));
  return able.some(({ description }) => {
    const progress = description?.encryptionProgress;
    return progress !== undefined && (progress.stage !== stage || progress.unreachedNodeIds.some((id) => ids.has(id)));
  });
}

function durationOf(given: number): number {
  if (given === 0) return DURATION_MS.default;
  const { low, high } = DURATION_MS;
  if (Number.isInteger(given) && given >= low && given <= high) return given;
  throw new RpcError(
    'invalid-argument',
    `duration_ms: "${given}" is out of range. Use a whole number from ${low} to ${high}.`,
  );
}

/** The choice is mutual, because a node answers and counts only the probes of its own targets. */
export function targetsOf(peers: readonly NetworkPeer[], nodeId: string): readonly NetworkPeer[] {
  const own = peers.findIndex((peer) => peer.nodeId === nodeId);
  if (own === -1) return [];
  const others = [...peers.slice(own + 1), ...peers.slice(0, own)];
  return others.filter((_, index) => index < TARGETS_MAX / 2 || index >= others.length - TARGETS_MAX / 2);
}

function freePort(view: StoreView): number {
  const published = new Set(
    view.list('service').flatMap(({ endpoint }) => endpoint.ports.map((port) => port.publishedPort)),
  );
  let port = vxlanPortOf(view) + PROBE_PORT_OFFSET;
  while (published.has(port)) port += 1;
  return port;
}
