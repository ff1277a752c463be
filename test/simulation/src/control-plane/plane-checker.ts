import type { Service, Task } from '@skep/contracts';
import { compareTaskStates, isTerminal, resolveReplicas } from '@skep/objects';
import type { ChangeEvent, CommitEvent, StoreView } from '@skep/store';
import type { Findings } from '@skep/testing/simulation';
import { type Obstacle, obstacleTo } from './placement-rules.ts';

/**
 * Looks at every commit, with rules of its own: nothing here asks the code that it judges. What is wrong is noted as a
 * finding.
 */
export class PlaneChecker {
  private readonly findings: Findings;
  private readonly view: () => StoreView;
  private readonly mark: (what: string, detail: string) => void;
  /** Rules that have kept a task off a node. */
  private readonly refusals = new Set<Obstacle>();
  placements = 0;
  transitions = 0;

  constructor(findings: Findings, view: () => StoreView, mark: (what: string, detail: string) => void) {
    this.findings = findings;
    this.view = view;
    this.mark = mark;
  }

  committed(commit: CommitEvent): void {
    const touched = new Set<string>();
    let isAboutAddresses = false;
    for (const event of commit.events) {
      if (event.kind === 'task') {
        touched.add(event.object.serviceId);
        if (event.action === 'updated') this.checkTransition(event);
        if (event.action === 'created') this.require(event.object.status.state === 'new', 'a task is born as new');
      }
      if (event.kind === 'service' && event.action === 'updated') this.noteProgress(event.object, event.previous);
      isAboutAddresses ||= hasNewAddresses(event);
    }
    for (const event of commit.events) {
      if (event.kind !== 'task' || event.action !== 'updated') continue;
      if (isPlacement(event)) this.checkPlacement(event.object);
      if (isRefusal(event)) this.noteRefusal(event.object);
    }
    for (const serviceId of touched) this.checkSlots(serviceId);
    if (isAboutAddresses) this.checkAddresses();
  }

  /** Says what updates and runs of jobs come to. */
  private noteProgress(after: Service, before: Service): void {
    const update = after.updateStatus?.state;
    if (update !== undefined && update !== before.updateStatus?.state) this.mark(`update-${update}`, after.id);
    const run = after.jobStatus?.runs.at(-1)?.state;
    if (run !== undefined && run !== before.jobStatus?.runs.at(-1)?.state) this.mark(`job-${run}`, after.id);
    const scaled = after.autoscaleStatus?.lastChange;
    if (scaled !== undefined && scaled.atMs !== before.autoscaleStatus?.lastChange?.atMs) this.checkScaling(after);
  }

  /** The autoscaler keeps within the bounds that a user has set, whatever it measures. */
  private checkScaling({ id, spec }: Service): void {
    const { minReplicas = 1, maxReplicas = 0 } = spec.autoscale ?? {};
    const replicas = resolveReplicas(spec.mode) ?? 0;
    const isWithin = replicas >= minReplicas && replicas <= maxReplicas;
    this.require(isWithin, `service ${id} is scaled to ${replicas}, beyond ${minReplicas} to ${maxReplicas}`);
    this.mark('autoscaled', id);
  }

  private require(holds: boolean, text: string): void {
    if (!holds) this.findings.report('cluster-state', text);
  }

  /** Observed and desired states never go back; what a task was made from never changes. */
  private checkTransition({ object: after, previous: before }: Extract<ChangeEvent, { action: 'updated' }>): void {
    const [a, b] = [before as Task, after as Task];
    this.transitions += 1;
    const states = `${a.status.state}/${a.desiredState} to ${b.status.state}/${b.desiredState}`;
    const isObservedWell = compareTaskStates(b.status.state, a.status.state) >= 0;
    const isFinal = !isTerminal(a.status.state) || a.status.state === b.status.state;
    this.require(isObservedWell && isFinal, `task ${b.id} went back: ${states}`);
    this.require(compareTaskStates(b.desiredState, a.desiredState) >= 0, `the order of ${b.id} went back: ${states}`);
    this.require(a.nodeId === '' || a.nodeId === b.nodeId, `task ${b.id} moved from ${a.nodeId} to ${b.nodeId}`);
    this.require(JSON.stringify(a.spec) === JSON.stringify(b.spec), `the spec of task ${b.id} changed`);
  }

  /** No slot is meant to run more tasks than its policy allows; what does run there is ContainerChecker's. */
  private checkSlots(serviceId: string): void {
    const service = this.view().get('service', serviceId);
    if (service === undefined) return;
    const copiesMax = service.spec.update?.order === 'start-first' ? 2 : 1;
    const wanted = new Map<string, number>();
    for (const task of this.view().tasksOfService(serviceId)) {
      if (task.desiredState !== 'running' || isTerminal(task.status.state) || task.stranded === true) continue;
      const slot = slotOf(task);
      wanted.set(slot, (wanted.get(slot) ?? 0) + 1);
    }
    for (const [slot, count] of wanted) {
      this.require(count <= copiesMax, `slot ${slot} of ${serviceId} has ${count} tasks to run, ${copiesMax} allowed`);
    }
  }

  /** No address, port or VIP is given twice. */
  private checkAddresses(): void {
    const holders = new Map<string, string>();
    const hold = (what: string, who: string): void => {
      const rival = holders.get(what);
      this.require(rival === undefined || rival === who, `${what} is given to ${rival ?? ''} and to ${who}`);
      holders.set(what, who);
    };
    const view = this.view();
    for (const network of view.list('network')) {
      if (network.vni !== 0) hold(`VNI ${network.vni}`, network.id);
      if (network.gateway !== '') hold(`address ${network.gateway} in ${network.id}`, network.id);
    }
    for (const service of view.list('service')) {
      for (const { networkId, address } of service.endpoint.virtualIps) {
        hold(`address ${address} in ${networkId}`, service.id);
      }
      for (const { publishedPort, protocol, publishMode } of service.endpoint.ports) {
        if (publishMode !== 'host') hold(`port ${publishedPort}/${protocol ?? 'tcp'}`, service.id);
      }
    }
    for (const task of view.list('task')) {
      if (isTerminal(task.status.state)) continue;
      for (const { networkId, address } of task.networks) hold(`address ${address} in ${networkId}`, task.id);
    }
  }

  /** Nothing is placed where a filter refuses it. */
  private checkPlacement(task: Task): void {
    this.placements += 1;
    const view = this.view();
    const node = view.get('node', task.nodeId);
    if (node === undefined) return this.require(false, `task ${task.id} is placed on a node that is not there`);
    const obstacle = obstacleTo(task, node, view);
    const others = view.tasksOnNode(node.id).map((other) => `${other.id} ${other.status.state}/${other.desiredState}`);
    this.require(
      obstacle === undefined,
      `task ${task.id} is placed on ${node.id} against the rule of ${obstacle ?? ''}, beside ${others.join(', ')}`,
    );
    const values = view.tasksOnNode(node.id).flatMap(({ status, assignedResources }) => {
      return isTerminal(status.state) ? [] : (assignedResources?.items ?? []).flatMap((item) => item.values);
    });
    this.require(new Set(values).size === values.length, `a GPU of ${node.id} is given twice: ${values.join(' ')}`);
  }

  /** Says which rules keep a task waiting: a run in which none does says nothing of them. */
  private noteRefusal(task: Task): void {
    for (const node of this.view().list('node')) {
      const obstacle = obstacleTo(task, node, this.view());
      if (obstacle === undefined || this.refusals.has(obstacle)) continue;
      this.refusals.add(obstacle);
      this.mark(`refused-${obstacle}`, `${task.id} ${node.id}`);
    }
  }
}

/** The node, for a service with a task on each. Runs of a job have slots of their own. */
export function slotOf({ slot, nodeId, jobIteration }: Task): string {
  const key = slot === 0 ? nodeId : String(slot);
  return jobIteration === undefined ? key : `${key} of run ${jobIteration}`;
}

type TaskUpdate = Extract<ChangeEvent, { kind: 'task'; action: 'updated' }>;

function isPlacement({ object, previous }: TaskUpdate): boolean {
  return object.status.state === 'assigned' && previous.status.state === 'pending';
}

/** The scheduler has found no node for a task. */
function isRefusal({ object, previous }: TaskUpdate): boolean {
  const { state, error } = object.status;
  return state === 'pending' && error !== '' && error !== previous.status.error;
}

function hasNewAddresses(event: ChangeEvent): boolean {
  if (event.action !== 'updated') return event.kind === 'service' || event.kind === 'network';
  if (event.kind === 'task') return event.object.networks.length !== event.previous.networks.length;
  return event.kind === 'service' || event.kind === 'network';
}
