import { type NodeCredentials, subjectOfCertificate } from '@skep/adapter-grpc';
import type { StateDirectory } from '@skep/adapter-state-dir';
import { BACKDATE_MS, validityOf } from '@skep/adapter-x509';
import { dueRole } from '@skep/objects';
import type { Clock, Logger, Runnable, Signer } from '@skep/ports';
import type { ReplicatedStore } from '../replicated-store.ts';
import { certify } from './certify.ts';

/** A worker on the machine renews the certificate of both between half and four fifths of its validity. */
const SHARE_OF_WORKER = 0.5;
/** From here on there is no such worker, or it can't. */
const SHARE_OF_MANAGER = 0.85;
const LOOK_PERIOD_MS = 60_000;
/** While it is too old: a manager that has just started may not have read its log yet. */
const RETRY_MS = 1_000;

export interface OwnCertificateOptions {
  readonly store: Pick<ReplicatedStore, 'view'>;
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
 */
export class OwnCertificate implements Runnable {
  readonly name = 'own-certificate';
  private readonly options: OwnCertificateOptions;

  constructor(options: OwnCertificateOptions) {
    this.options = options;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.options;
    while (!signal.aborted) {
      try {
        await this.look();
      } catch (error) {
        logger.warn('certificate-not-renewed', { error });
      }
      await clock.sleep(this.usedShare < SHARE_OF_MANAGER ? LOOK_PERIOD_MS : RETRY_MS, signal);
    }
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
    credentials.update(onDisk);
    logger.info('certificate-taken-up', { untilMs: validityOf(onDisk.certificatePem).untilMs });
  }

  private async renew(): Promise<void> {
    const { store, credentials, stateDirectory, signer, clock, logger } = this.options;
    const { nodeId, clusterId } = credentials.subject;
    const cluster = store.view.cluster();
    const node = store.view.get('node', nodeId);
    if (cluster?.id !== clusterId || node === undefined || dueRole(node) !== 'manager') return;
    const { privateKeyPem, requestPem } = await signer.createRequest();
    const subject = { nodeId, clusterId, role: 'manager' } as const;
    const certificatePem = await certify(signer, cluster, { requestPem, subject, nowMs: clock.wallTimeMs() });
    const { rootCertificatePem } = credentials.identity;
    const identity = { rootCertificatePem, certificatePem, privateKeyPem };
    await stateDirectory.saveCertificates(identity);
    credentials.update(identity);
    logger.info('certificate-renewed', { untilMs: validityOf(certificatePem).untilMs });
  }
}
