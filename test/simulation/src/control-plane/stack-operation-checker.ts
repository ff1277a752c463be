import type { Operation, Service } from '@skep/contracts';
import { stackOf } from '@skep/deploy';
import { resolveReplicas } from '@skep/objects';
import type { CommitEvent, EventOf } from '@skep/store';
import { findExcess } from './limited-user.ts';
import { containersIn, newestIn, type PlaneTruth, servicesIn } from './plane-truth.ts';
import type { ReleaseChecker } from './release-checker.ts';
import { BROKEN_IMAGES, isMigration } from './sim-image.ts';

/** The phases in which a stack's restore has written all that it will. */
const WRITTEN_PHASES = ['starting', 'reverted'];

/** What the checker remembers of an operation. */
interface Run {
  /** As it was last stored. */
  operation: Operation;
  /** Describes the stack's services when it began. */
  readonly before: string;
  /** Something other than an operation has changed the services since. */
  isDisturbed: boolean;
  readonly hadData: boolean;
  /** The images that it has brought into the stack. */
  readonly newImages: Set<string>;
  /** An old image that it has brought back without the old data, although its user has not allowed that. */
  returnedImage?: string;
  /** By image: the task in which that migration has started. */
  readonly migrations: Map<string, string>;
}

/** Checks what each deploy, rollback, upgrade and restore changes, and how it ends. */
export class StackOperationChecker {
  private readonly truth: PlaneTruth;
  private readonly releases: ReleaseChecker;
  /** By stack. */
  private readonly latest = new Map<string, Run>();
  /** By the ID of a revision or a task: its stack's latest operation when it was created. */
  private readonly owners = new Map<string, Run | undefined>();
  /** Each is a stack and an image. */
  private readonly seenImages = new Set<string>();
  private readonly startedImages = new Set<string>();

  constructor(truth: PlaneTruth, releases: ReleaseChecker) {
    this.truth = truth;
    this.releases = releases;
  }

  committed({ events }: CommitEvent): void {
    for (const event of events) {
      const excess = findExcess(event);
      if (excess !== undefined) this.report(`the deploy of a limited user ${excess}`);
      if (event.kind === 'service') this.noteService(event);
    }
    for (const event of events) if (event.kind === 'upgrade') this.noteRecord(event);
    for (const { kind, action, object } of events) {
      if (action !== 'created' || (kind !== 'revision' && kind !== 'task')) continue;
      const stack = kind === 'revision' ? object.stack : this.stackOfService(object.serviceId);
      this.owners.set(object.id, this.latest.get(stack));
    }
    if (events.some(({ kind }) => kind === 'upgrade' || kind === 'revision' || kind === 'pin')) this.checkWriters();
  }

  /** To be called now and then. */
  look(): void {
    if (this.latest.size === 0) return;
    for (const { taskId, image, hasStarted } of containersIn(this.truth)) {
      if (!hasStarted) continue;
      this.startedImages.add(image);
      const run = isMigration(image) ? this.owners.get(taskId) : undefined;
      const first = run?.migrations.get(image) ?? taskId;
      run?.migrations.set(image, first);
      if (first !== taskId) this.report(`one ${run?.operation.kind} runs ${image} in tasks ${first} and ${taskId}`);
    }
    for (const { operation, returnedImage, newImages } of this.latest.values()) {
      const started = returnedImage && [...newImages].find((image) => this.startedImages.has(image));
      if (started) this.report(`the ${operation.kind} returns to ${returnedImage} alone, although ${started} has run`);
    }
  }

  private noteService(event: EventOf<'service'>): void {
    const { object: service } = event;
    const [stack, image] = [stackOf(service) ?? '', imageOf(service)];
    const run = this.latest.get(stack);
    if (run === undefined) return;
    if (event.action === 'removed') {
      run.isDisturbed ||= this.releases.isBeingRemoved(stack);
      return;
    }
    const previous = event.action === 'updated' ? event.previous : undefined;
    if (previous !== undefined && imageOf(previous) === image) return;
    // A broken image belongs to several files.
    const isNew = !this.seenImages.has(`${stack} ${image}`) && !BROKEN_IMAGES.includes(image);
    this.seenImages.add(`${stack} ${image}`);
    const { kind, phase, onFailure, revision } = run.operation;
    const isOwnRollback = service.history?.rolledBackTo !== undefined && phase !== 'rolling-back';
    if (isOwnRollback || (isNew && image.startsWith('hotfix:'))) run.isDisturbed = true;
    else if (isNew) {
      run.newImages.add(image);
      const isListed = this.releases.specsOf(`${stack}/${revision}`).some((spec) => imageOf({ spec }) === image);
      if (phase !== 'releasing' || !isListed) this.report(`${image} is written while a ${kind} is ${phase} without it`);
    }
    // The update settings of a service are a way back that its user has declared, but not for upgrades.
    const goesBack = phase === 'rolling-back' || (kind === 'upgrade' && phase === 'releasing');
    const isReturn = previous !== undefined && !isNew && run.newImages.has(imageOf(previous));
    if (goesBack && isReturn && run.hadData && onFailure !== 'rollback') run.returnedImage = image;
  }

  private noteRecord({ action, object: { id: stack, running, ended } }: EventOf<'upgrade'>): void {
    const run = this.latest.get(stack);
    const now = action === 'removed' ? undefined : running;
    if (run !== undefined && run.operation.id === now?.id) {
      run.operation = now;
      return;
    }
    if (run !== undefined && run.operation.phase !== 'ended') {
      const last = ended?.items.find(({ id }) => id === run.operation.id);
      if (last?.outcome === undefined) return this.report(`a ${run.operation.kind} of ${stack} ends without a verdict`);
      this.ended(stack, run, last);
      run.operation = last;
    }
    if (now === undefined) return;
    const pins = this.truth.view().list('pin');
    const mounted = servicesIn(this.truth, stack).flatMap(({ spec }) =>
      spec.task.container.mounts.map(({ source }) => source),
    );
    this.latest.set(stack, {
      operation: now,
      before: this.describeServices(stack),
      isDisturbed: false,
      hadData: pins.some(({ id, created }) => created === true && mounted.includes(id)),
      newImages: new Set(),
      migrations: new Map(),
    });
  }

  private ended(stack: string, run: Run, operation: Operation): void {
    const { kind, outcome, onFailure = 'none', revision, summary, error, isCancelled } = operation;
    const { mark, view } = this.truth;
    mark(`${kind}-ended-${outcome}`, `${stack} ${summary} ${error}`);
    const subject = `a ${kind} of ${stack} ends as ${outcome}, although`;
    const after = this.describeServices(stack);
    if (outcome === 'not-started' && !run.isDisturbed && after !== run.before)
      this.report(`${subject} it has changed ${run.before} to ${after}`);
    if (outcome === 'not-started' && run.operation.submission && !isCancelled && /client/.test(summary))
      this.report(`${subject} it no longer needed its client`);
    if (revision === undefined) return;
    const [own, newest] = [view().get('revision', `${stack}/${revision}`)?.state, newestIn(this.truth, stack)?.state];
    if (own === 'failed') mark(`${kind}-failed-with-${onFailure}`, stack);
    if (outcome === 'succeeded' && own !== 'succeeded') this.report(`${subject} its revision is ${own}`);
    if ((outcome === 'rolled-back' || outcome === 'restored') && (own !== 'failed' || newest !== 'succeeded'))
      this.report(`${subject} its revision is ${own}, and the newest ${newest}`);
  }

  /** Whatever still has services or data to write must belong to its stack's operation in progress. */
  private checkWriters(): void {
    const view = this.truth.view();
    for (const { id, stack, state } of view.list('revision')) {
      const owner = this.owners.get(id)?.operation;
      if (state === 'applying' && owner?.id !== view.get('upgrade', stack)?.running?.id)
        this.report(`revision ${id} is still being written, although its ${owner?.kind} has ended`);
    }
    for (const { id, operation: part } of view.list('pin')) {
      if (part?.kind !== 'restore' || part.stack === undefined || WRITTEN_PHASES.includes(part.phase)) continue;
      if (!part.verifies && view.get('upgrade', part.stack.name)?.running?.partId !== part.stack.id)
        this.report(`volume ${id} is still being restored, although its operation has ended`);
    }
  }

  private describeServices(stack: string): string {
    return servicesIn(this.truth, stack)
      .filter(({ retiring }) => retiring !== true)
      .map(({ spec }) => `${spec.annotations.name}=${resolveReplicas(spec.mode)}x${imageOf({ spec })}`)
      .sort()
      .join();
  }

  private stackOfService(id: string): string {
    const service = this.truth.view().get('service', id);
    return (service && stackOf(service)) ?? '';
  }

  private report(text: string): void {
    this.truth.findings.report('releases', text);
  }
}

function imageOf({ spec }: Pick<Service, 'spec'>): string {
  return spec.task.container.image;
}
