import { randomUUID } from 'node:crypto';
import { assert, atOnce, SeededRandom } from '@skep/base';
import type { Service, ServiceSpec, ServiceStatus, Task, TaskState } from '@skep/contracts';
import { deployStack, planStack, writeServices } from '@skep/deploy';
import type { Control } from '@skep/deploy/control';
import { emptyServiceSpec, isTerminal, prepullOrderOf, STACK_LABEL } from '@skep/objects';
import { aNode, anId } from '@skep/objects/testing';
import type { Clock } from '@skep/ports';
import { RouteReadiness, waitsForPorts } from '@skep/store';
import { resolveService } from '../src/state/references.ts';
import { serviceStatus } from '../src/state/service-status.ts';
import { createControlHandlers } from '../src/api/operator/control-handlers.ts';
import { TrafficBoard } from '../src/monitoring/traffic/traffic-board.ts';
import { TermTimeline } from '../src/state/reconcile/term-timeline.ts';
import { createDecisions } from '../src/orchestration/controllers.ts';
import { RouteChecks } from '../src/orchestration/revisions/route-checks.ts';
import { planOf } from '../src/state/reconcile/keyed-controller.ts';
import { aCall, controlFixture } from './control-fixture.ts';

const ROUNDS_MAX = 2_000;

/** A service of the stack "shop". An image named "once" exits, "bad" fails, and any other keeps running. */
export function member(name: string, image: string, parts: Partial<ServiceSpec> = {}, task = {}): ServiceSpec {
  const spec = emptyServiceSpec(name, image);
  const annotations = { name, labels: { [STACK_LABEL]: 'shop' } };
  return { ...spec, annotations, ...parts, task: { ...spec.task, ...task } };
}

/** A leader that writes a deploy at once and leaves no revision, so no release holds up the deploy or its prune. */
export function unrecorded(control) {
  return {
    beginDeploy: async () => ({ operation: {} }),
    advanceDeploy: async () => ({}),
    prepareImage: async () => ({}),
    listRevisions: async () => ({ revisions: [] }),
    submitDeploy: async ({ changes, removals }) => {
      const writes = { created: [], updated: [], unchanged: [], removed: [], retiring: [], warnings: [] };
      for (const removal of removals) await control.removeService(removal);
      const { services } = await control.listServices({ references: [], labels: [], pageSize: 0, pageToken: '' });
      await writeServices(
        control,
        changes,
        new Map(services.map((one) => [one.spec.annotations.name.toLowerCase(), one])),
        {
          onStep: ({ name, action, message }) => (action ? writes[action].push(name) : writes.warnings.push(message)),
        },
      );
      const removed = removals.map(({ reference }) => reference);
      return { operation: { writes: { ...writes, removed } }, warnings: [] };
    },
  };
}

/** Deploys without waiting for the verdict, and reports the leader's writes. Throws if one of those is refused. */
export async function submit(control, request, options) {
  const sleep = (_, signal) => new Promise((resolve) => signal.addEventListener('abort', resolve));
  const defaults = {
    token: randomUUID(),
    file: {},
    timeoutMs: 20_000,
    isAwaited: false,
    sleep,
    onBusy() {},
    onStep() {},
  };
  const submitted = await deployStack(control, request, { stacks: unrecorded(control), ...defaults, ...options });
  const { writes, error } = submitted.operation;
  if (writes !== undefined) submitted.report(writes);
  else if (error) throw new Error(error);
  return submitted;
}

/**
 * The real handlers and controllers, with fake workers that act late. It shares no code with the dry run of plans: each
 * round starts the controllers afresh, as a new leader would.
 */
export class DeployWorld {
  readonly fixture = controlFixture();
  readonly store = this.fixture.store;
  controllerClock: Clock = this.fixture.clock;
  readonly timeline = new TermTimeline(this.fixture);
  readonly traffic = new TrafficBoard({ ...this.fixture, timeline: this.timeline });
  /** What the proxy answers to a probe. */
  statusOf = (_probe, _deadlineMs): number => 200;
  readonly routeChecks = new RouteChecks({
    store: this.store,
    answers: this.traffic,
    ask: async (_, { probes }, deadlineMs) => ({
      routeStatuses: { items: probes.map((probe) => this.statusOf(probe, deadlineMs)) },
    }),
  });
  readonly dependencies = {
    ...this.fixture.dependencies,
    timeline: () => this.timeline,
    routeChecks: () => this.routeChecks,
    random: { ...this.fixture.dependencies.random, objectId: () => this.newId() },
  };
  readonly control: Control;
  readonly random: SeededRandom;
  /** The tasks whose container was started, and those that were shut down, since the last deploy began. */
  started: Task[] = [];
  stopped: Task[] = [];
  /** What containers of the image "once" do. */
  outcome: 'complete' | 'failed' | 'running' = 'complete';
  private idCount = 0;

  constructor(seed = 1) {
    this.random = new SeededRandom(seed);
    const handlers = Object.entries(createControlHandlers(this.dependencies));
    this.control = Object.fromEntries(
      handlers.map(([name, handler]) => [
        name,
        (request: never) => (handler as (...call: unknown[]) => unknown)(request, aCall()),
      ]),
    ) as unknown as Control;
    for (const [at, hostname] of ['wa', 'wb'].entries()) {
      const object = aNode({ id: anId(hostname), meshIndex: at + 2, description: { hostname } });
      this.store.seed({ action: 'create', kind: 'node', object });
    }
  }

  service(name: string): Service {
    return resolveService(this.store.view, name);
  }

  status(name: string): ServiceStatus {
    return serviceStatus(this.store.view, this.service(name), this.fixture.clock.nowMs);
  }

  plan(specs: readonly ServiceSpec[]): ReturnType<typeof planStack> {
    return planStack(this.control, requestOf(specs));
  }

  /** Deploys and lets time pass. Returns the action that was reported for each service. */
  async deploy(specs: readonly ServiceSpec[], forMs = 120_000): Promise<Record<string, string>> {
    this.started = [];
    this.stopped = [];
    const actions: Record<string, string> = {};
    await submit(this.control, requestOf(specs), {
      onStep: (step) => {
        if (step.kind === 'service') actions[step.name] = step.action;
      },
    });
    await this.run(forMs);
    return actions;
  }

  async run(forMs = 120_000): Promise<void> {
    const { clock } = this.fixture;
    const endMs = clock.nowMs + forMs;
    for (let round = 0; clock.nowMs < endMs; round += 1) {
      assert(round < ROUNDS_MAX, 'the cluster must come to rest');
      const nextMs = await this.decide();
      const isBusy = this.work();
      clock.nowMs = isBusy ? clock.nowMs + 10 : Math.min(endMs, Math.max(nextMs, clock.nowMs + 1));
    }
  }

  /** Returns when the controllers want to run again. */
  private async decide(): Promise<number> {
    const { view } = this.store;
    const nowMs = this.controllerClock.wallTimeMs();
    let nextMs = Number.POSITIVE_INFINITY;
    for (const decision of createDecisions(() => this.newId(), { timeline: this.timeline, answers: this.traffic })) {
      const keys = decision.allKeys(view);
      const found = decision.initialSync === undefined ? [] : atOnce(decision.initialSync(view));
      for (const key of new Set([...keys, ...found])) {
        const { changes, requeueAtMs = nextMs } = atOnce(planOf(decision, view, key, nowMs));
        for (const change of changes) await this.store.propose(change);
        nextMs = Math.min(nextMs, changes.length > 0 ? nowMs : requeueAtMs);
      }
    }
    return this.fixture.clock.nowMs + nextMs - nowMs;
  }

  /** Returns whether any worker had something to do. */
  private work(): boolean {
    const nowMs = this.fixture.clock.wallTimeMs();
    let isBusy = this.prepull();
    for (const task of this.store.view.list('task')) {
      const state = this.nextState(task);
      if (state === undefined) continue;
      isBusy = true;
      if (this.random.chance(0.3)) continue;
      if (state === 'running' && task.status.state !== 'running') this.started.push(task);
      if (state === 'shutdown') this.stopped.push(task);
      const error = state === 'failed' ? 'exit 1' : '';
      const times = { timestampMs: nowMs, appliedAtMs: nowMs, ...(state === 'running' && { runningSinceMs: nowMs }) };
      const wasStopped = state === 'shutdown' && task.status.state === 'running';
      const exit = wasStopped && { container: { containerId: task.id, pid: 0, exitCode: 143 } };
      const status = {
        ...task.status,
        state,
        error,
        ...times,
        ...exit,
        ...(state === 'running' && this.probe(task, nowMs)),
      };
      this.store.seed({ action: 'update', kind: 'task', object: { ...task, status } });
    }
    return isBusy;
  }

  /** Every routed port is open at once. */
  private probe(task: Task, changedAtMs: number): Pick<Task['status'], 'routePorts'> {
    const { view } = this.store;
    const service = view.get('service', task.serviceId);
    const open = service && waitsForPorts(view) ? new RouteReadiness(view, service).portsOf(task) : [];
    return open.length === 0 ? {} : { routePorts: { open, closed: [], lost: [], listeners: [], changedAtMs } };
  }

  /** Every image that an update waits for is there at once. Returns whether there was one. */
  private prepull(): boolean {
    const { view } = this.store;
    const groups = Map.groupBy(view.list('task'), ({ serviceId, nodeId }) => `${serviceId}/${nodeId}`);
    const actions = [...groups.values()].flatMap((own) => {
      const service = view.get('service', own[0].serviceId);
      const order = service && prepullOrderOf(service, own);
      const task = own.find(({ id }) => id === order?.taskId);
      if (task === undefined || task.status.prepull?.orderedAtMs === order.orderedAtMs) return [];
      const prepull = { orderedAtMs: order.orderedAtMs, done: true, pulledBytes: 0, error: '' };
      return { action: 'update', kind: 'task', object: { ...task, status: { ...task.status, prepull } } };
    });
    if (actions.length > 0) this.store.seed(...actions);
    return actions.length > 0;
  }

  protected nextState({ status: { state }, desiredState, spec }: Task): TaskState | undefined {
    if (isTerminal(state) || state === 'new' || state === 'pending') return undefined;
    if (desiredState === 'shutdown' || desiredState === 'remove') return 'shutdown';
    if (state === 'assigned') return 'ready';
    if (state === 'ready') return desiredState === 'running' ? 'running' : undefined;
    if (spec.container.image.startsWith('bad')) return 'failed';
    return spec.container.image.startsWith('once') && this.outcome !== 'running' ? this.outcome : undefined;
  }

  private newId(): string {
    this.idCount += 1;
    return String(this.idCount).padStart(25, 'x');
  }
}

function requestOf(specs: readonly ServiceSpec[]): Parameters<typeof deployStack>[1] {
  const services = specs.map((spec) => ({ spec, modePlace: 'compose.yaml:1:1' }));
  return { stack: 'shop', prune: true, desired: { networks: [], volumes: [], files: [], services } };
}
