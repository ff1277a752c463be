import type { SentTasks } from '@skep/assignments';
import { mustExist } from '@skep/base';
import type { SessionRequest, SessionResponse, Task, TaskState, TaskStatus } from '@skep/contracts';
import { compareTaskStates, isTerminal } from '@skep/objects';
import { AssignmentTracker } from '@skep/worker/agent';
import { addressOf, descriptionOf } from './scale-objects.ts';

/** What every worker does is looked after by one timer. */
const TICK_MS = 50;
/** From the order to run to the report that it does, and from the order to stop to the report that it has. */
const START_MS = 200;
const STOP_MS = 100;
/** After the end of a session, until the worker registers again. */
const RECONNECT_MS = 500;

interface SimulatedWorker {
  readonly node: number;
  /** Of its tasks, as last reported. */
  readonly states: Map<string, TaskState>;
  readonly tracker: AssignmentTracker;
  nextHeartbeatAtMs: number;
  heartbeatPeriodMs: number;
}

interface DueReport {
  readonly atMs: number;
  readonly worker: SimulatedWorker;
  readonly taskId: string;
  readonly state: TaskState;
}

type StatusUpdate = Extract<SessionRequest, { kind: 'task-statuses' }>['updates'][number];

/**
 * Workers that speak the dispatcher's session interface, without engines. Each registers, sends heartbeats as it is
 * told, acknowledges network states at once, and reports tasks as running or stopped a moment after the order.
 */
export class SimulatedWorkers {
  private readonly say: (node: number, request: SessionRequest) => void;
  private readonly workers = new Map<number, SimulatedWorker>();
  /** In the order in which they fall due. */
  private readonly starts: DueReport[] = [];
  private readonly stops: DueReport[] = [];
  private spec: Task['spec'] | undefined;

  constructor(say: (node: number, request: SessionRequest) => void) {
    this.say = say;
    setInterval(() => this.tick(), TICK_MS).unref();
  }

  connect(node: number): void {
    this.workers.set(node, {
      node,
      states: new Map(),
      tracker: new AssignmentTracker(),
      nextHeartbeatAtMs: Number.POSITIVE_INFINITY,
      heartbeatPeriodMs: 0,
    });
    this.register(node);
  }

  /** Its session is over. */
  reconnect(node: number): void {
    const worker = this.workers.get(node);
    if (worker === undefined) return;
    worker.nextHeartbeatAtMs = Number.POSITIVE_INFINITY;
    setTimeout(() => this.register(node), RECONNECT_MS);
  }

  /** This machine is gone. */
  vanish(node: number): void {
    this.workers.delete(node);
  }

  receive(node: number, response: SessionResponse): void {
    const worker = this.workers.get(node);
    if (worker === undefined) return;
    switch (response.kind) {
      case 'registered':
        planHeartbeat(worker, response.heartbeatPeriodMs);
        this.resendAll(worker);
        return;
      case 'heartbeat-acknowledgement':
        worker.tracker.confirm(response.asOfIndex);
        planHeartbeat(worker, response.heartbeatPeriodMs);
        return;
      case 'assignment-set': {
        const tasks = this.tasksOf(worker, response);
        worker.tracker.takeSet({ ...response, tasks });
        for (const task of tasks) this.obey(worker, task);
        return;
      }
      case 'assignment-change': {
        const updated = this.tasksOf(worker, { tasks: response.updated, specSources: response.specSources });
        if (!worker.tracker.takeChange({ ...response, updated }))
          throw new Error(`node ${node} received an out-of-order update`);
        for (const task of updated) this.obey(worker, task);
        for (const taskId of response.removedTaskIds) worker.states.delete(taskId);
        return;
      }
      case 'network-state':
      case 'network-change':
      case 'managers-changed':
      case 'node-directives':
      case 'node-files':
      case 'node-question':
      case 'proxy-credentials-change':
      case 'redirect':
        return;
    }
  }

  /** Its kernel carries this version of its network state. */
  acknowledge(node: number, version: number): void {
    if (this.workers.has(node)) this.say(node, { kind: 'network-acknowledgement', version });
  }

  /** It says which tasks it holds. Of its networks it has seen nothing, and is told them in full each time. */
  private register(node: number): void {
    const heldAssignments = this.workers.get(node)?.tracker.beginSession();
    this.say(node, {
      kind: 'register',
      description: descriptionOf(node),
      advertiseAddress: addressOf(node),
      ...(heldAssignments === undefined ? {} : { heldAssignments }),
    });
  }

  /** All share one spec, which nothing here reads: a real worker has a heap of its own for its tasks' specs. */
  private tasksOf({ tracker }: SimulatedWorker, sent: SentTasks): readonly Task[] {
    const tasks = mustExist(tracker.withSpecs(sent), 'the source of a spec');
    return tasks.map((task) => ({ ...task, spec: (this.spec ??= task.spec) }));
  }

  private resendAll({ node, states }: SimulatedWorker): void {
    const updates = [...states].flatMap(([taskId, state]) =>
      state === 'assigned' ? [] : [{ taskId, status: statusOf(state) }],
    );
    if (updates.length > 0) this.say(node, { kind: 'task-statuses', updates });
  }

  private obey(worker: SimulatedWorker, { id: taskId, status, desiredState }: Task): void {
    if (isTerminal(status.state)) return;
    if (!worker.states.has(taskId)) worker.states.set(taskId, 'assigned');
    const nowMs = performance.now();
    if (compareTaskStates(desiredState, 'shutdown') >= 0) {
      this.stops.push({ atMs: nowMs + STOP_MS, worker, taskId, state: 'shutdown' });
    } else if (desiredState === 'running') {
      this.starts.push({ atMs: nowMs + START_MS, worker, taskId, state: 'running' });
    }
  }

  private tick(): void {
    const nowMs = performance.now();
    for (const worker of this.workers.values()) {
      if (worker.nextHeartbeatAtMs > nowMs) continue;
      // Until the answer says when: one that is late does not stop the beat.
      worker.nextHeartbeatAtMs = nowMs + worker.heartbeatPeriodMs;
      this.say(worker.node, { kind: 'heartbeat' });
    }
    const updates = new Map<SimulatedWorker, StatusUpdate[]>();
    for (const due of [this.starts, this.stops]) {
      const firstLater = due.findIndex(({ atMs }) => atMs > nowMs);
      for (const report of due.splice(0, firstLater === -1 ? due.length : firstLater)) note(updates, report);
    }
    for (const [{ node }, list] of updates) this.say(node, { kind: 'task-statuses', updates: list });
  }
}

/** Adds the report to those of its worker, unless that has said as much already. */
function note(updates: Map<SimulatedWorker, StatusUpdate[]>, { worker, taskId, state }: DueReport): void {
  const present = worker.states.get(taskId);
  if (present === undefined || isTerminal(present) || compareTaskStates(state, present) <= 0) return;
  worker.states.set(taskId, state);
  const status = statusOf(state);
  const list = updates.get(worker);
  if (list === undefined) updates.set(worker, [{ taskId, status }]);
  else list.push({ taskId, status });
}

function statusOf(state: TaskState): TaskStatus {
  return { state, timestampMs: Date.now(), message: state, error: '' };
}

function planHeartbeat(worker: SimulatedWorker, periodMs: number): void {
  worker.heartbeatPeriodMs = periodMs;
  worker.nextHeartbeatAtMs = performance.now() + periodMs;
}
