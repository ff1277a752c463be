import { isIP } from 'node:net';
import type { SecureContextOptions } from 'node:tls';
import type { NodeState } from '@skep/adapter-state-dir';
import { systemAddresses } from '@skep/adapter-system';
import type { Cluster } from '@skep/contracts';
import { type Clock, type Logger, RpcError, type Runnable, type Signer } from '@skep/ports';
import { chainOf, clientRootsOf, signingRootOf } from '../cluster/ca/trust.ts';
import type { ReplicatedStore } from '../state/replicated-store.ts';
import type { TlsListener } from '../api/docker/listener.ts';

/** How often a taken port is tried again, and the machine's addresses are compared with the certificate. */
const CHECK_PERIOD_MS = 10_000;
const REISSUE_PERIOD_MS = 24 * 60 * 60 * 1000;
const VALIDITY_MS = 7 * REISSUE_PERIOD_MS;

export interface TlsPortOptions {
  readonly store: Pick<ReplicatedStore, 'view' | 'subscribe'>;
  readonly state: NodeState;
  readonly hostname: string;
  /** Names the port in its setting, `--NAME-address`, and in log events. */
  readonly name: 'docker-api' | 'dashboard';
  /** Empty for no port. */
  readonly address: string;
  /** The port opens once the store has an object of this kind. */
  readonly openedBy: 'user' | 'session';
  readonly listen: (address: string, clusterId: string, context: SecureContextOptions) => Promise<TlsListener>;
  readonly signer: Signer;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Opens the HTTPS port of the Docker API or of the dashboard once somebody can log in there. Their clients verify the
 * host name, which a node's certificate lacks, so the port has a certificate of its own, only in memory.
 */
export class TlsPort implements Runnable {
  readonly name: string;
  private readonly options: TlsPortOptions;
  private listener: TlsListener | undefined;
  /** Everything that the served certificate depends on. */
  private served = '';
  private hasFailed = false;
  private isRequested = false;
  private reconciling: Promise<void> = Promise.resolve();

  constructor(options: TlsPortOptions) {
    this.options = options;
    this.name = `${options.name}-tls`;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { store, clock, logger, name, address, openedBy } = this.options;
    let changed = new AbortController();
    const stop = (): void => changed.abort();
    signal.addEventListener('abort', stop);
    const unsubscribe = store.subscribe(({ events }) => {
      if (events.length === 0 || events.some(({ kind }) => kind === openedBy || kind === 'cluster')) changed.abort();
    });
    while (!signal.aborted) {
      changed = new AbortController();
      await this.reconcileInTurn().catch((error: unknown) => {
        const remedy = `Set --${name}-address to a free port, or to off.`;
        if (!this.hasFailed) logger.error(`${this.name}-not-served`, { address, error, remedy });
        this.hasFailed = true;
      });
      await clock.sleep(CHECK_PERIOD_MS, changed.signal);
    }
    unsubscribe();
    await this.listener?.close();
  }

  /** Serves the port from now on, and returns the host:port at which others reach it. Rejects with RpcError. */
  async open(): Promise<string> {
    const { state, name, address } = this.options;
    const remedy = `Set the manager's --${name}-address to a free port.`;
    if (address === '') throw new RpcError('failed-precondition', `This manager's ${name} port is off. ${remedy}`);
    this.isRequested = true;
    await this.reconcileInTurn().catch((cause: Error) => {
      throw new RpcError('failed-precondition', `Cannot serve ${address}: ${cause.message}. ${remedy}`, { cause });
    });
    const host = state.settings.advertiseAddress.replace(/:\d+$/, '');
    return address.replace(/^(0\.0\.0\.0|\[::\])?(?=:\d+$)/, host);
  }

  private reconcileInTurn(): Promise<void> {
    this.reconciling = this.reconciling.catch(() => undefined).then(() => this.reconcile());
    return this.reconciling;
  }

  private async reconcile(): Promise<void> {
    const { store, clock, logger, listen, address, openedBy } = this.options;
    const cluster = store.view.cluster();
    if (address === '' || cluster === undefined) return;
    const isRouted = this.options.name === 'dashboard' && cluster.proxy?.dashboard !== undefined;
    const isUsed = this.isRequested || isRouted || store.view.count(openedBy) > 0;
    if (this.listener === undefined && !isUsed) return;
    const hosts = this.hosts();
    const period = Math.floor(clock.wallTimeMs() / REISSUE_PERIOD_MS);
    const inputs = [signingRootOf(cluster).certificatePem, chainOf(cluster), clientRootsOf(cluster), hosts, period];
    if (inputs.join() === this.served) return;
    const context = await this.issue(cluster, hosts);
    if (this.listener === undefined) {
      this.listener = await listen(address, cluster.id, context);
      logger.info(`${this.name}-listening`, { address });
    } else this.listener.setSecureContext(context);
    this.served = inputs.join();
    this.hasFailed = false;
  }

  private hosts(): readonly string[] {
    const { state, hostname, address: given } = this.options;
    const named = [state.settings.advertiseAddress, given].map((one) => one.replace(/^\[|\]?:\d+$/g, ''));
    const all = [
      ...named,
      hostname,
      ...systemAddresses().map(({ address }) => address),
      'localhost',
      '127.0.0.1',
      '::1',
    ];
    const isHost = (host: string): boolean => isIP(host) !== 0 || /^[a-z0-9][a-z0-9.-]*$/i.test(host);
    return [...new Set(all)].filter((host) => isHost(host) && host !== '0.0.0.0' && host !== '::');
  }

  private async issue(cluster: Cluster, hosts: readonly string[]): Promise<SecureContextOptions> {
    const { signer, clock } = this.options;
    const { privateKeyPem, requestPem } = await signer.createRequest();
    const validity = { nowMs: clock.wallTimeMs(), durationMs: VALIDITY_MS };
    const leaf = await signer.issueForServer(signingRootOf(cluster), requestPem, hosts, validity);
    return { key: privateKeyPem, cert: leaf + chainOf(cluster), ca: clientRootsOf(cluster) };
  }
}
