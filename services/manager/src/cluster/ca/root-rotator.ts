import { createJoinToken, limitsPathLength, rootDigest, SECRET_BYTES } from '@skep/adapter-x509';
import type { Cluster, RootCa, RootRotation } from '@skep/contracts';
import { computeRotationStep, finishRotation } from '@skep/objects';
import type { Clock, Logger, Random, Runnable, Signer } from '@skep/ports';
import { type Change, featureLevelOf, LEVEL_OF_ROOT_ROTATION } from '@skep/store';
import { ALL_KEYS, DirtyKeys } from '../../state/reconcile/dirty-keys.ts';
import { proposeChanges } from '../../state/reconcile/propose-changes.ts';
import type { ReplicatedStore } from '../../state/replicated-store.ts';
import { signingRootOf } from './trust.ts';

/** Also the least time that managers have to move their connections before the old root is refused. */
const STEP_PERIOD_MS = 500;

/** Makes the successor of the cluster's root. Nothing is stored yet. */
export async function createRotation(signer: Signer, cluster: Cluster, nowMs: number): Promise<RootRotation> {
  const generation = (cluster.rootCa.rotationCount ?? 0) + 1;
  const root = await signer.createRoot(cluster.spec.annotations.name, nowMs, generation);
  return {
    certificate: root.certificatePem,
    privateKey: root.privateKeyPem,
    crossSignedCertificate: await signer.crossSign(signingRootOf(cluster), root.certificatePem),
    digest: rootDigest(root.certificatePem),
    startedAtMs: nowMs,
    switchedManagerIds: [],
    renewsWorkers: false,
    renewingNodeIds: [],
  };
}

/** Replaces the CA of this version of the cluster object. */
export function rootCaChange(cluster: Cluster, rootCa: RootCa): Change {
  return {
    preconditions: [{ kind: 'cluster', id: cluster.id, versionIndex: cluster.meta.versionIndex }],
    actions: [{ action: 'update', kind: 'cluster', object: { ...cluster, rootCa } }],
  };
}

export interface RootRotatorDependencies {
  readonly store: ReplicatedStore;
  readonly signer: Signer;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** The leader's part of a root rotation. Each step is one transaction, so any leader can take the next. */
export class RootRotator implements Runnable {
  readonly name = 'root-rotator';
  private readonly parts: RootRotatorDependencies;
  /** The last root that was found to need no bundle certificate. */
  private unlimitedRoot = '';

  constructor(parts: RootRotatorDependencies) {
    this.parts = parts;
  }

  async run(signal: AbortSignal): Promise<void> {
    const commits = new DirtyKeys();
    const unsubscribe = this.parts.store.subscribe(() => commits.mark(ALL_KEYS));
    try {
      while (!signal.aborted) {
        commits.take();
        const needsRetry = await this.reconcileRoot();
        await this.parts.clock.sleep(STEP_PERIOD_MS, signal);
        if (!needsRetry) await commits.wait(undefined, signal);
      }
    } finally {
      unsubscribe();
    }
  }

  /** Takes the next step, which depends only on the store. Returns true if its proposal failed. */
  private async reconcileRoot(): Promise<boolean> {
    const { store, logger } = this.parts;
    const cluster = store.view.cluster();
    if (cluster === undefined || featureLevelOf(cluster) < LEVEL_OF_ROOT_ROTATION) return false;
    const { rotation } = cluster.rootCa;
    const next = rotation === undefined ? await this.withBundleCertificate(cluster) : this.step(cluster, rotation);
    if (next === undefined) return false;
    if (!(await proposeChanges(store, [rootCaChange(cluster, next)], logger))) return true;
    if (rotation !== undefined && next.rotation === undefined) logger.info('root-rotated', { digest: rotation.digest });
    return false;
  }

  private step({ rootCa }: Cluster, rotation: RootRotation): RootCa | undefined {
    const { store, random } = this.parts;
    const step = computeRotationStep(rotation, store.view.list('node'));
    if (step.kind === 'wait') return undefined;
    if (step.kind === 'advance') return { ...rootCa, rotation: step.rotation };
    const newToken = (): string => createJoinToken(rotation.certificate, random.bytes(SECRET_BYTES));
    return finishRotation(rootCa, rotation, { worker: newToken(), manager: newToken() });
  }

  /** The first release made roots that allow one certificate between root and leaf, which is one rotation. */
  private async withBundleCertificate(cluster: Cluster): Promise<RootCa | undefined> {
    const { rootCa } = cluster;
    if (rootCa.bundleCertificate !== undefined || rootCa.certificate === this.unlimitedRoot) return undefined;
    if (!limitsPathLength(rootCa.certificate)) {
      this.unlimitedRoot = rootCa.certificate;
      return undefined;
    }
    const bundleCertificate = await this.parts.signer.crossSign(signingRootOf(cluster), rootCa.certificate);
    return { ...rootCa, bundleCertificate };
  }
}
