import type { ServiceSpec, StackRevision } from '@skep/contracts';
import { type StackRequest, stackOf } from '@skep/deploy';
import { isTerminal, resolveReplicas } from '@skep/objects';
import type { CommitEvent, EventOf } from '@skep/store';
import { containersIn, newestIn, type PlaneTruth, QUIET_MS, servicesIn } from './plane-truth.ts';
import { isBroken, isMigration } from './sim-image.ts';

/** A verdict and a task's end that are proposed within this time of each other can be committed in either order. */
const COMMIT_MS = 200;

/** What the checker remembers of a revision. */
interface Release {
  readonly begunAtMs: number;
  /** What it is to run. */
  specs: readonly ServiceSpec[];
  /** What the stack had when it began. */
  readonly before: readonly ServiceSpec[];
  /** An automatic rollback that leaves what earlier deploys have changed or pruned. */
  readonly isPartial: boolean;
  /** A user has changed or removed one of the stack's services since it began. */
  isDisturbed: boolean;
  /** The last time at which the engines did not run it, or a fault may have hidden that they did. */
  unmetAtMs: number;
}

/** Compares the verdict on each deploy, rollback and removal with what users asked for and what the engines run. */
export class ReleaseChecker {
  private readonly truth: PlaneTruth;
  /** By the deploy's token. */
  private readonly files = new Map<string, readonly ServiceSpec[]>();
  /** By the revision's ID. */
  private readonly releases = new Map<string, Release>();
  /** The images that users have set by hand while a deploy awaited its verdict, with that deploy. */
  private readonly hotfixes = new Map<string, StackRevision>();
  /** By stack: how many deploys and rollbacks users have begun. */
  private readonly begunCounts = new Map<string, number>();
  /** By stack: that count when a removal began that has succeeded. */
  private readonly removedAtCounts = new Map<string, number>();
  /** The stack of each removal in progress. */
  private readonly removals: string[] = [];
  /** A hotfix's image can also return with a rollback. */
  private readonly seenImages = new Set<string>();

  constructor(truth: PlaneTruth) {
    this.truth = truth;
  }

  deploying(token: string, { desired }: StackRequest): void {
    this.files.set(
      token,
      desired.services.map(({ spec }) => spec),
    );
  }

  /** What a revision is to run. */
  specsOf(id: string): readonly ServiceSpec[] {
    return this.releases.get(id)?.specs ?? [];
  }

  isBeingRemoved(stack: string): boolean {
    return this.removals.includes(stack);
  }

  /** Runs a removal, and checks the stack if that reports success. */
  async removing(stack: string, remove: () => Promise<unknown>): Promise<void> {
    const { view, nowMs, mark } = this.truth;
    const [begunAtMs, count] = [nowMs(), this.begunCounts.get(stack) ?? 0];
    const services = servicesIn(this.truth, stack);
    const taskIds = new Set(
      services.flatMap(({ id }) =>
        view()
          .tasksOfService(id)
          .map((task) => task.id),
      ),
    );
    this.removals.push(stack);
    await remove().finally(() => this.removals.splice(this.removals.indexOf(stack), 1));
    mark('stack-removed', stack);
    const isAlone = count === (this.begunCounts.get(stack) ?? 0);
    const left = servicesIn(this.truth, stack).find(({ id }) => isAlone || services.some((one) => one.id === id));
    if (left !== undefined) this.report(`stack ${stack} is removed, and still has ${left.spec.annotations.name}`);
    const running = containersIn(this.truth).find(
      ({ taskId, isRunning, machine }) =>
        isRunning && taskIds.has(taskId) && machine.isInTouchSince(begunAtMs - QUIET_MS),
    );
    if (running !== undefined) this.report(`stack ${stack} is removed, and task ${running.taskId} still runs`);
    this.removedAtCounts.set(stack, count);
  }

  committed({ events }: CommitEvent): void {
    for (const event of events) if (event.kind === 'service') this.noteService(event);
    for (const event of events) if (event.kind === 'revision' && event.action === 'created') this.begun(event.object);
    for (const event of events) {
      if (event.kind !== 'revision' || event.action !== 'updated') continue;
      if (event.object.state !== event.previous.state) this.changed(event.object, event.previous);
    }
  }

  /** A leader that falls makes calls fail, and a deploy with them. */
  leaderChanged(): void {
    for (const release of this.releases.values()) release.unmetAtMs = this.truth.nowMs();
  }

  /** To be called now and then. */
  look(): void {
    const { view, machines, nowMs } = this.truth;
    for (const { id, state } of view().list('revision')) {
      const release = state === 'converging' ? this.releases.get(id) : undefined;
      if (release === undefined) continue;
      const isTroubled = machines().some((machine) => !machine.isInTouchSince(nowMs() - QUIET_MS));
      if (isTroubled || this.findUnmet(release.specs, false) !== undefined) release.unmetAtMs = nowMs();
    }
  }

  private noteService(event: EventOf<'service'>): void {
    const { object: service } = event;
    const stack = stackOf(service) ?? '';
    const newest = newestIn(this.truth, stack);
    const { name } = service.spec.annotations;
    const [before, after] = [event.action === 'updated' ? imageOf(event.previous.spec) : '', imageOf(service.spec)];
    if (event.action === 'created' && this.removedAtCounts.get(stack) === (this.begunCounts.get(stack) ?? 0)) {
      this.report(`stack ${stack} was removed, and ${name} comes back without a deploy`);
    }
    if (event.action === 'removed') this.disturb(stack);
    if (event.action !== 'updated' || before === after) return;
    if (after.startsWith('hotfix:') && !this.seenImages.has(after)) {
      this.seenImages.add(after);
      this.disturb(stack);
      if (newest?.state === 'converging') this.hotfixes.set(after, newest);
    }
    const overtaken = this.hotfixes.get(before);
    const isItsRollback = newest?.user === '' && newest.cause === 'rollback' && newest.state === 'applying';
    if (overtaken !== undefined && isItsRollback && newest.number === overtaken.number + 1) {
      this.report(`the rollback of ${overtaken.id} undoes ${before}, which a user gave ${name} meanwhile`);
    }
  }

  /** An older revision counts too: it is judged again if the deploy that has taken over from it changes nothing. */
  private disturb(stack: string): void {
    for (const [id, release] of this.releases) if (id.startsWith(`${stack}/`)) release.isDisturbed = true;
  }

  private begun({ id, stack, number, cause, user, watch, restoredNumber }: StackRevision): void {
    const nowMs = this.truth.nowMs();
    if (user !== '') this.begunCounts.set(stack, (this.begunCounts.get(stack) ?? 0) + 1);
    const before = this.stayingSpecsOf(stack);
    const target = this.releases.get(`${stack}/${restoredNumber}`)?.specs ?? [];
    const isPartial = cause === 'rollback' && user === '' && restoredNumber !== number - 2;
    const specs = {
      deploy: this.files.get(watch?.token ?? '') ?? this.upgraded(stack, before),
      rollback: isPartial ? this.undone(`${stack}/${number - 1}`, before, target) : target,
      found: before,
    }[cause];
    this.releases.set(id, { begunAtMs: nowMs, specs, before, isPartial, isDisturbed: false, unmetAtMs: nowMs });
  }

  private upgraded(stack: string, before: readonly ServiceSpec[]): readonly ServiceSpec[] {
    const { changes = [] } = this.truth.view().get('upgrade', stack)?.running ?? {};
    return before.map((spec) => {
      const image = changes.find(({ service }) => service === spec.annotations.name)?.after ?? imageOf(spec);
      return { ...spec, task: { ...spec.task, container: { ...spec.task.container, image } } };
    });
  }

  /**
   * The specs expected after a failed deploy's rollback: those that it found, except that the services that it changed
   * and that were not healthy go back to `target`.
   */
  private undone(id: string, present: readonly ServiceSpec[], target: readonly ServiceSpec[]): readonly ServiceSpec[] {
    const { before = [], specs = [] } = this.releases.get(id) ?? {};
    const healthy = this.truth.view().get('revision', id)?.healthyBefore?.names ?? [];
    return [...new Set([...before, ...present].map(({ annotations }) => annotations.name))].flatMap((name) => {
      const [was, is, written, good] = [before, present, specs, target].map((all) =>
        all.find(({ annotations }) => annotations.name === name),
      );
      const isChanged = was === undefined || is === undefined || imageOf(was) !== imageOf(written ?? was);
      return (isChanged && !healthy.includes(name) ? good : undefined) ?? was ?? [];
    });
  }

  private changed(revision: StackRevision, previous: StackRevision): void {
    const { id, stack, number, cause, state, error, incomplete } = revision;
    const release = this.releases.get(id);
    if (release === undefined || cause === 'found') return;
    const { mark, nowMs } = this.truth;
    mark(`${cause}-${state}`, `${id} ${error}`);
    const subject = `the ${cause} ${id} has ${state}, although`;
    if (incomplete === true) release.specs = this.stayingSpecsOf(stack);
    if (state === 'converging') release.unmetAtMs = nowMs();
    if (state === 'succeeded' && !release.isDisturbed) {
      const unmet = this.findUnmet(release.specs, true) ?? this.findSurplus(stack, release);
      if (unmet !== undefined) this.report(`${subject} ${unmet}`);
    }
    // The operation may have ended in the same commit.
    const { running, ended } = this.truth.view().get('upgrade', stack) ?? {};
    if ((running ?? ended?.items[0])?.isCancelled === true) return;
    if (state === 'failed' && previous.state === 'converging' && nowMs() - release.unmetAtMs > QUIET_MS) {
      this.report(`${subject} the engines have run it for ${QUIET_MS} ms without a fault: ${error}`);
    }
    if (state === 'superseded' && !release.isDisturbed && newestIn(this.truth, stack)?.number === number) {
      this.report(`the ${cause} ${id} is superseded, although nobody has changed the stack: ${error}`);
    }
  }

  /** With `isLenient`, a container counts until its end has been reported. */
  private findUnmet(specs: readonly ServiceSpec[], isLenient: boolean): string | undefined {
    const view = this.truth.view();
    const containers = containersIn(this.truth);
    for (const spec of specs) {
      const { name } = spec.annotations;
      // A migration is checked through the services that wait for it.
      if (isMigration(imageOf(spec))) continue;
      const tasks = view.tasksOfService(view.byName('service', name)?.id ?? '');
      const serving = tasks.filter(({ id, status, spec: { container } }) => {
        const isRunning = containers.some((one) => one.taskId === id && one.isRunning);
        const hasJustEnded =
          isTerminal(status.state) && this.truth.wallTimeMs() - (status.appliedAtMs ?? 0) < COMMIT_MS;
        const isUnreported = status.state === 'running' || (hasJustEnded && status.runningSinceMs !== undefined);
        return container.image === imageOf(spec) && (isRunning || (isLenient && isUnreported));
      });
      const hasNode = view
        .list('node')
        .some((node) => node.status.state === 'ready' && node.spec.availability === 'active');
      const wantedCount = resolveReplicas(spec.mode) ?? Number(hasNode);
      if (serving.length < wantedCount)
        return `${serving.length} of ${wantedCount} containers of ${name} run ${imageOf(spec)}`;
      if (!isLenient && isBroken(spec.task)) return `${name} cannot work`;
    }
    return undefined;
  }

  private findSurplus(stack: string, { specs, isPartial }: Release): string | undefined {
    const names = specs.map(({ annotations }) => annotations.name);
    const surplus = servicesIn(this.truth, stack).find(
      ({ spec, retiring }) => !names.includes(spec.annotations.name) && !(isPartial && retiring),
    );
    return surplus && `${surplus.spec.annotations.name} is still there`;
  }

  private stayingSpecsOf(stack: string): readonly ServiceSpec[] {
    return servicesIn(this.truth, stack).flatMap(({ spec, retiring }) => (retiring === true ? [] : [spec]));
  }

  private report(text: string): void {
    this.truth.findings.report('releases', text);
  }
}

function imageOf({ task }: ServiceSpec): string {
  return task.container.image;
}
