import { computeDependencyHold, judgeMember, type Member, type MemberVerdict, membersOf } from '@skep/orchestration';
import type { OperationGroup } from './operation-group.ts';
import type { OperationRun } from './operation-run.ts';
import { INSTALLATION_STATE, STOP_STATE } from './operation-state.ts';
import { NODE_AWAY_MS_MAX } from './phases.ts';
import { membersStoppedBy } from './stop-turn.ts';

const POLL_MS = 100;
const UNKNOWN = "It is not known whether the volume's services are healthy, because its node is unreachable.";

/** How the services fare after an operation has let them start. */
export interface ServiceVerdict {
  /** Sentences about those that are not healthy. Empty if all are. */
  readonly unhealthy: string;
  /** Whether one of the unhealthy services served before, and has not been changed since. */
  readonly isRegression: boolean;
  /** Sentences about the services that wait for something else. */
  readonly notes: readonly string[];
}

type JudgedMember = MemberVerdict & { readonly member: Member };

/** A stack is judged like any other rollback. */
export async function judgeInstallation(group: OperationGroup, isMonitored: boolean): Promise<ServiceVerdict> {
  const { lead, stack, parts } = group;
  const revision = stack && (await lead.context.releases.awaitVerdict(stack, lead.signal));
  if (revision === undefined) return awaitServices(group, isMonitored);
  const { state, error, number } = revision;
  if (state === 'succeeded') return { unhealthy: '', isRegression: false, notes: [] };
  const hasNodes = parts.every((run) => run.findAbsentNode() === undefined);
  const isRegression = state === 'failed' && hasNodes && INSTALLATION_STATE.read(lead.operation).mustConverge;
  return { unhealthy: `Revision ${number} has not converged. ${lead.quote(error)}`, isRegression, notes: [] };
}

/** Resolves when every replica that the operation stopped is healthy, one is broken, or their node stays away. */
export async function awaitServices(group: OperationGroup, isMonitored: boolean): Promise<ServiceVerdict> {
  const { lead: run } = group;
  const stopped = group.parts.filter(
    ({ operation }) => operation.kind !== 'backup' || operation.stoppedAtMs !== undefined,
  );
  const { clock, timeline } = run.context;
  // After an absence of the node or the leader, the replicas get their whole time again.
  let sinceMs = timeline.nowMs();
  let reachedAtMs = sinceMs;
  const staysAway = (): boolean => sinceMs - reachedAtMs >= NODE_AWAY_MS_MAX;
  let verdicts: readonly JudgedMember[] = [];
  const { dependents } = STOP_STATE.read(run.operation);
  // A dependent's time begins when it no longer waits for a replica that is starting, such as a recovering database.
  const waitedUntilMs = new Map<Member, number>();
  const isWaiting = ({ serviceId }: Member): boolean => {
    const service = run.view.get('service', serviceId);
    return service !== undefined && computeDependencyHold(run.view, service) !== undefined;
  };
  const judge = (member: Member): JudgedMember => {
    const fromMs = Math.max(sinceMs, waitedUntilMs.get(member) ?? sinceMs);
    const trial = { timeline, sinceMs: fromMs, nowMs: clock.wallTimeMs(), isMonitored };
    return { ...judgeMember(run.view, member, trial), member };
  };
  const isDecided = (): boolean => {
    const nowMs = timeline.nowMs();
    if (group.volumes.some((name) => !run.isReachable(run.view.get('pin', name)?.nodeId ?? ''))) sinceMs = nowMs;
    else reachedAtMs = nowMs;
    if (staysAway()) return true;
    const waiting = dependents.filter(isWaiting);
    verdicts = [...stopped.flatMap(membersNow), ...dependents.filter((one) => !waiting.includes(one))].map(judge);
    if (verdicts.some(({ kind }) => kind === 'pending')) for (const one of waiting) waitedUntilMs.set(one, nowMs);
    else verdicts = [...verdicts, ...waiting.map(judge)];
    return verdicts.some(({ kind }) => kind === 'broken') || verdicts.every(({ kind }) => kind !== 'pending');
  };
  await run.waitUntil(isDecided, Number.POSITIVE_INFINITY, POLL_MS);
  if (staysAway()) return { unhealthy: UNKNOWN, isRegression: false, notes: [] };
  const describe = (kind: 'broken' | 'excused', state: string): readonly string[] => [
    ...new Set(
      verdicts.flatMap((one) =>
        one.kind === kind ? [`The service ${one.service} ${state}: ${run.quote(one.reason.replace(/\.$/, ''))}.`] : [],
      ),
    ),
  ];
  const isRegression = verdicts.some(
    ({ kind, member: { serviceId, specVersion, wasServing } }) =>
      kind === 'broken' && wasServing && run.view.get('service', serviceId)?.specVersion === specVersion,
  );
  return {
    unhealthy: describe('broken', 'is not healthy').join(' '),
    isRegression,
    notes: describe('excused', 'waits'),
  };
}

/** The stopped replicas, and those of any service that a deploy has given the volumes to during the stop. */
function membersNow({ view, operation }: OperationRun): readonly Member[] {
  const stopped = membersStoppedBy(operation);
  const added = membersOf(view, operation.volumes).filter(
    ({ serviceId }) => !stopped.some((one) => one.serviceId === serviceId),
  );
  return [...stopped, ...added.map((member) => ({ ...member, wasServing: false }))];
}
