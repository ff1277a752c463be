import { isProxyNode } from '@skep/assignments';
import type { FailureSample, Node, Task, TrafficReport, TrafficSample } from '@skep/contracts';
import { PROXY_SILENCE_MS, TIME_BUCKETS_MS } from '@skep/objects';
import { type FailedPath, listBaselines, type Timeline } from '@skep/orchestration';
import type { Clock } from '@skep/ports';
import type { ReplicatedStore } from '../../state/replicated-store.ts';
import { type CountedRoute, findRouteKey, listCountedRoutes, type RouteKey } from './counted-routes.ts';
import { addCounts, RecentCounts } from './recent-counts.ts';
import { RecentGroups } from './recent-groups.ts';
import { isValidReport } from './report-check.ts';

/** The time steps of a route's counts. They take 4.7 KB for each route that has had requests. */
const ROUTE_STEPS = { stepMs: 5_000, keptMs: 180_000, width: 4 + TIME_BUCKETS_MS.length };
/** The time steps of a task's counts. They take 2.4 KB for each task that has answered. */
const TASK_STEPS = { stepMs: 1_000, keptMs: 300_000, width: 2 };
/** The answers of further tasks count only for their routes. */
const TASKS_MAX = 10_000;

const FAILURE_LIMITS = { group: 100, total: 10_000 };
const PATH_LIMITS = { group: 50, total: 20_000 };
const FAILURES_KEPT_MS = 24 * 3_600_000;

export interface RouteCounts {
  readonly requestCount: number;
  readonly clientErrorCount: number;
  readonly serverErrorCount: number;
  /** The requests that the proxy itself has redirected or refused, which say nothing about the service. */
  readonly deflectedCount: number;
  /** A histogram of response times, with the buckets of TIME_BUCKETS_MS. */
  readonly timeCounts: readonly number[];
}

export interface Increments {
  readonly routes: readonly (CountedRoute & RouteCounts)[];
  /** The time that reports have covered. If it is 0, the counts are unknown. */
  readonly spanMs: number;
  /** Whether a proxy was silent for some of that time. */
  readonly isPartial: boolean;
}

/** What a task has answered in one second, on all routes and proxies. */
export interface TaskAnswers {
  /** The start of the second in which the reports arrived, on the timeline. */
  readonly atMs: number;
  readonly taskId: string;
  readonly specVersion: number;
  readonly count: number;
  readonly failedCount: number;
}

export interface Failure extends FailureSample {
  readonly firstAtMs: number;
  readonly atMs: number;
  readonly task: Task | undefined;
}

interface TaskRecord {
  readonly task: Task;
  readonly recent: RecentCounts;
  lastMs: number;
}

type BoardClock = Pick<Clock, 'wallTimeMs' | 'monotonicMs'>;

/** What the proxies have answered lately, by route and by task. In memory only, so a new leader starts empty. */
export class TrafficBoard {
  readonly timeline: Timeline;
  private readonly store: Pick<ReplicatedStore, 'view'>;
  private readonly clock: BoardClock;
  private readonly routes = new Map<string, { readonly recent: RecentCounts; untaken: number[] }>();
  /** By service ID and task ID. A record outlasts its task. */
  private readonly tasks = new Map<string, Map<string, TaskRecord>>();
  /** By service ID, copies of the answers that unfinished updates are compared with. */
  private baselines = new Map<string, readonly TaskAnswers[]>();
  private untaken = { spanMs: 0, isPartial: false };
  private taskCount = 0;
  private readonly failures = new RecentGroups<Failure>(FAILURE_LIMITS);
  private readonly paths = new RecentGroups<FailedPath>(PATH_LIMITS);
  /** Each node's latest report, and when one last showed that earlier ones were lost. */
  private readonly heard = new Map<string, { atMs: number; sequence: number; gapAtMs: number }>();
  /** The latest stretch of time in which reports have kept coming. */
  private measured = { fromMs: 0, toMs: Number.NEGATIVE_INFINITY };

  constructor({
    store,
    clock,
    timeline,
  }: { store: Pick<ReplicatedStore, 'view'>; clock: BoardClock; timeline: Timeline }) {
    this.store = store;
    this.clock = clock;
    this.timeline = timeline;
  }

  /** Takes a proxy node's report, unless it is invalid. Drops the samples of routes that do not exist. */
  note(nodeId: string, report: TrafficReport): void {
    const { view } = this.store;
    const node = view.get('node', nodeId);
    if (node === undefined || !isProxyNode(view.cluster()?.proxy, node) || !isValidReport(report)) return;
    const nowMs = this.clock.monotonicMs();
    const fromMs = this.isMeasuring ? this.measured.fromMs : nowMs - Math.min(report.spanMs, PROXY_SILENCE_MS);
    this.untaken.spanMs += nowMs - Math.max(fromMs, this.measured.toMs);
    const last = this.heard.get(nodeId);
    const hasGap = this.isMeasuring && last !== undefined && report.sequence !== last.sequence + 1;
    // This node was missing while others reported.
    this.untaken.isPartial ||= hasGap || (this.isMeasuring && this.isSilent(nodeId));
    this.measured = { fromMs, toMs: nowMs };
    const gapAtMs = hasGap ? nowMs : (last?.gapAtMs ?? -Infinity);
    this.heard.set(nodeId, { atMs: nowMs, sequence: report.sequence, gapAtMs });
    for (const sample of report.samples) {
      const key = findRouteKey(view, sample.serviceName, sample.route);
      if (key === undefined) continue;
      this.noteRoute(key, sample, nowMs);
      const task = this.noteTask(key, sample, nowMs);
      for (const failure of sample.failures) this.noteFailure(key, task, failure);
    }
  }

  /** Whether any proxy reports. If none does, every figure is unknown. */
  private get isMeasuring(): boolean {
    return this.clock.monotonicMs() - this.measured.toMs <= PROXY_SILENCE_MS;
  }

  /** The proxy nodes that are silent, or lost reports in the window. A manager without a worker runs no proxy. */
  missingNodes(windowMs: number): Node[] {
    const { view } = this.store;
    const sinceMs = this.clock.monotonicMs() - windowMs;
    const hasGap = (id: string): boolean => (this.heard.get(id)?.gapAtMs ?? -Infinity) > sinceMs;
    return view
      .list('node')
      .filter(({ id, status }) => status.address !== '' && (this.isSilent(id) || hasGap(id)))
      .filter((node) => isProxyNode(view.cluster()?.proxy, node));
  }

  /**
   * A route's counts in the latest window of up to 3 minutes, which is extended to a step of 5 s. `spanMs` is the part
   * of it that reports cover. Undefined if the counts are unknown.
   */
  routeCounts(key: RouteKey, windowMs: number): (RouteCounts & { readonly spanMs: number }) | undefined {
    if (!this.isMeasuring) return undefined;
    const { fromMs, toMs } = this.measured;
    const { stepMs, keptMs } = ROUTE_STEPS;
    const startMs = Math.floor(Math.max(fromMs, toMs - Math.min(windowMs, keptMs)) / stepMs) * stepMs;
    const counts = toRouteCounts(this.routes.get(textOf(key))?.recent.sumSince(startMs));
    return { ...counts, spanMs: Math.max(1, Math.round(toMs - Math.max(fromMs, startMs))) };
  }

  /** What has been counted since the previous call. Only the history calls it. */
  takeIncrements(): Increments {
    const { spanMs, isPartial } = this.untaken;
    this.untaken = { spanMs: 0, isPartial: false };
    const routes = listCountedRoutes(this.store.view).map((route) => ({
      ...route,
      ...toRouteCounts(this.routes.get(textOf(route))?.untaken.splice(0)),
    }));
    return { routes, spanMs: Math.round(spanMs), isPartial: isPartial || this.missingNodes(0).length > 0 };
  }

  /** The last 5 minutes of a service's tasks, including those that are gone. */
  answersOf(serviceId: string): TaskAnswers[] {
    const nowMs = this.clock.monotonicMs();
    const offsetMs = Math.round(this.timeline.nowMs() - nowMs);
    return [...(this.tasks.get(serviceId)?.values() ?? [])].flatMap(({ task, recent }) =>
      recent.since(nowMs - TASK_STEPS.keptMs).map(({ startMs, counts: [count = 0, failedCount = 0] }) => ({
        atMs: startMs + offsetMs,
        taskId: task.id,
        specVersion: task.specVersion,
        count,
        failedCount,
      })),
    );
  }

  /** The kept answers that are too old for `answersOf`. */
  baselineOf(serviceId: string): TaskAnswers[] {
    const untilMs = this.timeline.nowMs() - TASK_STEPS.keptMs;
    return this.baselines.get(serviceId)?.filter(({ atMs }) => atMs < untilMs) ?? [];
  }

  /** The different paths that the tasks of one version have failed last, oldest first. */
  failedPathsOf(serviceId: string, specVersion: number): FailedPath[] {
    return this.paths.entriesOf(`${serviceId} ${specVersion}`);
  }

  /** The route's recent failed requests, oldest first. */
  failuresOf(key: RouteKey): Failure[] {
    return this.failures.entriesOf(textOf(key));
  }

  dropStale(): void {
    this.keepBaselines();
    const nowMs = this.clock.monotonicMs();
    const existing = new Set(listCountedRoutes(this.store.view).map(textOf));
    for (const key of this.routes.keys()) if (!existing.has(key)) this.routes.delete(key);
    for (const id of this.heard.keys()) if (this.store.view.get('node', id) === undefined) this.heard.delete(id);
    this.taskCount = 0;
    for (const [serviceId, records] of this.tasks) {
      for (const [id, { lastMs }] of records) if (nowMs - lastMs > TASK_STEPS.keptMs) records.delete(id);
      if (records.size === 0) this.tasks.delete(serviceId);
      this.taskCount += records.size;
    }
    const [wallMs, timelineMs] = [this.clock.wallTimeMs(), this.timeline.nowMs()];
    this.failures.keepOnly(({ atMs }) => wallMs - atMs <= FAILURES_KEPT_MS);
    this.paths.keepOnly(({ lastAtMs }) => timelineMs - lastAtMs <= FAILURES_KEPT_MS);
  }

  private keepBaselines(): void {
    const baselines = listBaselines(this.timeline.convertView(this.store.view));
    const wanted = Map.groupBy(baselines, ({ serviceId }) => serviceId);
    const kept = new Map<string, readonly TaskAnswers[]>();
    for (const [id, spans] of wanted) {
      const isWanted = ({ atMs }: TaskAnswers): boolean =>
        spans.some(({ fromMs, toMs }) => atMs >= fromMs && atMs <= toMs);
      kept.set(id, [...this.baselineOf(id), ...this.answersOf(id)].filter(isWanted));
    }
    this.baselines = kept;
  }

  private isSilent(nodeId: string): boolean {
    return this.clock.monotonicMs() - (this.heard.get(nodeId)?.atMs ?? -Infinity) > PROXY_SILENCE_MS;
  }

  private noteRoute(key: RouteKey, sample: TrafficSample, nowMs: number): void {
    const { taskId, requestCount, clientErrorCount, serverErrorCount, timeCounts } = sample;
    const text = textOf(key);
    const record = this.routes.get(text) ?? { recent: new RecentCounts(ROUTE_STEPS), untaken: [] };
    this.routes.set(text, record);
    const deflectedCount = taskId === '' ? requestCount - serverErrorCount : 0;
    const row = [requestCount, clientErrorCount, serverErrorCount, deflectedCount, ...timeCounts];
    record.recent.add(nowMs, row);
    addCounts(record.untaken, row);
  }

  /** Returns the sample's task, if that belongs to the route's service. */
  private noteTask({ serviceId }: RouteKey, sample: TrafficSample, nowMs: number): Task | undefined {
    let record = this.tasks.get(serviceId)?.get(sample.taskId);
    if (record === undefined) {
      const task = this.store.view.get('task', sample.taskId);
      if (task?.serviceId !== serviceId) return undefined;
      if (this.taskCount >= TASKS_MAX) return task;
      record = { task, recent: new RecentCounts(TASK_STEPS), lastMs: nowMs };
      this.tasks.set(serviceId, (this.tasks.get(serviceId) ?? new Map<string, TaskRecord>()).set(task.id, record));
      this.taskCount += 1;
    }
    record.lastMs = nowMs;
    record.recent.add(nowMs, [sample.requestCount, sample.serverErrorCount]);
    return record.task;
  }

  private noteFailure(key: RouteKey, task: Task | undefined, failure: FailureSample): void {
    const { method, path, status, count, workedAgoMs, timeout } = failure;
    const atMs = this.clock.wallTimeMs();
    const sum = (before?: { count: number }): number => Math.min(count + (before?.count ?? 0), Number.MAX_SAFE_INTEGER);
    const kind = [method, path, status, task?.id].join(' ');
    this.failures.update(textOf(key), kind, (before) => ({
      ...{ method, path, status, task, atMs, ...(timeout && { timeout }) },
      firstAtMs: before?.firstAtMs ?? atMs,
      count: sum(before),
    }));
    if (task === undefined) return;
    const nowMs = this.timeline.nowMs();
    this.paths.update(`${task.serviceId} ${task.specVersion}`, `${method} ${path} ${status}`, (before) => {
      const workedAtMs = Math.max(before?.workedAtMs ?? 0, workedAgoMs === undefined ? 0 : nowMs - workedAgoMs);
      const failingSinceMs =
        before !== undefined && before.failingSinceMs >= workedAtMs ? before.failingSinceMs : nowMs;
      return { method, path, status, count: sum(before), workedAtMs, failingSinceMs, lastAtMs: nowMs };
    });
  }
}

function textOf({ serviceId, route }: RouteKey): string {
  return `${serviceId} ${route}`;
}

function toRouteCounts(row: readonly number[] = []): RouteCounts {
  const [requestCount = 0, clientErrorCount = 0, serverErrorCount = 0, deflectedCount = 0, ...times] = row;
  const timeCounts = TIME_BUCKETS_MS.map((_, index) => times[index] ?? 0);
  return { requestCount, clientErrorCount, serverErrorCount, deflectedCount, timeCounts };
}
