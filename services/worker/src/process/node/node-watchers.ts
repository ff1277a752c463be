import { systemNetworks } from '@skep/adapter-system';
import type { Validity } from '@skep/adapter-x509';
import { type ReservedRanges, IMAGE_DISK_REMEDY } from '@skep/objects';
import type { WakeSignal } from '../../base/wake-signal.ts';
import { addressFault, overlapFault } from '../../cluster/identity/address-faults.ts';
import type { CertificateRenewal } from '../../cluster/identity/certificate-renewal.ts';
import { BUILDS_BLOCKED, findBuildFirewall, watchBuildFirewall } from '../../monitoring/health/build-firewall.ts';
import { tryWriting, watchSpace } from '../../monitoring/health/disk-faults.ts';
import { NodeHealth } from '../../monitoring/health/node-health.ts';
import { PathWatch } from '../../network/doctor/path-watch.ts';
import { findSilentTunnels } from '../../network/encryption/tunnel-probe.ts';
import type { KernelNetworkAgent } from '../../network/kernel-network-agent.ts';
import type { NodeAgent } from '../agent/node-agent.ts';
import type { NodeContext } from './node-context.ts';

/** The components that the watchers observe. */
interface WatchedNode {
  readonly ranges: ReservedRanges;
  readonly agent: NodeAgent;
  readonly network: KernelNetworkAgent;
  readonly certificate: () => Validity;
  readonly renewal: CertificateRenewal;
  /** Raised when a watcher's findings change, so that the leader learns of them at once. */
  readonly descriptionChanged: WakeSignal;
}

/** Checks the node's address, disks, engine, certificate and network periodically. */
export function watchHealth(context: NodeContext, node: WatchedNode): NodeHealth {
  const { state, diagnostics, clock, logger } = context;
  const stateSpace = watchSpace("the worker's state directory", () => state.space());
  return new NodeHealth({
    checks: [
      async () => addressFault(context.address),
      async () => overlapFault(node.ranges, systemNetworks()),
      async (signal) => (await stateSpace(signal)) ?? (await tryWriting(state.path)),
      node.agent.checkEngine,
      watchSpace("the engine's images and containers", (signal) => diagnostics.freeSpace(signal), IMAGE_DISK_REMEDY),
      watchBuildFirewall((signal) => findBuildFirewall(context.commands, signal), clock),
    ],
    certificate: node.certificate,
    renewalRefusal: () => node.renewal.refusal,
    networkFaults: () => node.network.status.faults,
    blockingNetworkFaults: () => node.network.status.blockingFaults,
    onChange: () => node.descriptionChanged.raise(),
    clock,
    logger,
  });
}

/** The problems that make /healthz fail, one message each. */
export function problemsOf(agent: NodeAgent, health: NodeHealth): readonly string[] {
  const engineProblem = agent.engineProblem();
  // A node that cannot build images still serves requests, so a load balancer must not drop it.
  const messages = health.faults.filter(({ kind }) => kind !== BUILDS_BLOCKED).map(({ message }) => message);
  return engineProblem === undefined ? messages : [`The engine is down: ${engineProblem}.`, ...messages];
}

/** Probes the tunnels to other nodes periodically. */
export function watchPaths(context: NodeContext, node: WatchedNode): PathWatch {
  const { clock, logger } = context;
  return new PathWatch({
    nodeId: context.nodeId,
    ranges: node.ranges,
    state: () => node.network.appliedState,
    encryption: node.network.encryption,
    hasSession: node.agent.hasSession,
    probe: (probe, signal) => findSilentTunnels(probe, clock, signal),
    onChange: () => node.descriptionChanged.raise(),
    clock,
    logger,
  });
}
