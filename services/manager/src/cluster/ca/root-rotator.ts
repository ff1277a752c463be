import { createJoinToken, limitsPathLength, rootDigest, SECRET_BYTES } from '@skep/adapter-x509';
import type { Cluster, RootCa, RootRotation } from '@skep/contracts';
import { computeRotationStep, finishRotation } from '@skep/objects';
import type { Random, Signer } from '@skep/ports';
import { type ChangeEvent, updateOf } from '@skep/store';
import { CLUSTER_KEY, KeyedJobs, type LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import { proposeChanges } from '../../state/reconcile/propose-changes.ts';
import { signingRootOf } from './trust.ts';

/** The pause between steps, and so the least time that managers have to reconnect before the old root is refused. */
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

export interface RootRotatorDependencies extends LoopDependencies {
  readonly signer: Signer;
  readonly random: Random;
}

/** The leader's part of a root rotation. Each step is one transaction, so any leader can take the next. */
export class RootRotator extends KeyedJobs<RootRotatorDependencies> {
  readonly name = 'root-rotator';
  /** The last root that was found to need no bundle certificate. */
  private unlimitedRoot = '';

  constructor(dependencies: RootRotatorDependencies) {
    super(dependencies, { delayMs: STEP_PERIOD_MS });
  }

  protected override follow({ kind }: ChangeEvent): void {
    if (kind === 'cluster' || kind === 'node') this.mark(CLUSTER_KEY);
  }

  /** Takes the next step, which depends only on the store. */
  protected async runJob(): Promise<number | undefined> {
    const { store, logger } = this.dependencies;
    const cluster = store.view.cluster();
    if (cluster === undefined) return undefined;
    const { rotation } = cluster.rootCa;
    const rootCa = rotation === undefined ? await this.withBundleCertificate(cluster) : this.step(cluster, rotation);
    if (rootCa === undefined) return undefined;
    if (!(await proposeChanges(store, [updateOf('cluster', { ...cluster, rootCa })], logger))) return STEP_PERIOD_MS;
    if (rotation && rootCa.rotation === undefined) logger.info('root-rotated', { digest: rotation.digest });
    return undefined;
  }

  private step({ rootCa }: Cluster, rotation: RootRotation): RootCa | undefined {
    const { store, random } = this.dependencies;
    const step = computeRotationStep(rotation, store.view.list('node'));
    if (step.kind === 'wait') return undefined;
    if (step.kind === 'advance') return { ...rootCa, rotation: step.rotation };
    const newToken = (): string => createJoinToken(rotation.certificate, random.bytes(SECRET_BYTES));
    return finishRotation(rootCa, rotation, { worker: newToken(), manager: newToken() });
  }

  /**
   * Adds a bundle certificate to a root that limits its path length; undefined if none is needed. The first release
   * made roots that allow one certificate between root and leaf, which is enough for only one rotation.
   */
  private async withBundleCertificate(cluster: Cluster): Promise<RootCa | undefined> {
    const { rootCa } = cluster;
    if (rootCa.bundleCertificate !== undefined || rootCa.certificate === this.unlimitedRoot) return undefined;
    if (!(await limitsPathLength(rootCa.certificate))) {
      this.unlimitedRoot = rootCa.certificate;
      return undefined;
    }
    const bundleCertificate = await this.dependencies.signer.crossSign(signingRootOf(cluster), rootCa.certificate);
    return { ...rootCa, bundleCertificate };
  }
}
