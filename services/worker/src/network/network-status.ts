import { ENCRYPTION_STAGE } from '@skep/objects';
import type { NetworkDoctorDependencies } from './doctor/network-doctor.ts';
import type { AlternatePath } from './doctor/network-probe.ts';
import { meshMtuOf } from './host/host-plan.ts';
import { hasReached } from './model/encryption-stage.ts';
import type { NetworkParts } from './network-parts.ts';
import type { NetworkReconciler } from './network-reconciler.ts';

/** Describes what is wrong with the node's network, for its health report and for `swarmctl doctor network`. */
export class NetworkStatus {
  private readonly parts: NetworkParts;
  private readonly reconciler: NetworkReconciler;

  constructor(parts: NetworkParts, reconciler: NetworkReconciler) {
    this.parts = parts;
    this.reconciler = reconciler;
  }

  /** What is wrong with the data plane of this node, one sentence each. */
  get faults(): readonly string[] {
    const { engineConflicts, isolationProblem } = this.parts.hostPlane;
    const failed = new Set(this.parts.hostPlane.failedNetworks.values());
    const conflicts = [...engineConflicts.values()].filter((conflict) => !failed.has(conflict));
    return [
      ...this.reconciler.problems.lasting(),
      ...this.encryptionFaults(),
      ...[isolationProblem, this.parts.paths.problem].filter((problem) => problem !== undefined),
      ...conflicts.map((conflict) => `The engine ${conflict}.`),
      ...[...this.parts.names.failures].map(
        ([address, error]) => `The DNS server cannot listen on ${address}: ${error}.`,
      ),
    ];
  }

  /** Those of `faults` that keep every new task from starting. */
  get blockingFaults(): readonly string[] {
    const { isolationProblem } = this.parts.hostPlane;
    return [
      ...this.reconciler.problems.blocking(),
      ...this.encryptionFaults(),
      ...(isolationProblem === undefined ? [] : [isolationProblem]),
    ];
  }

  /** Why this node has no tunnels, if all its traffic needs them. */
  private encryptionFaults(): string[] {
    const hasNone = this.parts.encryption.destinations === undefined;
    const why = this.parts.encryption.problem ?? (hasNone ? this.reconciler.encryptionFailure : undefined);
    if (why === undefined || !hasReached(this.reconciler.desired, 'sending')) return [];
    return [`The cluster encrypts all traffic between nodes, and this node cannot. ${why}`];
  }

  private alternatePath(): AlternatePath | undefined {
    const { applied } = this.reconciler;
    const { nodeAddress, encryption, hostPlane } = this.parts;
    if (applied === undefined || !hasReached(applied, 'tunnels') || hasReached(applied, 'enforced')) return undefined;
    if (hasReached(applied, 'sending')) {
      const destinations = new Map(applied.peers.map(({ nodeId, address }) => [nodeId, address]));
      // Small, because a socket forbids routers to fragment its packets, and the mesh's device does not.
      return { source: nodeAddress, destinations, packetBytes: 0 };
    }
    const packetBytes = meshMtuOf({ ...applied, encryptionStage: ENCRYPTION_STAGE.sending }, hostPlane.facts);
    // Each route chooses the source address, as it will for the mesh's device.
    return encryption.destinations && { source: '0.0.0.0', destinations: encryption.destinations, packetBytes };
  }

  facts(): ReturnType<NetworkDoctorDependencies['facts']> {
    const { facts } = this.parts.hostPlane;
    const tunnelsToAll = hasReached(this.reconciler.applied, 'tunnels');
    return {
      nodeId: this.parts.nodeId,
      nodeAddress: this.parts.nodeAddress,
      ranges: this.parts.ranges,
      vxlanPort: this.reconciler.desired?.vxlanPort ?? 0,
      meshIndex: this.reconciler.applied?.meshIndex ?? 0,
      meshMtuBytes: meshMtuOf(this.reconciler.applied, facts),
      underlayMtuBytes: facts.underlayMtuBytes,
      publishFindings: this.parts.filterPlane.publishFindings,
      engineConflicts: this.parts.hostPlane.engineConflicts,
      isolationProblem: this.parts.hostPlane.isolationProblem,
      problems: [...this.reconciler.problems.lasting(), ...this.encryptionFaults()],
      tunnelsToAll,
      alternate: this.alternatePath(),
      macProblem: this.parts.filterPlane.macProblem,
      nameFailures: this.parts.names.failures,
      desiredVersion: this.reconciler.desired?.version,
      appliedVersion: this.reconciler.applied?.version,
    };
  }
}
