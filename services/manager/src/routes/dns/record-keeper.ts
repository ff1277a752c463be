import { mustExist } from '@skep/base';
import type { ChallengeRecord, ProxySettings } from '@skep/contracts';
import { dnsZoneOf } from '@skep/objects';
import { AcmeError, type DnsProvider } from '@skep/ports';
import { type CertificateContext, emptyCertificate, updateCertificate } from '../certificate-context.ts';
import { activeRecordOf, isSameRecord, recordsOf, REMOVAL_ATTEMPTS_MAX } from './challenge-records.ts';
import { locateRecord, readCredentials } from './dns-provider.ts';

/** With split DNS or a firewall, the leader never sees the record, although the authority does. */
const PROPAGATION_MS_MAX = 5 * 60_000;
/** Also passes before the first query, because an anycast address stands for more servers than the one that answers. */
const POLL_PERIOD_MS = 5_000;

interface RecordKeeperOptions {
  readonly host: string;
  readonly settings: ProxySettings;
  readonly signal: AbortSignal;
}

/** Carries out one step for a host's TXT records, and stores what came of it. */
export class RecordKeeper {
  private readonly context: CertificateContext;
  private readonly options: RecordKeeperOptions;

  constructor(context: CertificateContext, options: RecordKeeperOptions) {
    this.context = context;
    this.options = options;
  }

  /** Publishes the order's record if necessary. Returns whether the authority may look for it. Throws AcmeError. */
  async publish(orderUrl: string, token: string): Promise<boolean> {
    const { store, clock, loadAcme } = this.context;
    const { host, settings, signal } = this.options;
    const active = activeRecordOf(store.view.get('certificate', host) ?? emptyCertificate(host), settings);
    if (active !== undefined && active.state !== 'requested') return active.state === 'ready';
    const dns = mustExist(settings.dns, 'the DNS settings');
    const keyAuthorization = `${token}.${mustExist(store.view.cluster()?.proxyKeys?.acmeThumbprint, 'the thumbprint')}`;
    const record: ChallengeRecord = {
      ...(await locateRecord((await loadAcme()).dnsLookups, dns, { host, keyAuthorization })),
      provider: dns.provider,
      secretId: mustExist(dns.secret, "the provider's secret").source,
      orderUrl,
      state: 'requested',
      changedAtMs: clock.wallTimeMs(),
      failedRemovalCount: 0,
      error: '',
    };
    await this.update((records) => [...records.filter((one) => !isSameRecord(one, record)), record]);
    await (await this.providerOf(record)).add(record, signal);
    await this.change(record, { state: 'published' });
    return false;
  }

  /** The time limit counts from the publication, also if an earlier leader did that. */
  async awaitPropagation(record: ChallengeRecord): Promise<void> {
    const { clock, logger, loadAcme } = this.context;
    const { host, signal } = this.options;
    const { dnsLookups } = await loadAcme();
    const endsAtMs = clock.monotonicMs() + PROPAGATION_MS_MAX - Math.max(clock.wallTimeMs() - record.changedAtMs, 0);
    let isPropagated: boolean;
    do {
      await clock.sleep(POLL_PERIOD_MS, signal);
      signal.throwIfAborted();
      isPropagated = await dnsLookups.isPropagated(record);
    } while (!isPropagated && clock.monotonicMs() < endsAtMs);
    if (!isPropagated) logger.warn('acme-dns-record-not-seen', { host, record: record.name });
    await this.change(record, { state: 'ready' });
  }

  async remove(record: ChallengeRecord): Promise<void> {
    const { host, signal } = this.options;
    try {
      await (await this.providerOf(record)).remove(record, signal);
    } catch (error) {
      if (!(error instanceof AcmeError) || signal.aborted) throw error;
      const failedRemovalCount = record.failedRemovalCount + 1;
      const isRetried = failedRemovalCount < REMOVAL_ATTEMPTS_MAX;
      const fields = { host, record: record.name, value: record.value, reason: error.message, isRetried };
      this.context.logger.warn('acme-dns-record-not-removed', fields);
      if (isRetried) return this.change(record, { failedRemovalCount, error: error.message });
    }
    await this.update((records) => records.filter((one) => !isSameRecord(one, record)));
  }

  /** A new secret replaces the record's own, but is never sent to another provider. */
  private async providerOf({ provider, name, secretId }: ChallengeRecord): Promise<DnsProvider> {
    const { dns } = this.options.settings;
    const isCurrent = dns?.provider === provider && dnsZoneOf(name, dns) !== undefined;
    const credentials = readCredentials(this.context.store.view, isCurrent ? dns.secret?.source : secretId);
    return (await this.context.loadAcme()).dnsProviderOf({ provider, credentials });
  }

  private change(record: ChallengeRecord, fields: Partial<ChallengeRecord>): Promise<void> {
    const changed = { ...record, ...fields, changedAtMs: this.context.clock.wallTimeMs() };
    return this.update((records) => records.map((one) => (isSameRecord(one, record) ? changed : one)));
  }

  private update(change: (records: readonly ChallengeRecord[]) => readonly ChallengeRecord[]): Promise<void> {
    return updateCertificate(this.context, this.options.host, this.options.signal, (certificate) => {
      const { challengeRecords: _, ...rest } = certificate;
      const items = change(recordsOf(certificate));
      return items.length === 0 ? rest : { ...rest, challengeRecords: { items } };
    });
  }
}
