import { Permits } from '@skep/adapter-system';
import type { ProxySettings, Route } from '@skep/contracts';
import { tlsOf } from '@skep/objects';
import type { Runnable } from '@skep/ports';
import { followKinds } from '@skep/store';
import { ALL_KEYS, DirtyKeys } from '../state/reconcile/dirty-keys.ts';
import { ReplicationError } from '../state/replicated-store.ts';
import { AcmeAccountKeeper } from './acme-account.ts';
import { AcmeHost } from './acme-host.ts';
import { digestOf } from './acme-progress.ts';
import { type CertificateContext, emptyCertificate, updateCertificate } from './certificate-context.ts';
import { copySecrets, createProxyKeys, issueInternal } from './local-certificates.ts';
import { computeStep, computeUnusedSteps, type Step, type Work } from './next-step.ts';
import { originOf, routesByHost } from './wanted-certificates.ts';

const PARALLEL_MAX = { orders: 4, checks: 8, local: 8 } as const;
/** Lets changes that come together share one pass over all hosts. */
const PASS_PAUSE_MS = 50;
/** Also bounds a wait that was computed with a wrong clock. */
const PASS_PERIOD_MS = 60_000;
const PAUSE_AFTER_BUG_MS = 15 * 60_000;
/** The key of the account's job, which no host can have. */
const ACCOUNT = ' account';

interface Job {
  /** What the route asked for when the job began. */
  readonly goal: string;
  readonly cancel: AbortController;
  readonly done: Promise<void>;
}

const changesRoutes = followKinds<boolean>(
  {
    cluster: () => true,
    service: (event) =>
      event.action === 'updated'
        ? event.object.spec.routes !== event.previous.spec.routes
        : event.object.spec.routes !== undefined,
  },
  false,
);

/** Runs on the leader. Gives every host the certificate that its routes ask for, with one job at a time for each. */
export class CertificateController implements Runnable {
  readonly name = 'route-certificates';
  private readonly context: CertificateContext;
  private readonly account: AcmeAccountKeeper;
  private readonly dirty = new DirtyKeys();
  private readonly jobs = new Map<string, Job>();
  private readonly checks = new Map<string, { readonly goal: string; readonly atMs: number }>();
  private readonly failed = new AbortController();
  /** Separate, so that dead names or a slow authority delay no other kind of work. */
  private readonly permits: Readonly<Record<Work | 'store', Permits>>;
  private routes: ReadonlyMap<string, Route> | undefined;

  constructor(context: CertificateContext) {
    this.context = context;
    this.account = new AcmeAccountKeeper(context);
    const [authority, local] = [new Permits(PARALLEL_MAX.orders), new Permits(PARALLEL_MAX.local)];
    const check = new Permits(PARALLEL_MAX.checks);
    this.permits = { order: authority, 'ask-renewal': authority, check, issue: local, copy: local, store: local };
  }

  async run(signal: AbortSignal): Promise<void> {
    const { store, clock } = this.context;
    const until = AbortSignal.any([signal, this.failed.signal]);
    const unsubscribe = store.subscribe(({ events }) => {
      if (events.some((event) => changesRoutes(event))) this.routes = undefined;
      else if (!events.some(({ kind }) => kind === 'certificate')) return;
      if (store.view.cluster()?.proxy !== undefined) this.dirty.mark(ALL_KEYS);
    });
    try {
      while (!until.aborted) {
        this.dirty.take();
        const durationMs = await this.reconcile(until);
        await this.dirty.wait(durationMs === undefined ? undefined : { clock, durationMs }, until);
        await clock.sleep(PASS_PAUSE_MS, until);
      }
    } finally {
      unsubscribe();
      for (const { cancel } of this.jobs.values()) cancel.abort();
      await Promise.all([...this.jobs.values()].map(({ done }) => done));
    }
    if (!signal.aborted) throw this.failed.signal.reason;
  }

  /** Starts what is due. Returns the time until the next pass, or undefined if only a change can call for one. */
  private async reconcile(signal: AbortSignal): Promise<number | undefined> {
    const { store, clock } = this.context;
    const cluster = store.view.cluster();
    const settings = cluster?.proxy;
    if (cluster === undefined || settings === undefined) return undefined;
    if (settings.enabled && cluster.proxyKeys?.acmeKeyPem === undefined) {
      await createProxyKeys(this.context, cluster.id, signal);
      return 0;
    }
    const routes = (this.routes ??= routesByHost(store.view));
    const goalOf = (key: string): string => this.goalOf(routes.get(key), settings);
    for (const [key, { goal, cancel }] of this.jobs) if (key !== ACCOUNT && goal !== goalOf(key)) cancel.abort();
    for (const [host, { goal }] of this.checks) if (goal !== goalOf(host)) this.checks.delete(host);
    this.maybeUpdateContact(routes, settings);

    const nowMs = clock.wallTimeMs();
    let waitMs = PASS_PERIOD_MS;
    for (const [host, step] of this.computeSteps(routes, settings, nowMs)) {
      if (this.jobs.has(host)) continue;
      if (step.kind === 'wait') waitMs = Math.min(waitMs, step.untilMs - nowMs);
      else {
        const work = (until: AbortSignal): Promise<void> =>
          this.perform(step, { host, route: routes.get(host) }, until);
        this.start(host, goalOf(host), (until) => this.permits[step.kind].hold(until, () => work(until)));
      }
    }
    return waitMs;
  }

  private *computeSteps(
    routes: ReadonlyMap<string, Route>,
    settings: ProxySettings,
    nowMs: number,
  ): Iterable<readonly [string, Step]> {
    const { view } = this.context.store;
    const shared = { settings, settingsDigest: digestOf(settings), nowMs };
    for (const [host, route] of routes) {
      const certificate = view.get('certificate', host) ?? emptyCertificate(host);
      yield [host, computeStep({ ...shared, route, certificate, checkedAtMs: this.checks.get(host)?.atMs })];
    }
    const unused = view.list('certificate').filter(({ id }) => !routes.has(id));
    yield* computeUnusedSteps(unused, nowMs);
  }

  private goalOf(route: Route | undefined, settings: ProxySettings): string {
    return route === undefined ? '' : [settings.enabled, tlsOf(route), originOf(route, settings)].join();
  }

  private maybeUpdateContact(routes: ReadonlyMap<string, Route>, settings: ProxySettings): void {
    if (!settings.enabled || this.jobs.has(ACCOUNT) || !this.account.needsNewContact(settings)) return;
    if (![...routes.values()].some((route) => tlsOf(route) === 'acme')) return;
    this.start(ACCOUNT, '', (signal) => this.account.updateContact(settings, signal));
  }

  private start(key: string, goal: string, work: (signal: AbortSignal) => Promise<void>): void {
    const cancel = new AbortController();
    const done = work(cancel.signal)
      .catch(async (error: unknown) => {
        if (cancel.signal.aborted) return;
        if (error instanceof ReplicationError) return this.failed.abort(error);
        // The next leader would meet the same fault, so one host's must not end the leadership.
        this.context.logger.error('route-certificate-failed', { host: key, error });
        await this.context.clock.sleep(PAUSE_AFTER_BUG_MS, cancel.signal);
      })
      .then(() => {
        this.jobs.delete(key);
        this.dirty.mark(ALL_KEYS);
      });
    this.jobs.set(key, { goal, cancel, done });
  }

  private async perform(
    step: Exclude<Step, { kind: 'wait' }>,
    { host, route }: { readonly host: string; readonly route: Route | undefined },
    signal: AbortSignal,
  ): Promise<void> {
    const { context, account } = this;
    if (step.kind === 'store') {
      const { certificate } = step;
      return updateCertificate(context, host, signal, ({ meta }) => certificate && { ...certificate, meta });
    }
    const settings = context.store.view.cluster()?.proxy;
    const goal = this.jobs.get(host)?.goal;
    // The settings may have changed while the job waited for its turn.
    if (route === undefined || settings === undefined || goal !== this.goalOf(route, settings)) return;
    if (step.kind === 'issue') return issueInternal(context, host, signal);
    const acme = new AcmeHost(context, { account, host, settings, signal });
    if (step.kind === 'ask-renewal') return acme.askRenewal();
    this.checks.delete(host);
    if (step.kind === 'order') return acme.order();
    await (step.kind === 'check' ? acme.check() : copySecrets(context, route, signal));
    this.checks.set(host, { goal, atMs: context.clock.wallTimeMs() });
  }
}
