import { JoinError, type NodeCredentials, renewCertificate, subjectOfCertificate } from '@skep/adapter-grpc';
import { isLockedError, type StateDirectory } from '@skep/adapter-state-dir';
import { Permits } from '@skep/adapter-system';
import { isIssuedBy, rootDigest, splitBundle, type Validity, validityOf } from '@skep/adapter-x509';
import { backOffMs } from '@skep/base';
import type { NodeRole } from '@skep/contracts';
import type { Clock, Logger, Random, Runnable, Signer } from '@skep/ports';
import type { ManagerList } from '../session/manager-list.ts';
import { WakeSignal } from '../../base/wake-signal.ts';

/**
 * A certificate is renewed at a random point between these shares of its validity, so that a cluster's nodes spread
 * out.
 */
const EARLIEST_SHARE = 0.5;
const LATEST_SHARE = 0.8;
/** The pause after every round; it doubles from the first to the last while renewals fail or do not help. */
const RETRY_FIRST_MS = 5_000;
const RETRY_LAST_MS = 60 * 60_000;
/**
 * The longest pause while the node is locked out, or a root rotation waits for it. If the managers have refused a
 * renewal, the second value applies.
 */
const RETRY_URGENT_MS = 30_000;
const RETRY_REFUSED_MS = 10 * 60_000;
/** Wall time may jump, so it is looked at this often while waiting. */
const LOOK_PERIOD_MS = 10 * 60_000;
const RENEWAL_DEADLINE_MS = 30_000;

/** When to renew: `share` is a random number from 0 to 1. */
export function renewalTime(validity: Validity, share: number): number {
  const part = EARLIEST_SHARE + (LATEST_SHARE - EARLIEST_SHARE) * share;
  return validity.fromMs + (validity.untilMs - validity.fromMs) * part;
}

export interface CertificateRenewalDependencies {
  readonly credentials: NodeCredentials;
  readonly state: StateDirectory;
  readonly managers: Pick<ManagerList, 'all'>;
  readonly signer: Signer;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/**
 * Renews the node's certificate before it expires, after it has expired, and when the root is rotated. If the manager
 * process on this machine has renewed it first, that certificate is loaded from the state directory instead.
 */
export class CertificateRenewal implements Runnable {
  readonly name = 'certificate-renewal';
  private readonly parts: CertificateRenewalDependencies;
  /** Allows one renewal at a time, because two would overwrite each other's files. */
  private readonly turn = new Permits(1);
  private readonly wake: WakeSignal;
  private requiredRootDigest: string | undefined;
  private isSessionRefused = false;
  /** False during the pause after a round, which a refused session must not cut short. */
  private isWaitingUntilDue = false;
  private lastRefusal: string | undefined;

  constructor(parts: CertificateRenewalDependencies) {
    this.parts = parts;
    this.wake = new WakeSignal(parts.clock);
  }

  /** Why the managers refuse to renew the certificate, with the remedy. */
  get refusal(): string | undefined {
    return this.lastRefusal;
  }

  /**
   * The digest of the node's root certificate, for its description. Empty if that root did not issue the node's
   * certificate, which happens after a crash between writing the two files.
   */
  get rootDigest(): string {
    const { certificatePem, rootCertificatePem } = this.parts.credentials.identity;
    return isIssuedBy(certificatePem, rootCertificatePem) ? rootDigest(rootCertificatePem) : '';
  }

  /** Called with each message of directives, which also shows that the leader accepts the certificate. */
  follow(requiredRootDigest: string | undefined): void {
    const isNew = requiredRootDigest !== undefined && requiredRootDigest !== this.requiredRootDigest;
    this.requiredRootDigest = requiredRootDigest;
    this.isSessionRefused = false;
    this.lastRefusal = undefined;
    if (isNew) this.wake.raise();
  }

  /** A manager has refused a session. A renewal either repairs that or yields the reason. */
  noteSessionRefused(): void {
    this.isSessionRefused = true;
    if (this.isWaitingUntilDue) this.wake.raise();
  }

  private get needsNewRoot(): boolean {
    return this.requiredRootDigest !== undefined && this.requiredRootDigest !== this.rootDigest;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, random, logger, credentials } = this.parts;
    // Rounds in a row that left the node with a certificate that is due for renewal.
    let failures = 0;
    while (!signal.aborted) {
      try {
        await this.waitUntilDue(random.nextInt(0, 1001) / 1000, signal);
        if (signal.aborted) return;
        await this.turn.hold(signal, async () => {
          if (this.needsNewRoot || !(await this.takeUpNewer())) await this.renew(signal);
        });
        this.isSessionRefused = false;
        const isStillDue = renewalTime(validityOf(credentials.identity.certificatePem), 0) <= clock.wallTimeMs();
        failures = isStillDue ? failures + 1 : 0;
        if (isStillDue) logger.warn('certificate-still-due', { remedy: "Check this node's clock and the managers'." });
      } catch (error) {
        if (signal.aborted) return;
        failures += 1;
        if (error instanceof JoinError && error.code === 'refused') this.lastRefusal = error.message;
        logger.warn('certificate-not-renewed', { failures, delayMs: this.pauseMs(failures), error: String(error) });
      }
      await this.wake.wait(this.pauseMs(failures), signal);
    }
  }

  /**
   * The pause before the next attempt. It grows with the failures, but leaves time for several more attempts before the
   * certificate expires.
   */
  private pauseMs(failures: number): number {
    const { credentials, clock } = this.parts;
    const leftMs = validityOf(credentials.identity.certificatePem).untilMs - clock.wallTimeMs();
    const urgentMs = this.lastRefusal === undefined ? RETRY_URGENT_MS : RETRY_REFUSED_MS;
    const isUrgent = leftMs <= 0 || this.isSessionRefused || this.needsNewRoot;
    const longestMs = isUrgent ? urgentMs : Math.min(leftMs / 4, RETRY_LAST_MS);
    return Math.ceil(Math.max(RETRY_FIRST_MS, backOffMs(failures, RETRY_FIRST_MS, longestMs)));
  }

  /**
   * Gets a certificate for `role`, and saves the role in the node's settings. Rejects if the managers do not issue one
   * for that role yet.
   */
  async takeRole(role: NodeRole, signal: AbortSignal): Promise<void> {
    const { credentials, state } = this.parts;
    await this.turn.hold(signal, async () => {
      // The manager process may have saved a certificate of the other role.
      await this.takeUpNewer();
      if (credentials.subject.role !== role) await this.renew(signal);
      if (credentials.subject.role !== role) throw new Error(`the managers have not made this node a ${role} yet`);
      if ((await state.loadSettings())?.role !== role) await state.updateSettings({ role });
    });
  }

  private async waitUntilDue(share: number, signal: AbortSignal): Promise<void> {
    const { clock, credentials } = this.parts;
    while (!signal.aborted && !this.needsNewRoot && !this.isSessionRefused) {
      const { certificatePem, rootCertificatePem } = credentials.identity;
      const remainingMs = renewalTime(validityOf(certificatePem), share) - clock.wallTimeMs();
      if (remainingMs <= 0) return;
      // A rotation does not wait for a manager's worker that is down, so that worker can start with both roots.
      const hasTwoRoots = splitBundle(rootCertificatePem).length > 1;
      this.isWaitingUntilDue = true;
      await this.wake.wait(Math.min(remainingMs, hasTwoRoots ? RETRY_FIRST_MS : LOOK_PERIOD_MS), signal);
      this.isWaitingUntilDue = false;
      if (hasTwoRoots) await this.turn.hold(signal, () => this.takeUpNewer());
    }
  }

  /** Loads a newer certificate or other roots that this machine's manager has saved. Returns whether it found any. */
  private async takeUpNewer(): Promise<boolean> {
    const { credentials, state, logger } = this.parts;
    const identity = await state.loadIdentity().catch((error: unknown) => {
      // The key in memory can renew the certificate while the manager is locked or stopped.
      if (!isLockedError(error)) throw error;
    });
    const onDisk = identity?.certificates;
    if (onDisk === undefined) return false;
    const { certificatePem, rootCertificatePem } = credentials.identity;
    const isLater = validityOf(onDisk.certificatePem).untilMs > validityOf(certificatePem).untilMs;
    if (!isLater && onDisk.rootCertificatePem === rootCertificatePem) return false;
    credentials.update(onDisk);
    logger.info('certificate-taken-up', { untilMs: validityOf(onDisk.certificatePem).untilMs });
    return true;
  }

  private async renew(signal: AbortSignal): Promise<void> {
    const { credentials, state, managers, signer, logger } = this.parts;
    const renewed = await renewCertificate({
      credentials,
      signer,
      managerAddresses: managers.all,
      deadlineMs: RENEWAL_DEADLINE_MS,
      signal,
    });
    await state.saveCertificates(renewed.identity);
    const { role } = subjectOfCertificate(renewed.identity.certificatePem);
    if (role !== credentials.subject.role) await state.updateSettings({ role });
    credentials.update(renewed.identity);
    this.lastRefusal = undefined;
    logger.info('certificate-renewed', { untilMs: validityOf(renewed.identity.certificatePem).untilMs });
  }
}
