import { isProxyNode, proxyProblemOf } from '@skep/assignments';
import type { RouteProbe, Service, StackRevision } from '@skep/contracts';
import {
  type AnswerSource,
  describeErrors,
  findRouteErrors,
  hasAnswered,
  listProbes,
  type ProbeResult,
  type ReleaseVerdict,
} from '@skep/orchestration';
import type { ReplicatedStore } from '../../state/replicated-store.ts';
import { revisionsOf } from '../../state/stack-revisions.ts';
import type { Dispatcher } from '../dispatcher/dispatcher.ts';
import { changedNames, nameOf, stayingServices } from '../../state/revision-content.ts';
import type { RevisionHistory } from './revision-history.ts';

/** How often a route is requested until it answers. */
const PROBE_PERIOD_MS = 1_000;
/** The same, after its release has failed. */
const RECHECK_PERIOD_MS = 60_000;
/** A worker gives up after 70 s. */
const PROBE_DEADLINE_MS = 75_000;
/** How long a route that hangs holds up the deploy of its fix. */
const HURRIED_DEADLINE_MS = 5_000;
/** Further routes of a stack are judged only by their visitors. */
const PROBES_MAX = 200;

const WAITING: ReleaseVerdict = { verdict: 'progressing', error: '' };

interface RouteCheckDependencies {
  readonly store: Pick<ReplicatedStore, 'view'>;
  readonly answers: AnswerSource;
  readonly ask: Dispatcher['ask'];
}

/** Probes that are repeated until each has answered. `nextAtMs` is Infinity while a node is being asked. */
interface Round {
  nextAtMs: number;
  results?: readonly ProbeResult[];
}

/** What is known of one release's routes. Times are on the timeline. */
interface Checks {
  readonly token: string | undefined;
  before: readonly ProbeResult[];
  /** The probes since the services last settled. */
  after?: Round | undefined;
  failingSinceMs?: number;
  changedNames?: ReadonlySet<string>;
}

/** Has a proxy request a stack's routes before a deploy and after any release. A new leader knows no past answers. */
export class RouteChecks {
  private readonly parts: RouteCheckDependencies;
  /** By the revision's ID. */
  private readonly checks = new Map<string, Checks>();
  /** By the service's ID. */
  private readonly rechecks = new Map<string, Round & { readonly occasion: string }>();

  constructor(parts: RouteCheckDependencies) {
    this.parts = parts;
  }

  /** Call it when a deploy has begun. The deploy need not wait, since a task finishes its requests before it stops. */
  async probeBefore(stack: string): Promise<void> {
    const { view } = this.parts.store;
    const [newest] = revisionsOf(view, stack);
    if (newest === undefined) return;
    const checks = this.checksOf(newest);
    checks.before = await this.probe(listProbes(view, stayingServices(view, stack), []));
  }

  /** Whether one of these services fails its probe, or answers most of its visitors with 5xx. */
  async haveErrors(services: readonly Service[]): Promise<boolean> {
    const { store, answers } = this.parts;
    const after = await this.probe(listProbes(store.view, services, []), HURRIED_DEADLINE_MS);
    const errors = findRouteErrors(store.view, answers, { changed: services, before: [], after });
    return errors !== undefined || !after.every(hasAnswered);
  }

  /**
   * Holds back a release's success while its routes answer 5xx, and fails it once that has lasted for its timeout. The
   * probes begin in the monitor period, so that a good release does not wait for them.
   */
  judge({ view, revisions: [newest, previous], services }: RevisionHistory, verdict: ReleaseVerdict): ReleaseVerdict {
    if (newest === undefined) return verdict;
    const checks = this.checksOf(newest);
    const nowMs = this.parts.answers.timeline.nowMs();
    checks.after = verdict.isSettled ? (checks.after ?? { nextAtMs: nowMs }) : undefined;
    const { before, after } = checks;
    if (after === undefined) return verdict;
    const names = (checks.changedNames ??= changedNames(newest, previous));
    const changed = services.filter((one) => names.has(nameOf(one)));
    if (nowMs >= after.nextAtMs) void this.repeat(after, listProbes(view, services, changed), PROBE_PERIOD_MS);
    // Unfinished work starts no rollback, so it must not hide a route that the release has broken.
    if (verdict.verdict !== 'succeeded' && verdict.isUnfinished !== true) return verdict;
    if (after.results === undefined) return WAITING;
    const failure = findRouteErrors(view, this.parts.answers, { changed, before, after: after.results });
    if (failure === undefined) return verdict;
    checks.failingSinceMs ??= nowMs;
    return nowMs - checks.failingSinceMs >= (newest.watch?.timeoutMs || Infinity) ? failure : WAITING;
  }

  /** What the service's tasks have answered, if that is an open release's failed probe or mostly 5xx. */
  describeErrors(service: Service): string | undefined {
    this.forgetEnded();
    const failed = [...this.checks.values()]
      .flatMap(({ after }) => after?.results ?? [])
      .find(({ serviceName, status }) => serviceName === nameOf(service) && status >= 500);
    if (failed === undefined) return describeErrors(this.parts.answers, service);
    return `answered the check of route ${failed.route} with ${failed.status}, and the release waits for that to end`;
  }

  /** The latest answers of the service's routes. Each is requested until it answers, and anew for a new `occasion`. */
  recheck(service: Service, occasion: string): readonly ProbeResult[] {
    const { store, answers } = this.parts;
    for (const id of this.rechecks.keys()) if (store.view.get('service', id) === undefined) this.rechecks.delete(id);
    const known = this.rechecks.get(service.id);
    const round = known?.occasion === occasion ? known : { occasion, nextAtMs: -Infinity };
    this.rechecks.set(service.id, round);
    if (answers.timeline.nowMs() >= round.nextAtMs) {
      void this.repeat(round, listProbes(store.view, [service], []), RECHECK_PERIOD_MS);
    }
    return round.results ?? [];
  }

  isRechecking(serviceId: string): boolean {
    return this.rechecks.get(serviceId)?.nextAtMs === Infinity;
  }

  private checksOf({ id, watch }: StackRevision): Checks {
    this.forgetEnded();
    const checks = this.checks.get(id) ?? { token: watch?.token, before: [] };
    this.checks.set(id, checks);
    return checks;
  }

  private forgetEnded(): void {
    const { view } = this.parts.store;
    for (const [id, { token }] of this.checks)
      if (view.get('revision', id)?.watch?.token !== token) this.checks.delete(id);
  }

  private async repeat(round: Round, probes: readonly RouteProbe[], periodMs: number): Promise<void> {
    const answered = round.results?.filter(hasAnswered) ?? [];
    const open = probes.slice(0, PROBES_MAX).filter(({ route }) => !answered.some((one) => one.route === route));
    round.nextAtMs = Infinity;
    round.results = open.length === 0 ? answered : [...answered, ...(await this.probe(open))];
    round.nextAtMs = this.parts.answers.timeline.nowMs() + periodMs;
  }

  /** Has a proxy node request the routes, and returns their status codes, with 0 for no answer. Never rejects. */
  private async probe(all: readonly RouteProbe[], deadlineMs = PROBE_DEADLINE_MS): Promise<readonly ProbeResult[]> {
    const probes = all.slice(0, PROBES_MAX).map(({ route, serviceName, path }) => ({ route, serviceName, path }));
    const nodeId = this.findNodeId();
    if (nodeId === undefined || probes.length === 0) return [];
    const answer = await this.parts
      .ask(nodeId, { kind: 'probe-routes', probes }, deadlineMs, new AbortController().signal)
      .catch(() => undefined);
    return probes.map((probe, at) => ({ ...probe, status: answer?.routeStatuses?.items[at] ?? 0 }));
  }

  private findNodeId(): string | undefined {
    const { view } = this.parts.store;
    const able = view.list('node').filter((node) => {
      const isServing = node.description?.proxy?.serving === true;
      return isServing && node.status.state === 'ready' && isProxyNode(view.cluster()?.proxy, node);
    });
    return (able.find((node) => proxyProblemOf(node) === '') ?? able[0])?.id;
  }
}
