import { Permits } from '@skep/adapter-system';
import { backOffMs, messageOf } from '@skep/base';
import type { RouteProbe } from '@skep/contracts';
import { timeoutSignal } from '@skep/ports';
import { type CheckedRoute, checkPlan } from '../checked-plan.ts';
import { HaproxyInstance } from './haproxy-instance.ts';
import type { NodeProxyOptions } from '../proxy-options.ts';
import { ProxyFiles } from './proxy-files.ts';
import type { NodeProxy, ProxyCredentials, ProxyPlan } from '../proxy-plan.ts';
import { RouteMetrics } from '../counting/route-metrics.ts';
import { requestRoute } from '../route-probe.ts';

const CHECK_PERIOD_MS = 1_000;
/** After a failure the period doubles up to this. */
const RETRY_PERIOD_MAX_MS = 10_000;

/** A scrape waits this long for a reload to end, and then reports the previous counts. */
const SCRAPE_WAIT_MS = 2_000;

const PROBLEMS_SHOWN_MAX = 3;

/** How long a closed backend may finish its requests. A WebSocket would never end. */
const CLOSED_GRACE_MS = 10_000;

/** Serves the latest plan, one step at a time, and retries until it is served. */
export class HaproxyDriver implements NodeProxy {
  problem: string | undefined;
  private readonly options: NodeProxyOptions;
  private readonly files: ProxyFiles;
  private readonly metrics = new RouteMetrics();
  private readonly instance: HaproxyInstance;
  private readonly turn = new Permits(1);
  private plan: ProxyPlan | undefined;
  private routes: readonly CheckedRoute[] = [];
  private credentials: ProxyCredentials | undefined;
  /** By backend ID, when each of the plan's closed backends was closed. */
  private closedAtMs: ReadonlyMap<string, number> = new Map();
  private isPending = false;
  private failures = 0;
  private sampling: Promise<void> | undefined;

  constructor(options: NodeProxyOptions) {
    this.options = options;
    this.files = new ProxyFiles(options);
    this.instance = new HaproxyInstance(options, this.files, this.metrics);
    if (options.registry !== undefined) this.metrics.register(options.registry, () => this.sampleMetrics());
    void this.supervise();
  }

  get isBehind(): boolean {
    return this.instance.isBehind;
  }

  async apply(plan: ProxyPlan | undefined): Promise<void> {
    this.plan = plan;
    const nowMs = this.options.clock.monotonicMs();
    this.closedAtMs = new Map(plan?.closedIds?.map((id) => [id, this.closedAtMs.get(id) ?? nowMs]));
    this.credentials = plan && (plan.credentials ?? this.credentials);
    this.isPending = true;
    await this.turn.hold(this.options.signal, async () => {
      // Of several plans that have waited, only the last is served.
      if (this.isPending) await this.reconcile();
    });
  }

  async drainingBackends(): Promise<ReadonlySet<string>> {
    return await this.turn.hold(this.options.signal, () => {
      const listed = this.plan?.routes.flatMap(({ backends }) => backends.map(({ id }) => id));
      const dueMs = this.options.clock.monotonicMs() - CLOSED_GRACE_MS;
      const overdue = [...this.closedAtMs].flatMap(([id, atMs]) => (atMs <= dueMs ? id : []));
      return this.instance.findDraining(new Set(listed), new Set(overdue));
    });
  }

  probe(probes: readonly RouteProbe[]): Promise<readonly number[]> {
    const statusOf = async (probe: RouteProbe): Promise<number> => {
      const route = this.routes.find((one) => one.name === probe.route && one.serviceName === probe.serviceName);
      if (route === undefined) return 0;
      const status = await requestRoute(this.options.runDirectory, route, probe.path).catch(() => 0);
      this.metrics.leaveOut(route, status);
      return status;
    };
    return Promise.all(probes.map(statusOf));
  }

  private async supervise(): Promise<void> {
    const { clock, logger, signal } = this.options;
    const check = async (): Promise<void> => {
      if (this.failures > 0 || (this.plan !== undefined && (await this.instance.needsRepair()))) await this.reconcile();
      await this.reportTraffic();
    };
    while (!signal.aborted) {
      await clock.sleep(backOffMs(this.failures + 1, CHECK_PERIOD_MS, RETRY_PERIOD_MAX_MS), signal);
      await this.turn.hold(signal, check).catch((error: unknown) => {
        if (!signal.aborted) logger.warn('proxy.check-failed', { error: messageOf(error) });
      });
    }
  }

  private async reportTraffic(): Promise<void> {
    try {
      for (const report of await this.instance.measureTraffic()) this.options.onTraffic?.(report);
    } catch (error) {
      this.options.logger.debug('proxy.sample-failed', { error: messageOf(error) });
    }
  }

  private async reconcile(): Promise<void> {
    const { plan } = this;
    this.isPending = false;
    try {
      this.report(await (plan === undefined ? this.remove() : this.serve(plan)));
      this.failures = 0;
    } catch (error) {
      this.failures += 1;
      if (!this.options.signal.aborted) this.report([messageOf(error)]);
    }
  }

  private async serve(plan: ProxyPlan): Promise<readonly string[]> {
    const credentials = this.credentials ?? (await this.files.loadCredentials());
    const checked = checkPlan(plan, credentials);
    this.routes = checked.routes;
    this.metrics.follow(checked.routes);
    const problems = await this.instance.serve(checked);
    // Saved last, so that a full disk does not keep the plan from being served.
    await this.files.saveCredentials(credentials);
    return [...checked.problems, ...problems];
  }

  private async remove(): Promise<readonly string[]> {
    await this.instance.stop();
    await this.files.remove();
    this.metrics.follow([]);
    return [];
  }

  private report(problems: readonly string[]): void {
    const hidden = problems.length - PROBLEMS_SHOWN_MAX;
    const shown = [...problems.slice(0, PROBLEMS_SHOWN_MAX), ...(hidden > 0 ? [`(${hidden} more)`] : [])];
    const problem = shown.join(' ') || undefined;
    if (problem === this.problem) return;
    this.problem = problem;
    if (problem !== undefined) this.options.logger.warn('proxy.problem', { problem });
    this.options.onProblemChange?.();
  }

  private sampleMetrics(): Promise<void> {
    this.sampling ??= this.turn
      .hold(timeoutSignal(SCRAPE_WAIT_MS), () => this.instance.sampleMetrics())
      .catch((error: unknown) => this.options.logger.debug('proxy.sample-failed', { error: messageOf(error) }))
      .finally(() => {
        this.sampling = undefined;
      });
    return this.sampling;
  }
}
