import { Permits } from '@skep/adapter-system';
import { mustExist } from '@skep/base';
import type { AcmeAccount, ProxySettings } from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import { type AcmeAuthority, type AcmeAuthorityOptions, AcmeError } from '@skep/ports';
import { type CertificateContext, updateKeys } from './certificate-context.ts';
import { directoryOf } from './wanted-certificates.ts';

const CONTACT_RETRY_MS = 15 * 60_000;

/** The cluster's account with the authority that the settings name. */
export class AcmeAccountKeeper {
  private readonly context: CertificateContext;
  private readonly registration = new Permits(1);
  private client: { readonly options: AcmeAuthorityOptions; readonly authority: AcmeAuthority } | undefined;
  private failedContact: { readonly email: string; readonly atMs: number } | undefined;

  constructor(context: CertificateContext) {
    this.context = context;
  }

  async authority(settings: ProxySettings): Promise<AcmeAuthority> {
    const { authorityOf } = await this.context.loadAcme();
    const accountKeyPem = mustExist(this.context.store.view.cluster()?.proxyKeys?.acmeKeyPem, 'the account key');
    const options = { directoryUrl: directoryOf(settings), rootsPem: settings.acmeCa, accountKeyPem };
    if (this.client === undefined || !deepEqual(this.client.options, options)) {
      this.client = { options, authority: authorityOf(options) };
    }
    return this.client.authority;
  }

  /** Registers the account if necessary. An outdated contact does not hold up an order. */
  url(settings: ProxySettings, signal: AbortSignal): Promise<string> {
    return this.registration.hold(signal, async () => this.stored(settings)?.url ?? this.register(settings, signal));
  }

  /** For an authority that no longer knows the account. */
  forget(signal: AbortSignal): Promise<void> {
    return updateKeys(this.context, signal, ({ acmeAccount: _, ...keys }) => keys);
  }

  needsNewContact(settings: ProxySettings): boolean {
    const { email, atMs = 0 } = this.failedContact ?? {};
    if (email === settings.email && this.context.clock.monotonicMs() < atMs + CONTACT_RETRY_MS) return false;
    return (this.stored(settings)?.email ?? settings.email) !== settings.email;
  }

  async updateContact(settings: ProxySettings, signal: AbortSignal): Promise<void> {
    try {
      await this.registration.hold(signal, () => this.register(settings, signal));
    } catch (error) {
      if (!(error instanceof AcmeError) || signal.aborted) throw error;
      this.failedContact = { email: settings.email, atMs: this.context.clock.monotonicMs() };
      this.context.logger.warn('acme-contact-not-updated', { reason: error.message });
    }
  }

  private stored(settings: ProxySettings): AcmeAccount | undefined {
    const account = this.context.store.view.cluster()?.proxyKeys?.acmeAccount;
    return account?.directory === directoryOf(settings) ? account : undefined;
  }

  /** Can be repeated, because an authority has one account for each key. */
  private async register(settings: ProxySettings, signal: AbortSignal): Promise<string> {
    const { email } = settings;
    const url = await (await this.authority(settings)).register(email, signal);
    const acmeAccount = { directory: directoryOf(settings), url, email };
    await updateKeys(this.context, signal, (keys) => ({ ...keys, acmeAccount }));
    return url;
  }
}
