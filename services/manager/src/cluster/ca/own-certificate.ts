import { type NodeCredentials, subjectOfCertificate } from '@skep/adapter-grpc';
import type { StateDirectory } from '@skep/adapter-state-dir';
import { BACKDATE_MS, isIssuedBy, validityOf } from '@skep/adapter-x509';
import type { CaMethods, Cluster, RootCa } from '@skep/contracts';
import { dueRole } from '@skep/objects';
import type { Clock, Logger, RpcClient, Runnable, Signer } from '@skep/ports';
import { ALL_KEYS, DirtyKeys } from '../../state/reconcile/dirty-keys.ts';
import type { ReplicatedStore } from '../../state/replicated-store.ts';
import { recordSwitch } from './ca-handlers.ts';
import { certify } from './certify.ts';
import { clientRootsOf, nodeRootsOf, retiredRootsOf, serverRootsOf, signingRootOf } from './trust.ts';

/** A worker on the machine renews the certificate of both between half and four fifths of its validity. */
const SHARE_OF_WORKER = 0.5;
/** From here on there is no such worker, or it can't. */
const SHARE_OF_MANAGER = 0.85;
const LOOK_PERIOD_MS = 60_000;
/** How often a new root or a certificate that is too old is checked: the manager may not have read its log yet. */
const TICK_MS = 500;
const CONFIRMATION_DEADLINE_MS = 2_000;

export interface OwnCertificateOptions {
  readonly store: ReplicatedStore;
  /** The leader's CA; undefined when there is no leader, or this manager is it. */
  readonly leaderClient: () => RpcClient<CaMethods> | undefined;
  /** Everything that this manager says or serves uses them. */
  readonly credentials: NodeCredentials;
  readonly stateDirectory: StateDirectory;
  readonly signer: Signer;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Ensures that this manager always shows a valid certificate: one that a worker has left in the state directory,
 * else one that it signs itself, since every manager holds the cluster's root. It asks nobody, because managers whose
 * certificates have all run out (a cluster that was off for months, a clock that was set) could not answer each other.
 * It also makes the manager trust the roots that the store names, and switches it to the new root in a rotation.
 */
export class OwnCertificate implements Runnable {
  readonly name = 'own-certificate';
  private readonly options: OwnCertificateOptions;
  /** The version of the CA for which nothing is left to do. */
  private settled: RootCa | undefined;

  constructor(options: OwnCertificateOptions) {
    this.options = options;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { store, clock, logger } = this.options;
    const commits = new DirtyKeys();
    const unsubscribe = store.subscribe(({ events }) => {
      commits.mark(ALL_KEYS);
      // Without waiting for a tick: a retired root is refused from the commit that retires it.
      if (events.some(({ kind }) => kind === 'cluster')) this.applyTrust();
    });
    let lookAtMs = clock.monotonicMs();
    while (!signal.aborted) {
      try {
        await this.followRoot();
      } catch (error) {
        logger.warn('root-not-followed', { error });
      }
      if (clock.monotonicMs() >= lookAtMs) {
        await this.look().catch((error: unknown) => logger.warn('certificate-not-renewed', { error }));
        if (this.usedShare < SHARE_OF_MANAGER) lookAtMs = clock.monotonicMs() + LOOK_PERIOD_MS;
      }
      await clock.sleep(TICK_MS, signal);
      commits.take();
      const durationMs = lookAtMs - clock.monotonicMs();
      if (durationMs > 0 && store.view.cluster()?.rootCa === this.settled)
        await commits.wait({ clock, durationMs }, signal);
    }
    unsubscribe();
  }

  /** Undefined while the store is behind this manager's certificate, as when it replays its log. */
  private knownCluster(): Cluster | undefined {
    const { store, credentials } = this.options;
    const cluster = store.view.cluster();
    return cluster && isIssuedBy(credentials.identity.certificatePem, clientRootsOf(cluster)) ? cluster : undefined;
  }

  private applyTrust(): void {
    const { credentials } = this.options;
    const cluster = this.knownCluster();
    if (cluster === undefined) return;
    const rootCertificatePem = nodeRootsOf(cluster);
    const { identity, clientRootsPem } = credentials;
    if (identity.rootCertificatePem === rootCertificatePem && clientRootsPem === clientRootsOf(cluster)) return;
    credentials.update({ ...identity, rootCertificatePem }, retiredRootsOf(cluster));
  }

  private async followRoot(): Promise<void> {
    const { store, credentials, leaderClient } = this.options;
    const cluster = store.view.cluster()?.rootCa === this.settled ? undefined : this.knownCluster();
    if (cluster === undefined) return;
    this.applyTrust();
    if (!this.isOfSigningRoot(credentials.identity.certificatePem)) await this.renew();
    if (!this.isOfSigningRoot(credentials.identity.certificatePem)) return;
    const { rotation } = cluster.rootCa;
    const { nodeId } = credentials.subject;
    if (rotation === undefined) await this.forgetOldRoot(cluster);
    if (rotation === undefined || rotation.switchedManagerIds.includes(nodeId)) this.settled = cluster.rootCa;
    else if (store.leadership().isReadyLeader) await recordSwitch(store, nodeId, rotation.digest);
    else await leaderClient()?.confirmRoot({ digest: rotation.digest }, { deadlineMs: CONFIRMATION_DEADLINE_MS });
  }

  private isOfSigningRoot(certificatePem: string): boolean {
    const cluster = this.options.store.view.cluster();
    return cluster !== undefined && isIssuedBy(certificatePem, signingRootOf(cluster).certificatePem);
  }

  /** Where no worker has renewed, the state directory still names both roots after a rotation. */
  private async forgetOldRoot({ rootCa }: Cluster): Promise<void> {
    const { stateDirectory, credentials } = this.options;
    if (rootCa.retired === undefined) return;
    const onDisk = (await stateDirectory.loadIdentity())?.certificates;
    if (onDisk === undefined || onDisk.rootCertificatePem === rootCa.certificate) return;
    const pair = this.isOfSigningRoot(onDisk.certificatePem) ? onDisk : credentials.identity;
    await stateDirectory.saveCertificates({ ...pair, rootCertificatePem: rootCa.certificate });
  }

  private async look(): Promise<void> {
    if (this.usedShare >= SHARE_OF_WORKER) await this.takeUp();
    if (this.usedShare >= SHARE_OF_MANAGER) await this.renew();
  }

  /** How much of the certificate's validity is over; all of it, too, when a clock that was ahead has issued it. */
  private get usedShare(): number {
    const { credentials, clock } = this.options;
    const { fromMs, untilMs } = validityOf(credentials.identity.certificatePem);
    const nowMs = clock.wallTimeMs();
    return nowMs < fromMs - BACKDATE_MS ? 1 : (nowMs - fromMs) / (untilMs - fromMs);
  }

  /** What the worker has left, unless the node is about to manage no more. */
  private async takeUp(): Promise<void> {
    const { credentials, stateDirectory, logger } = this.options;
    const onDisk = (await stateDirectory.loadIdentity())?.certificates;
    if (onDisk === undefined || onDisk.certificatePem === credentials.identity.certificatePem) return;
    if (subjectOfCertificate(onDisk.certificatePem).role !== 'manager') return;
    if (!this.isOfSigningRoot(onDisk.certificatePem)) return;
    credentials.update({ ...onDisk, rootCertificatePem: credentials.identity.rootCertificatePem });
    logger.info('certificate-taken-up', { untilMs: validityOf(onDisk.certificatePem).untilMs });
  }

  private async renew(): Promise<void> {
    const { store, credentials, stateDirectory, signer, clock, logger } = this.options;
    const { nodeId, clusterId } = credentials.subject;
    const cluster = this.knownCluster();
    const node = store.view.get('node', nodeId);
    if (cluster?.id !== clusterId || node === undefined || dueRole(node) !== 'manager') return;
    const { privateKeyPem, requestPem } = await signer.createRequest();
    const subject = { nodeId, clusterId, role: 'manager' } as const;
    const certificatePem = await certify(signer, cluster, { requestPem, subject, nowMs: clock.wallTimeMs() });
    await stateDirectory.saveCertificates({
      rootCertificatePem: serverRootsOf(cluster),
      certificatePem,
      privateKeyPem,
    });
    credentials.update({ ...credentials.identity, certificatePem, privateKeyPem });
    logger.info('certificate-renewed', { untilMs: validityOf(certificatePem).untilMs });
  }
}
