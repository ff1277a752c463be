import { Permits } from '@skep/adapter-system';
import type { ProxySettings, Route } from '@skep/contracts';
import { dnsZoneOf, tlsOf } from '@skep/objects';
import { type ChangeEvent, followKinds } from '@skep/store';
import { CLUSTER_KEY, KeyedJobs } from '../state/reconcile/keyed-jobs.ts';
import { AcmeAccountKeeper } from './acme-account.ts';
import { AcmeHost } from './acme-host.ts';
import { digestOf } from './acme-progress.ts';
import { type CertificateContext, emptyCertificate, updateCertificate } from './certificate-context.ts';
import { RecordKeeper } from './dns/record-keeper.ts';
import { findCoveringWildcard } from './dns/wildcards.ts';
import { copySecrets, createProxyKeys, issueInternal } from './local-certificates.ts';
import { computeStep, computeUnusedSteps, type Step, withRecordRemoval } from './next-step.ts';
import { originOf, routesByHost } from './wanted-certificates.ts';

const PARALLEL_MAX = { orders: 4, checks: 8, local: 8, propagations: 32, removals: 4 } as const;
/** Lets changes that come together share one pass over all hosts. */
const PASS_PAUSE_MS = 50;
/** Also bounds a wait that was computed with a wrong clock. */
const PASS_PERIOD_MS = 60_000;
/** An unexpected error may have cost an order, and authorities limit those. */
const PAUSE_AFTER_BUG_MS = 15 * 60_000;
/** The key of the account's job, which no host can have. */
const ACCOUNT = ' account';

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
export class CertificateController extends KeyedJobs<CertificateContext> {
  readonly name = 'route-certificates';
  private readonly account: AcmeAccountKeeper;
  /** By host, what its route asked for when its job began. */
  private readonly goals = new Map<string, string>();
  private readonly checks = new Map<string, { readonly goal: string; readonly atMs: number }>();
  /** Separate, so that dead names or a slow authority delay no other kind of work. */
  private readonly permits: Readonly<Record<Exclude<Step['kind'], 'wait'>, Permits>>;
  private routes: ReadonlyMap<string, Route> | undefined;

  constructor(context: CertificateContext) {
    super(context, { delayMs: PASS_PAUSE_MS, retryMsMin: PAUSE_AFTER_BUG_MS });
    this.account = new AcmeAccountKeeper(context);
    const [authority, local] = [new Permits(PARALLEL_MAX.orders), new Permits(PARALLEL_MAX.local)];
    const check = new Permits(PARALLEL_MAX.checks);
    this.permits = {
      order: authority,
      'ask-renewal': authority,
      check,
      issue: local,
      copy: local,
      store: local,
      'await-record': new Permits(PARALLEL_MAX.propagations),
      'remove-record': new Permits(PARALLEL_MAX.removals),
    };
  }

  protected override follow(event: ChangeEvent): void {
    if (changesRoutes(event)) this.routes = undefined;
    else if (event.kind !== 'certificate') return;
    if (this.dependencies.store.view.cluster()?.proxy !== undefined) this.mark(CLUSTER_KEY);
  }

  protected async runJob(key: string, signal: AbortSignal): Promise<number | undefined> {
    const { store } = this.dependencies;
    const cluster = store.view.cluster();
    const settings = cluster?.proxy;
    if (cluster === undefined || settings === undefined) return undefined;
    const routes = (this.routes ??= routesByHost(store.view));
    if (key === CLUSTER_KEY) {
      if (!settings.enabled || cluster.proxyKeys?.acmeKeyPem !== undefined) return this.markDue(routes, settings);
      await createProxyKeys(this.dependencies, cluster.id, signal);
    } else if (key === ACCOUNT) await this.account.updateContact(settings, signal);
    else {
      const route = routes.get(key);
      const step = route ? this.stepOf(route, routes, settings) : this.unusedSteps(routes, settings).get(key);
      this.goals.set(key, this.goalOf(route, settings));
      if (step !== undefined && step.kind !== 'wait') {
        await this.permits[step.kind].hold(signal, () => this.perform(step, { host: key, route }, signal));
      }
      this.goals.delete(key);
    }
    this.mark(CLUSTER_KEY);
    return undefined;
  }

  /** Starts the jobs that are due, and restarts those whose route has changed. Returns the time until the next pass. */
  private markDue(routes: ReadonlyMap<string, Route>, settings: ProxySettings): number {
    const goalOf = (host: string): string => this.goalOf(routes.get(host), settings);
    for (const [host, goal] of this.goals) if (goal !== goalOf(host)) this.restart(host);
    for (const [host, { goal }] of this.checks) if (goal !== goalOf(host)) this.checks.delete(host);
    const needsContact = settings.enabled && !this.isBusy(ACCOUNT) && this.account.needsNewContact(settings);
    if (needsContact && [...routes.values()].some((route) => tlsOf(route) === 'acme')) this.mark(ACCOUNT);

    const [nowMs, digest] = [this.dependencies.clock.wallTimeMs(), digestOf(settings)];
    const steps = this.unusedSteps(routes, settings);
    for (const [host, route] of routes) steps.set(host, this.stepOf(route, routes, settings, digest));
    let waitMs = PASS_PERIOD_MS;
    for (const [host, step] of steps) {
      if (this.isBusy(host)) continue;
      if (step.kind === 'wait') waitMs = Math.min(waitMs, step.untilMs - nowMs);
      else this.mark(host);
    }
    return waitMs;
  }

  private stepOf(
    route: Route,
    routes: ReadonlyMap<string, Route>,
    settings: ProxySettings,
    settingsDigest = digestOf(settings),
  ): Step {
    const { store, clock } = this.dependencies;
    const { host } = route;
    const nowMs = clock.wallTimeMs();
    const certificate = store.view.get('certificate', host) ?? emptyCertificate(host);
    const wildcard = findCoveringWildcard(store.view, host, { routes, settings, nowMs });
    const checkedAtMs = this.checks.get(host)?.atMs;
    const facts = { settings, settingsDigest, nowMs, route, certificate, wildcard, checkedAtMs };
    return withRecordRemoval(computeStep(facts), route, facts);
  }

  private unusedSteps(routes: ReadonlyMap<string, Route>, settings: ProxySettings): Map<string, Step> {
    const { store, clock } = this.dependencies;
    const nowMs = clock.wallTimeMs();
    const unused = store.view.list('certificate').filter(({ id }) => !routes.has(id));
    const steps = new Map<string, Step>();
    for (const [host, step] of computeUnusedSteps(unused, nowMs)) {
      const certificate = store.view.get('certificate', host) ?? emptyCertificate(host);
      steps.set(host, withRecordRemoval(step, undefined, { certificate, settings, nowMs }));
    }
    return steps;
  }

  private goalOf(route: Route | undefined, settings: ProxySettings): string {
    if (route === undefined) return '';
    const { enabled, dns } = settings;
    return [enabled, tlsOf(route), originOf(route, settings), dnsZoneOf(route.host, dns) && dns?.provider].join();
  }

  private async perform(
    step: Exclude<Step, { kind: 'wait' }>,
    { host, route }: { readonly host: string; readonly route: Route | undefined },
    signal: AbortSignal,
  ): Promise<void> {
    const { dependencies: context, account } = this;
    if (step.kind === 'store') {
      const { certificate } = step;
      return updateCertificate(context, host, signal, ({ meta }) => certificate && { ...certificate, meta });
    }
    const settings = context.store.view.cluster()?.proxy;
    const goal = this.goals.get(host);
    // The settings may have changed while the job waited for its turn.
    if (settings === undefined || goal !== this.goalOf(route, settings)) return;
    if ('record' in step) {
      const keeper = new RecordKeeper(context, { host, settings, signal });
      return step.kind === 'await-record' ? keeper.awaitPropagation(step.record) : keeper.remove(step.record);
    }
    if (route === undefined) return;
    if (step.kind === 'issue') return issueInternal(context, host, signal);
    const acme = new AcmeHost(context, { account, host, settings, signal });
    if (step.kind === 'ask-renewal') return acme.askRenewal();
    this.checks.delete(host);
    if (step.kind === 'order') return acme.order();
    await (step.kind === 'check' ? acme.check() : copySecrets(context, route, signal));
    this.checks.set(host, { goal, atMs: context.clock.wallTimeMs() });
  }
}
