// Carries out one upgrade. Each phase can be repeated from its start, so the next leader continues.
import { mustExist, nameSome } from '@skep/base';
import type {
  ControlMethods,
  ImageChange,
  Service,
  ServiceSpec,
  StackBackupsMethods,
  StackRevision,
  StacksMethods,
  Upgrade,
  VolumeOperation,
} from '@skep/contracts';
import { EMPTY_META, endsByItself, normaliseOrigin, rolledBackImagesOf, routesOf } from '@skep/objects';
import { hasCompleted, pinsOf, stackRestoreOf, type Timeline, withRolledBackImages } from '@skep/orchestration';
import { ownCall, RpcError, type RpcHandlers, timeoutSignal } from '@skep/ports';
import { type Change, removalOf, type StoreView, writeOf } from '@skep/store';
import type { LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import { joinChanges, proposeUntilApplied } from '../../state/reconcile/propose-changes.ts';
import { contentOf, nameOf } from '../../state/revision-content.ts';
import { revisionsOf } from '../../state/stack-revisions.ts';
import { writeUpgrades } from '../../state/stack-upgrades.ts';
import { savedPinsOf } from '../../volumes/backups/policies/stack-volumes.ts';
import {
  groupIdOf,
  joinParts,
  operationsOf,
  partsOf,
} from '../../volumes/local-volumes/operations/operation-records.ts';
import { mayPass } from '../revisions/revision-controller.ts';
import { RevisionHistory, shortened } from '../revisions/revision-history.ts';
import { fail, rollBackFailed } from '../revisions/rollbacks.ts';
import type { RouteChecks } from '../revisions/route-checks.ts';
import { isChanging, upgradedSpecOf, whyUnfit } from './upgrade-choice.ts';

const POLL_MS = 100;
const FETCH_MS_MAX = 30 * 60_000;
const TURN_WAIT_MS_MAX = 60 * 60_000;
/** How long the proxies may take to close the routes: for a new leader to hear from them, and requests to end. */
const CLOSE_MS_MAX = 90_000;
const NAMED_MAX = 5;

export interface UpgradeDependencies extends Pick<LoopDependencies, 'store' | 'clock' | 'logger'> {
  readonly timeline?: Timeline;
  readonly routeChecks: Pick<RouteChecks, 'haveErrors' | 'probeBefore'>;
  readonly api: Pick<RpcHandlers<ControlMethods>, 'updateService'> &
    Pick<RpcHandlers<StacksMethods>, 'getMaintenance'> &
    Pick<RpcHandlers<StackBackupsMethods>, 'backUpStack' | 'listStackBackups' | 'restoreStack'>;
  /** Brings the spec's image to a node that can run it, or says why that fails. */
  readonly fetchImage: (spec: ServiceSpec, signal: AbortSignal) => Promise<string | undefined>;
}

type Ending = Required<Pick<Upgrade, 'outcome' | 'summary'>> & {
  readonly error?: string | undefined;
  readonly staysClosed?: true;
};

/** What a transaction does beside its changes of the history. */
interface Step extends Partial<Upgrade> {
  readonly others?: readonly Change[];
}

export class UpgradeRunner {
  private readonly parts: UpgradeDependencies;
  private readonly stack: string;
  private readonly signal: AbortSignal;

  constructor(parts: UpgradeDependencies, stack: string, signal: AbortSignal) {
    this.parts = parts;
    this.stack = stack;
    this.signal = signal;
  }

  private get view(): StoreView {
    return this.parts.store.view;
  }

  private get upgrade(): Upgrade {
    return mustExist(this.view.get('upgrade', this.stack)?.latest, 'the running upgrade');
  }

  /** Undefined before it has begun, and once the stack has been removed. */
  private get revision(): StackRevision | undefined {
    return this.view.get('revision', `${this.stack}/${this.upgrade.revision}`);
  }

  /** Takes the upgrade through its present phase. After an error that may pass, it is still in that phase. */
  async advance(): Promise<void> {
    const { phase } = this.upgrade;
    try {
      if (phase === 'fetching') await this.fetch();
      else if (phase === 'closing') await this.close();
      else if (phase === 'backing-up') await this.backUp();
      else if (phase === 'releasing') await this.release();
      else if (phase === 'rolling-back') await this.awaitRollback();
      else if (phase === 'restoring') await this.restore();
    } catch (error) {
      if (!(error instanceof RpcError) || this.signal.aborted) throw error;
      if (!mayPass(error)) await this.giveUp(error.message);
    }
  }

  private async fetch(): Promise<void> {
    const { routeChecks, fetchImage, api } = this.parts;
    for (const change of this.upgrade.changes) {
      const service = this.serviceOf(change, change.before);
      if (service === undefined) return this.giveUp(changedMeanwhile(change));
      const within = AbortSignal.any([this.signal, timeoutSignal(FETCH_MS_MAX)]);
      const problem = await fetchImage(upgradedSpecOf(service, change), within);
      this.signal.throwIfAborted();
      if (problem !== undefined) return this.giveUp(problem);
    }
    const isFree = (): boolean => !isChanging(this.draft()) && !(this.upgrade.takesBackup && this.hasBusyVolume());
    if (!(await this.waitUntil(isFree, TURN_WAIT_MS_MAX)))
      return this.giveUp("It waited an hour for a release, or for an operation on the stack's volumes.");
    try {
      // Otherwise visitors would see the maintenance page for as long as the backup waits for its repository.
      if (this.upgrade.restoresOnFailure) await api.listStackBackups({ stack: this.stack }, ownCall(this.signal));
    } catch (error) {
      if (!(error instanceof RpcError) || this.signal.aborted) throw error;
      return this.giveUp('The backup repository cannot be read.', error.message);
    }
    const hasErrors = await routeChecks.haveErrors(this.draft().services);
    await this.commit((history) => (isChanging(history) ? undefined : this.begin(history, hasErrors)));
    if (this.upgrade.revision !== undefined) await routeChecks.probeBefore(this.stack);
  }

  private begin(history: RevisionHistory, hasErrors: boolean): Step {
    const { id: token, user, origin, changes, timeoutMs, takesBackup, restoresOnFailure } = this.upgrade;
    const changed = changes.find((change) => this.serviceOf(change, change.before) === undefined);
    const problem = changed ? changedMeanwhile(changed) : whyUnfit(history, hasErrors);
    if (problem !== undefined) return this.ending(history, { outcome: 'not-started', summary: problem });
    const running = history.newest;
    const tags = [...new Set(changes.map(({ after }) => after.replace(/@.*/, '')))];
    const message = origin?.message ?? `upgrade of ${nameSome(tags, NAMED_MAX)}`;
    const watch = { token, leasedUntilMs: 0, rollbackOnFailure: false, timeoutMs };
    history.add(
      { cause: 'deploy', user, watch },
      normaliseOrigin({ ...origin, message, commit: running?.origin?.commit }),
    );
    history.recordVariables(running?.variables);
    const begun = { revision: mustExist(history.newest, 'the new revision').number };
    const hasRoutes = history.services.some(({ spec }) => routesOf(spec).length > 0);
    if (!restoresOnFailure || !hasRoutes || this.view.get('maintenance', this.stack) !== undefined)
      return { ...begun, phase: takesBackup ? 'backing-up' : 'releasing' };
    const maintenance = { page: '', allowedAddresses: [], drains: true };
    const closed = writeOf('maintenance', { id: this.stack, meta: EMPTY_META, maintenance });
    return { ...begun, phase: 'closing', ownsMaintenance: true, others: [closed] };
  }

  /** Waits until no proxy lets visitors through, so that every write confirmed to a visitor is in the backup. */
  private async close(): Promise<void> {
    const { stack } = this;
    const request = { stack, versionIndex: this.view.get('maintenance', stack)?.meta.versionIndex ?? 0 };
    let problem: string | undefined;
    await this.waitUntil(async () => {
      const { unconfirmed } = await this.parts.api.getMaintenance(request, ownCall(this.signal));
      const [first] = unconfirmed.toSorted((a, b) => Number(a.expected) - Number(b.expected));
      problem = first && `The proxy on node ${first.hostname} may still let visitors write. ${first.reason}`;
      return first?.expected !== true;
    }, CLOSE_MS_MAX);
    if (problem !== undefined) return this.giveUp(problem);
    await this.commit(() => {
      const stored = this.view.get('maintenance', stack);
      if (stored === undefined) return { phase: 'backing-up' };
      const { drains: _, ...maintenance } = stored.maintenance;
      return { phase: 'backing-up', others: [writeOf('maintenance', { ...stored, maintenance })] };
    });
  }

  private async backUp(): Promise<void> {
    const { stack, upgrade } = this;
    // An earlier leader may have started one without noting that.
    if (upgrade.operationId === undefined) await this.waitUntil(() => !this.hasBusyVolume());
    if (upgrade.operationId === undefined && this.revision?.backupId === undefined) {
      const request = { stack, allowEmpty: false, deployToken: upgrade.id };
      if (this.revision?.watch?.token !== upgrade.id) return this.giveUp(INTERRUPTED);
      const { operation, busyWith } = await this.parts.api.backUpStack(request, ownCall(this.signal));
      if (operation !== undefined) return this.commit(() => ({ operationId: groupIdOf(operation) }));
      return busyWith ? undefined : this.giveUp('The stack no longer has data to back up. Upgrade it again.');
    }
    const ended = await this.awaitOperation();
    const backupId = this.revision?.backupId;
    if (backupId !== undefined) return this.commit(() => ({ phase: 'releasing', backupId, operationId: '' }));
    await this.giveUp(`Its backup has not succeeded. See "swarmctl stack backups ${stack}".`, ended?.error);
  }

  private async release(): Promise<void> {
    const { changes, id } = this.upgrade;
    const isWriting = ({ newest }: RevisionHistory): boolean =>
      newest?.state === 'applying' && newest.watch?.token === id;
    if (!isWriting(this.draft())) {
      await this.waitUntil(() => this.revision?.watch === undefined);
      return this.commit((history) => this.conclude(history));
    }
    for (const change of changes.filter((one) => this.serviceOf(one, one.after) === undefined)) {
      const service = this.serviceOf(change, change.before);
      if (service === undefined) return this.giveUp(changedMeanwhile(change));
      const update = { serviceId: service.id, versionIndex: service.meta.versionIndex };
      await this.parts.api.updateService({ ...update, spec: upgradedSpecOf(service, change) }, ownCall(this.signal));
    }
    await this.commit((history) => {
      if (!isWriting(history) || !changes.every((one) => this.serviceOf(one, one.after))) return undefined;
      const previous = history.revisions[1];
      history.markApplied((previous && contentOf(previous)?.file) ?? '');
      return {};
    });
  }

  /** Decides what follows the verdict. */
  private conclude(history: RevisionHistory): Step {
    const { revision, upgrade } = this;
    const { restoresOnFailure, changes } = upgrade;
    const end = (ending: Ending): Step => this.ending(history, { error: revision?.error, ...ending });
    if (revision?.state === 'succeeded') {
      const names = nameSome(
        changes.map(({ service }) => service),
        NAMED_MAX,
      );
      const canaries = revision.unpromoted ? ' Their canaries wait to be promoted.' : '';
      return end({
        outcome: 'succeeded',
        summary: `Revision ${revision.number} has newer images for ${names}.${canaries}`,
      });
    }
    const isOvertaken = history.revisions.some((one) => one.number > (revision?.number ?? 0) && one.cause !== 'found');
    if (revision === undefined || isOvertaken || history.isRemoved)
      return end({ outcome: 'stopped', summary: INTERRUPTED });
    // A restore would bring back a service that somebody has just removed.
    if (revision.state !== 'failed') return end(this.awaitingUser(INTERRUPTED));
    if (restoresOnFailure) return { phase: 'restoring', error: revision.error };
    const writers = changes.filter((change) => this.mayHaveChangedData(change)).map(({ service }) => service);
    if (writers.length === 0) {
      rollBackFailed(history, revision.error, upgrade.timeoutMs);
      return { phase: 'rolling-back', error: revision.error };
    }
    const cause = `the new image of ${nameSome(writers, NAMED_MAX)} may have changed the data`;
    return end(this.awaitingUser(`Revision ${revision.number} has failed. It is not rolled back, because ${cause}.`));
  }

  /** An ending that leaves the next step to a user. The routes stay closed: a restore would lose visitors' writes. */
  private awaitingUser(problem: string): Ending {
    const { stack, upgrade } = this;
    const remedy =
      upgrade.backupId === undefined
        ? `It took no backup. If the old version can read the data, run "swarmctl stack rollback ${stack}".`
        : `To return to the data from before, run "swarmctl stack rollback --with-data ${stack}".`;
    const page = upgrade.ownsMaintenance ? ` Then end its maintenance: "swarmctl stack maintenance off ${stack}".` : '';
    return { outcome: 'stopped', summary: `${problem} ${remedy}${page}`, staysClosed: true };
  }

  /** A task counts once it has a node, because it can then start at any moment. */
  private mayHaveChangedData({ service: name, after }: ImageChange): boolean {
    const { view } = this;
    const service = view.byName('service', name);
    if (service === undefined) return false;
    const isMigration = service.spec.schedule === undefined && endsByItself(service, view.list('service'));
    if (isMigration && service.spec.task.container.image === after && hasCompleted(view, service)) return true;
    return view
      .tasksOfService(service.id)
      .some(
        (task) =>
          task.spec.container.image === after && task.nodeId !== '' && (isMigration || pinsOf(view, task).length > 0),
      );
  }

  private async awaitRollback(): Promise<void> {
    const { revision: number = 0 } = this.upgrade;
    const find = (): StackRevision | undefined =>
      revisionsOf(this.view, this.stack).findLast((one) => one.number > number && one.cause === 'rollback');
    await this.waitUntil(() => find()?.watch === undefined);
    const failure = `Revision ${number} has failed`;
    await this.end(
      find()?.state === 'succeeded'
        ? { outcome: 'rolled-back', summary: `${failure}, and the former images run again.` }
        : { outcome: 'stopped', summary: `${failure}, and its rollback has not succeeded. ${this.seeHistory()}` },
    );
  }

  private async restore(): Promise<void> {
    const { stack, upgrade } = this;
    const { backupId: backup = '', revision, timeoutMs } = upgrade;
    if (!upgrade.operationId) {
      await this.waitUntil(() => stackRestoreOf(this.view, stack) !== undefined || !this.hasBusyVolume());
      const request = { stack, backup, timeoutMs, origin: { message: `after the failed upgrade ${revision}` } };
      const choices = {
        source: '',
        dataOnly: false,
        undo: false,
        skipped: [],
        allowIncomplete: false,
        validateOnly: false,
      };
      const operation =
        stackRestoreOf(this.view, stack) ??
        (await this.parts.api.restoreStack({ ...request, ...choices }, ownCall(this.signal))).operation;
      return this.commit(() => ({ operationId: groupIdOf(mustExist(operation, 'the restore')) }));
    }
    const ended = await this.awaitOperation();
    if (ended?.state !== 'succeeded') return this.giveUp('', ended?.error);
    const summary = `Revision ${revision} has failed. The former images are back, with the data of backup ${backup}.`;
    await this.end(
      ended.unhealthy === undefined
        ? { outcome: 'restored', summary: `${summary} The replaced data is kept; see "swarmctl volume ls".` }
        : {
            outcome: 'stopped',
            summary: `${summary} They are not healthy. ${this.seeHistory()}`,
            error: ended.unhealthy,
          },
    );
  }

  /** `detail` may quote a program's output. */
  private giveUp(problem: string, detail?: string): Promise<void> {
    const { upgrade } = this;
    return this.commit((history) => {
      if (upgrade.phase === 'restoring') {
        // Nobody watches a scheduled upgrade, and its problem points to the history.
        const addCause = ({ error }: StackRevision): Partial<StackRevision> => ({
          error: shortened(`The restore of its backup has failed: ${detail ?? problem} The release: ${error}`),
        });
        if (history.newest?.number === upgrade.revision) history.change(addCause);
        const ending = this.awaitingUser(
          `Revision ${upgrade.revision} has failed, and so has the restore of its backup.`,
        );
        return this.ending(history, { ...ending, error: detail ?? problem });
      }
      const isOwn = history.newest?.watch?.token === upgrade.id;
      if (isOwn && upgrade.changes.some((change) => this.serviceOf(change, change.after))) {
        fail(history, problem);
        return { phase: 'releasing' };
      }
      if (isOwn) history.dropNewest();
      return this.ending(history, { outcome: 'not-started', summary: problem, error: detail });
    });
  }

  private end(ending: Ending): Promise<void> {
    return this.commit((history) => this.ending(history, ending));
  }

  /** Opens the routes, and keeps later upgrades and deploys from installing an image that was taken back. */
  private ending(history: RevisionHistory, { outcome, summary, error = '', staysClosed }: Ending): Step {
    const { upgrade } = this;
    const page = upgrade.ownsMaintenance && !staysClosed ? this.view.get('maintenance', this.stack) : undefined;
    if (upgrade.phase === 'rolling-back' || upgrade.phase === 'restoring') {
      history.updated = upgrade.changes.flatMap((change) => {
        const service = this.serviceOf(change, change.before);
        return service ? withRolledBackImages(service, [...rolledBackImagesOf(service), change.after]) : [];
      });
    }
    const errors = [...new Set([upgrade.error, error])].filter(Boolean).join(' ');
    const texts = { summary: shortened(summary), error: shortened(errors) };
    return {
      phase: 'ended',
      outcome,
      endedAtMs: history.nowMs,
      ...texts,
      others: page ? [removalOf('maintenance', page)] : [],
    };
  }

  /** The service, if it has that image. */
  private serviceOf({ service: name }: ImageChange, image: string): Service | undefined {
    return this.draft().services.find((one) => nameOf(one) === name && one.spec.task.container.image === image);
  }

  private hasBusyVolume(): boolean {
    return savedPinsOf(this.view, this.stack).some(({ operation }) => operation !== undefined);
  }

  /** Waits until the upgrade's volume operation has ended, and returns it. Undefined if no pin has it any more. */
  private async awaitOperation(): Promise<VolumeOperation | undefined> {
    const find = (): VolumeOperation | undefined => {
      const { view, upgrade } = this;
      const part = view
        .list('pin')
        .flatMap(operationsOf)
        .find((one) => groupIdOf(one) === upgrade.operationId);
      return part && joinParts(partsOf(view, part));
    };
    await this.waitUntil(() => find()?.state !== 'running');
    return find();
  }

  private seeHistory(): string {
    return `See "swarmctl stack history ${this.stack}".`;
  }

  private draft(): RevisionHistory {
    return new RevisionHistory(this.view, this.stack, this.parts.clock.wallTimeMs(), this.parts.timeline);
  }

  /** Stores the step with what it has done to the history, in one transaction. Without a step, nothing is stored. */
  private commit(plan: (history: RevisionHistory) => Step | undefined): Promise<void> {
    return proposeUntilApplied(this.parts, this.signal, () => {
      const history = this.draft();
      const step = plan(history);
      if (step === undefined) return undefined;
      const { others = [], ...fields } = step;
      const own = writeUpgrades(this.view, this.stack, { latest: { ...this.upgrade, ...fields } });
      return joinChanges([own, ...others, ...[history.toChange() ?? []].flat()]);
    });
  }

  /** Without a limit, another controller ends the wait. */
  private async waitUntil(condition: () => boolean | Promise<boolean>, limitMs = Infinity): Promise<boolean> {
    const { clock } = this.parts;
    const endMs = clock.monotonicMs() + limitMs;
    while (!(await condition())) {
      if (clock.monotonicMs() >= endMs) return false;
      await clock.sleep(POLL_MS, this.signal);
      this.signal.throwIfAborted();
    }
    return true;
  }
}

const INTERRUPTED = 'Somebody rolled back or removed services before the upgrade had ended.';

function changedMeanwhile({ service }: ImageChange): string {
  return `The service ${service} was changed or removed meanwhile. Upgrade the stack again.`;
}
