import type { Service, ServiceSpec, Task, VolumeOperation } from '@skep/contracts';
import { computeProblems } from '@skep/manager/leadership';
import { isJob, resolveReplicas, stackOfSpec } from '@skep/objects';
import { stackRestoreOf } from '@skep/orchestration';
import type { StoreView } from '@skep/store';
import { containersIn, type FoundContainer, machineIn, type PlaneTruth } from './plane-truth.ts';
import { BROKEN_IMAGES, isMigration } from './sim-image.ts';

/** The minute that the product excuses, and REPORT_MS. */
const OUTAGE_MS_MAX = 90_000;
/** A worker that is well notices and reports the end of a container within this time. */
const REPORT_MS = 30_000;
const CHECK_PERIOD_MS = 5_000;

/** A service of which no engine has run a working container for OUTAGE_MS_MAX must be listed as a problem. */
export class OutageChecker {
  private readonly truth: PlaneTruth;
  /** By service, in wall time. */
  private servedAtMs = new Map<string, number>();
  private checkedAtMs = 0;

  constructor(truth: PlaneTruth) {
    this.truth = truth;
  }

  /** To be called now and then. */
  look(): void {
    const { findings, view, wallTimeMs, mark } = this.truth;
    const nowMs = wallTimeMs();
    const containers = containersIn(this.truth);
    const services = view().list('service');
    const before = this.servedAtMs;
    this.servedAtMs = new Map(
      services.map((one) => [one.id, this.isOut(one, containers) ? (before.get(one.id) ?? nowMs) : nowMs]),
    );
    const overdue = services.filter((service) => this.isOverdue(service, nowMs));
    if (overdue.length === 0 || nowMs - this.checkedAtMs < CHECK_PERIOD_MS) return;
    this.checkedAtMs = nowMs;
    const problems = computeProblems(view(), { hasLeader: true, members: [] }, nowMs);
    for (const { id, spec } of overdue) {
      const { name } = spec.annotations;
      if (problems.some(({ subjectId }) => subjectId === id || subjectId === stopOf(view(), spec)?.stack?.name)) {
        mark('outage-listed', name);
        continue;
      }
      const tasks = view()
        .tasksOfService(id)
        .map((task) => `${task.id} ${task.status.state}`);
      const problem = `${name} has served nobody for ${OUTAGE_MS_MAX} ms, and is not listed as a problem`;
      findings.report('outages', `${problem}; its tasks: ${tasks.join(', ')}`);
    }
  }

  private isOverdue({ id, spec }: Service, nowMs: number): boolean {
    // A user has just asked for this stop.
    if (nowMs - (stopOf(this.truth.view(), spec)?.stoppedAtMs ?? 0) <= OUTAGE_MS_MAX) return false;
    if (nowMs - (this.servedAtMs.get(id) ?? nowMs) <= OUTAGE_MS_MAX) return false;
    const tasks = this.truth.view().tasksOfService(id);
    // An update deletes the tasks that never had a node. Such a service is then excused like a new one.
    if (tasks.length > 0 && tasks.every(({ meta }) => nowMs - meta.createdAtMs <= OUTAGE_MS_MAX)) return false;
    const hasJustStarted = ({ status }: Task): boolean =>
      status.state === 'running' && nowMs - (status.runningSinceMs ?? 0) < REPORT_MS;
    return !tasks.some(hasJustStarted);
  }

  private isOut({ id, spec }: Service, containers: readonly FoundContainer[]): boolean {
    const { view, nowMs } = this.truth;
    const tasks = view().tasksOfService(id);
    const wantedCount = resolveReplicas(spec.mode) ?? tasks.filter((task) => task.desiredState === 'running').length;
    if (isJob(spec.mode) || isMigration(spec.task.container.image) || wantedCount === 0) return false;
    return !tasks.some(({ id: taskId, nodeId, status }) => {
      const container = containers.find((one) => one.taskId === taskId);
      if (container?.isRunning === true && !BROKEN_IMAGES.includes(container.image)) return true;
      // Nobody can know of an end that a troubled machine has not reported.
      const isTroubled = machineIn(this.truth, nodeId)?.isInTouchSince(nowMs() - CHECK_PERIOD_MS) === false;
      return status.state === 'running' && isTroubled && view().get('node', nodeId)?.status.state !== 'down';
    });
  }
}

/** The restore that keeps the service's whole stack stopped. It is listed as that stack's problem. */
function stopOf(view: StoreView, spec: ServiceSpec): VolumeOperation | undefined {
  const restore = stackRestoreOf(view, stackOfSpec(spec));
  return restore?.stopsUsers ? restore : undefined;
}
