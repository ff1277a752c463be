import { batch, computed, effect, signal } from '@preact/signals';
import type { GetCallerResponse, GetManagerStatusResponse, Problem, ProblemSubject, UserRole } from '@skep/contracts';
import { ClusterPicture, type LiveFrame, type LiveState, type ServiceSummary } from '@skep/dashboard-model';
import { call, type CallError, openCall, socket } from './socket.ts';

const ROLES: readonly UserRole[] = ['viewer', 'operator', 'admin'];

/** The picture changes in place, so each change gets a new wrapper. */
const shown = signal<{ readonly picture: ClusterPicture } | undefined>(undefined);
const states = signal<ReadonlyMap<string, LiveState>>(new Map());
const isSynced = signal(false);
const lastCurrentAtMs = signal(0);

export const managerStatus = signal<GetManagerStatusResponse | undefined>(undefined);
export const problems = signal<readonly Problem[]>([]);
const problemsBySubject = computed(() =>
  Map.groupBy(problems.value, ({ subject, subjectId }) => `${subject}/${subjectId}`),
);
const problemsByStack = computed(() => Map.groupBy(problems.value, ({ stack }) => stack));
export const user = signal<GetCallerResponse | undefined>(undefined);
export const isLoaded = computed(() => shown.value !== undefined && user.value !== undefined);

/** Why the page's data may be out of date, and since when. Undefined while it is current. */
export const staleness = computed(() => {
  const status = managerStatus.value;
  const isConnected = socket.value !== undefined && isSynced.value && status !== undefined;
  if (isConnected && status.leaderRaftId !== '') return undefined;
  const reason = isConnected ? 'The cluster has no leader.' : 'Reconnecting to a manager…';
  return { reason, sinceAtMs: lastCurrentAtMs.peek() };
});

/** A component that calls this is rendered again after each change. */
export function cluster(): ClusterPicture {
  return shown.value?.picture ?? new ClusterPicture();
}

/** The service's state as the managers judge it. A new service has none for a moment. */
export function stateOf({ id }: ServiceSummary): LiveState | undefined {
  return states.value.get(id);
}

/** The service's task counts. Completed replicas need no task, so they do not count as desired. */
export function countsOf(
  service: ServiceSummary,
): Readonly<Record<'running' | 'unknown' | 'desired' | 'completed', number>> {
  const state = stateOf(service);
  const { servingCount = 0, desiredCount = service.replicas ?? 0, completedCount = 0, unknownTasks = 0 } = state ?? {};
  const desired = service.mode.endsWith('job') ? servingCount : desiredCount - completedCount;
  const unknown = Math.min(unknownTasks, servingCount);
  return { running: servingCount - unknown, unknown, desired, completed: completedCount };
}

/** A stack's problems include those of its services, volumes and routes. */
export function problemsAbout(subject: ProblemSubject, id: string): readonly Problem[] {
  return (subject === 'stack' ? problemsByStack.value.get(id) : problemsBySubject.value.get(`${subject}/${id}`)) ?? [];
}

export function hasRole(role: UserRole): boolean {
  return ROLES.indexOf(user.value?.role ?? 'viewer') >= ROLES.indexOf(role);
}

export function forgetCluster(): void {
  shown.value = user.value = managerStatus.value = undefined;
  problems.value = [];
  states.value = new Map();
}

effect(() => {
  isSynced.value = false;
  const open = socket.value;
  if (open === undefined) return undefined;
  // The old picture stays on the screen until the new one is complete.
  let picture = new ClusterPicture();
  const onFrame = (frame: LiveFrame): void => {
    if (frame.status !== undefined) {
      if (frame.status.leaderRaftId !== '') lastCurrentAtMs.value = Date.now();
      managerStatus.value = frame.status;
      if (frame.problems !== undefined) problems.value = frame.problems;
      const changed = frame.states?.map((state) => [state.serviceId, state] as const);
      if (changed !== undefined) states.value = new Map([...states.peek(), ...changed]);
      return;
    }
    if (frame.reset) picture = new ClusterPicture();
    picture.apply(frame);
    if (frame.reset || frame.synced) isSynced.value = frame.synced === true;
    if (isSynced.peek()) shown.value = { picture };
  };
  const live = openCall('live', {}, (frame) => batch(() => onFrame(frame)));
  // The stream ends when the user's rights change. A new connection starts everything with the new ones.
  const reconnect = (_error?: CallError): void => open.close();
  live.ended.then(() => reconnect(), reconnect);
  call('getCaller', { stale: true }).then((caller) => (user.value = caller), reconnect);
  return live.cancel;
});
