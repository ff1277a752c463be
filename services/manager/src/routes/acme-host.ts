import { createKey, renewalIdOf } from '@skep/adapter-x509';
import { mustExist } from '@skep/base';
import type { AcmeProgress, ProxySettings, RouteCertificate } from '@skep/contracts';
import { dnsZoneOf } from '@skep/objects';
import { AcmeError, type AcmeOrders } from '@skep/ports';
import type { AcmeAccountKeeper } from './acme-account.ts';
import { digestOf, progressOf, withCheck, withProgress } from './acme-progress.ts';
import { type AcmeFailure, computeBackoff } from './backoff.ts';
import { type CertificateContext, emptyCertificate, updateCertificate } from './certificate-context.ts';
import { type ChallengeSolver, completeOrder, type OpenOrder } from './complete-order.ts';
import { RecordKeeper } from './dns/record-keeper.ts';
import { findBudgetFailure, recentOrdersOf } from './order-budget.ts';
import { computeAdvice, postponeAdvice } from './renewal.ts';
import type { ServablePair } from './user-certificate.ts';
import { directoryOf } from './wanted-certificates.ts';

const FRACTION_STEPS = 1_000_000;
const NOT_FOUND = 'The ACME authority cannot find the order or its certificate (status 404).';
/** With the waits between them, a lagging authority has five minutes to find an order. */
const NOT_FOUND_ATTEMPTS_MAX = 6;

export interface AcmeHostOptions {
  readonly account: AcmeAccountKeeper;
  readonly host: string;
  readonly settings: ProxySettings;
  readonly signal: AbortSignal;
}

/** Carries out one step for a host that uses ACME, and stores what came of it. */
export class AcmeHost {
  private readonly context: CertificateContext;
  private readonly options: AcmeHostOptions;
  private readonly directory: string;
  private readonly usesDns: boolean;

  constructor(context: CertificateContext, options: AcmeHostOptions) {
    this.context = context;
    this.options = options;
    this.directory = directoryOf(options.settings);
    this.usesDns = dnsZoneOf(options.host, options.settings.dns) !== undefined;
  }

  async check(): Promise<void> {
    const { store, clock, loadAcme } = this.context;
    const { host, signal } = this.options;
    const thumbprint = mustExist(store.view.cluster()?.proxyKeys?.acmeThumbprint, 'the thumbprint');
    const reason = await (await loadAcme()).checkHost(host, thumbprint, signal);
    await this.update((progress) => withCheck(progress, host, reason, clock.wallTimeMs()));
  }

  async askRenewal(): Promise<void> {
    const { clock, random, logger } = this.context;
    const { account, host, settings, signal } = this.options;
    try {
      const id = await this.issuedId();
      const authority = await account.authority(settings);
      const window = id === undefined ? undefined : await authority.readRenewalWindow(id, signal);
      const choice = { nowMs: clock.wallTimeMs(), fraction: random.nextInt(0, FRACTION_STEPS) / FRACTION_STEPS };
      await this.update((progress) => ({ ...progress, renewal: computeAdvice(progress.renewal, window, choice) }));
    } catch (error) {
      if (!(error instanceof AcmeError) || signal.aborted) throw error;
      logger.warn('acme-renewal-info-failed', { host, reason: error.message });
      const renewal = postponeAdvice(this.progress().renewal, clock.wallTimeMs(), error.details.retryAfterMs);
      await this.update((progress) => ({ ...progress, renewal }));
    }
  }

  /** Continues the stored order, or places one. */
  async order(): Promise<void> {
    const { store, clock } = this.context;
    const { account, settings, signal } = this.options;
    if (this.progress().order === undefined) {
      const failure = findBudgetFailure(store.view.list('certificate'), this.directory, clock.wallTimeMs());
      if (failure !== undefined) return this.fail(failure, false);
    }
    let orders: AcmeOrders | undefined;
    try {
      orders = (await account.authority(settings)).ordersOf(await account.url(settings, signal), signal);
      const order = await this.open(orders);
      const outcome = await completeOrder(orders, order, { solver: this.solverOf(order), clock, signal });
      if (outcome === 'unprepared') return;
      if ('refusal' in outcome) await this.fail({ error: outcome.refusal, isRefusal: true }, false);
      else await this.succeed(outcome);
    } catch (error) {
      if (!(error instanceof AcmeError) || signal.aborted) throw error;
      const { type, status, retryAfterMs } = error.details;
      const { order, backoff } = this.progress();
      if (error.isNotFound && order?.url !== undefined) {
        const isGone = backoff?.error === NOT_FOUND && backoff.interruptionCount >= NOT_FOUND_ATTEMPTS_MAX;
        return this.fail({ error: NOT_FOUND, isRefusal: isGone, retryAfterMs }, !isGone);
      }
      const isAccountLost = type === 'accountDoesNotExist';
      if (isAccountLost) await account.forget(signal);
      // A rejected registration says nothing about the host.
      const isRefusal = error.isRejection && orders !== undefined && !isAccountLost;
      const wasNeverPlaced = status === 429 && order?.url === undefined;
      const keepsOrder = !isRefusal && !isAccountLost && !wasNeverPlaced;
      const remedy = type === 'invalidContact' ? ' Give another address with "swarmctl proxy enable --email".' : '';
      await this.fail({ error: error.message + remedy, isRefusal, retryAfterMs }, keepsOrder);
    }
  }

  private solverOf({ url }: OpenOrder): ChallengeSolver {
    // The proxies answer every HTTP-01 challenge without being told of it.
    if (!this.usesDns) return { type: 'http-01', prepare: () => Promise.resolve(true) };
    return { type: 'dns-01', prepare: (token) => new RecordKeeper(this.context, this.options).publish(url, token) };
  }

  private async open(orders: AcmeOrders): Promise<OpenOrder> {
    const { host } = this.options;
    const stored = this.progress().order;
    if (stored?.url !== undefined) return { host, keyPem: stored.keyPem, url: stored.url };
    const keyPem = stored?.keyPem ?? createKey();
    const nowMs = this.context.clock.wallTimeMs();
    if (stored === undefined) {
      await this.update((progress) => {
        return { ...progress, order: { keyPem }, orderedAtMs: [...recentOrdersOf(progress, nowMs), nowMs] };
      });
    }
    const url = (stored && (await orders.findOrder(host))) ?? (await orders.createOrder(host, await this.issuedId()));
    await this.update((progress) => ({ ...progress, order: { keyPem, url } }));
    return { host, keyPem, url };
  }

  private async succeed(pair: ServablePair): Promise<void> {
    const { clock, logger, observer } = this.context;
    const { host, signal } = this.options;
    const { directory, orderedAtMs } = this.progress();
    const issued = { source: 'acme', ...pair, origin: directory, obtainedAtMs: clock.wallTimeMs() } as const;
    await updateCertificate(this.context, host, signal, (certificate) =>
      withProgress({ ...certificate, issued }, { directory, orderedAtMs }),
    );
    observer.observeAcmeAttempt('ok');
    logger.info('route-certificate-issued', { host, source: issued.source, directory });
  }

  private async fail(failure: AcmeFailure, keepsOrder: boolean): Promise<void> {
    const { clock, logger, observer } = this.context;
    const { host, settings } = this.options;
    const moment = { nowMs: clock.wallTimeMs(), settingsDigest: digestOf(settings) };
    const backoff = { ...computeBackoff(this.progress(), failure, moment), ...(this.usesDns && { usedDns: true }) };
    await this.update(({ order, retryRequested: _, ...progress }) => ({
      ...progress,
      ...(keepsOrder && order && { order }),
      backoff,
    }));
    observer.observeAcmeAttempt('failed');
    logger.warn('acme-attempt-failed', { host, reason: failure.error, waitMs: backoff.waitMs });
  }

  /** The authority's name for the certificate that the host has from it. */
  private async issuedId(): Promise<string | undefined> {
    const { issued } = this.certificate();
    return issued?.origin === this.directory ? renewalIdOf(issued.chainPem) : undefined;
  }

  private certificate(): RouteCertificate {
    const { host } = this.options;
    return this.context.store.view.get('certificate', host) ?? emptyCertificate(host);
  }

  private progress(): AcmeProgress {
    return progressOf(this.certificate(), this.directory);
  }

  private update(change: (progress: AcmeProgress) => AcmeProgress): Promise<void> {
    return updateCertificate(this.context, this.options.host, this.options.signal, (certificate) =>
      withProgress(certificate, change(progressOf(certificate, this.directory))),
    );
  }
}
