// The calls of a deploy's client: it begins the operation, shows that it is alive, and submits the services.
import { until } from '@skep/adapter-system';
import { mustExist } from '@skep/base';
import type { AdvanceDeployRequest, BeginDeployResponse, ServiceSpec, StacksMethods } from '@skep/contracts';
import { normaliseOrigin, stackOfSpec } from '@skep/objects';
import { operationsOfStack, runningOperationOf } from '@skep/orchestration';
import { RpcError, type RpcHandlers } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { beginChanges, CLIENT_SILENCE_MS_MAX } from '../../../orchestration/operations/operation-runner.ts';
import { failWrites, packSubmission, recordDeploy } from '../../../orchestration/operations/release-writer.ts';
import type { StackDraft } from '../../../orchestration/operations/stack-draft.ts';
import { recordPresent } from '../../../orchestration/revisions/present-state.ts';
import { protectedMigrations } from '../../../orchestration/revisions/protected-migrations.ts';
import type { ReplicatedStore } from '../../../state/replicated-store.ts';
import { nameOf } from '../../../state/revision-content.ts';
import type { StoreAccess } from '../base/store-access.ts';
import { callerNameOf } from '../identity.ts';
import { planSafeguards } from './safeguards.ts';
import {
  acceptedOrigin,
  checkRestore,
  draftOf,
  findBusy,
  planOf,
  presentOperation,
  presentRevision,
  type StackDependencies,
  stillHasErrors,
} from './stack-handlers.ts';

const TOKEN_LENGTH_MAX = 100;
/** Well within the deadline of a call. */
const WRITES_WAIT_MS_MAX = 10_000;

export function deployHandlers(
  access: StoreAccess,
  dependencies: StackDependencies & { readonly store: ReplicatedStore },
): RpcHandlers<Pick<StacksMethods, 'beginDeploy' | 'advanceDeploy' | 'submitDeploy'>> {
  const { store, clock, random, guard } = dependencies;
  return {
    beginDeploy: async ({ stack, origin, waits = false, ...watch }, context) => {
      if (watch.token === '' || watch.token.length > TOKEN_LENGTH_MAX || watch.timeoutMs < 0) {
        const wanted = `a token of 1 to ${TOKEN_LENGTH_MAX} characters, and a timeout that is not negative`;
        throw new RpcError('invalid-argument', `A deploy needs ${wanted}.`);
      }
      const before = await access.read(context);
      const found = draftOf(dependencies, before, stack);
      const isBegun = ({ release }: StackDraft): boolean => release?.watch?.token === watch.token;
      const busy = isBegun(found) ? undefined : findObstacle(found, waits);
      if (busy !== undefined) return busy;
      const hasErrors = await stillHasErrors(dependencies, found);
      const id = random.objectId();
      const begin = (draft: StackDraft): void => {
        const names = recordPresent(draft, hasErrors).map(nameOf);
        const healthy = draft.newest?.state !== 'succeeded' && names.length > 0 && { healthyBefore: { names } };
        const user = callerNameOf(draft.view, context.caller);
        const leased = { ...watch, leasedUntilMs: draft.nowMs + CLIENT_SILENCE_MS_MAX };
        draft.add(
          { cause: 'deploy', user, watch: leased, ...healthy },
          normaliseOrigin(acceptedOrigin(context, origin)),
        );
        const awaited = 'its client to check and upload';
        draft.startRelease({ id, kind: 'deploy', user, phase: 'preparing', awaited, isAwaited: true });
      };
      if (!isBegun(found)) begin(found);
      const fallback = found.lastGood();
      if (watch.rollbackOnFailure && fallback !== undefined)
        await checkRestore(dependencies, before, fallback, context);
      const begun = await access.write<BeginDeployResponse>(context, (view) => {
        const draft = draftOf(dependencies, view, stack);
        const { newest } = draft;
        const obstacle = isBegun(draft) ? undefined : findObstacle(draft, waits);
        if (obstacle !== undefined) return { kind: 'unchanged', result: obstacle };
        if (!isBegun(draft)) begin(draft);
        const fallbackNumber = draft.lastGood()?.number;
        // The history moved on during the check. The caller tries again, as after any other deploy.
        if (watch.rollbackOnFailure && fallbackNumber !== fallback?.number && newest !== undefined)
          return { kind: 'unchanged', result: { busyWith: presentRevision(newest) } };
        return planOf(draft, {
          operation: presentOperation(draft.running),
          ...(fallbackNumber !== undefined && { fallbackNumber }),
          ...(draft.newest?.origin && { hasOrigin: true }),
        });
      });
      if (begun.busyWith === undefined) void dependencies.routeChecks?.()?.probeBefore(stack);
      return begun;
    },

    advanceDeploy: (request, context) =>
      access.write(context, (view) => {
        const draft = draftOf(dependencies, view, request.stack);
        const written = request.written?.items.flatMap(({ serviceId }) => view.get('service', serviceId)?.spec ?? []);
        refuseForeignServices(request.stack, written ?? []);
        advance(mustBeOwn(draft, request.token), request);
        return planOf(draft, {
          ...(draft.newest && { newest: presentRevision(draft.newest) }),
          ...(request.step === 'unchanged' && draft.newest?.failedPaths && { stillFails: true }),
        });
      }),

    submitDeploy: async (request, context) => {
      const { stack, token, changes, isAwaited, command } = request;
      refuseForeignServices(
        stack,
        changes.map(({ spec }) => spec),
      );
      const submission = packSubmission(request, context);
      const { id, warnings } = await access.write(context, (view) => {
        const draft = mustBeOwn(draftOf(dependencies, view, stack), token);
        const { id, phase } = draft.running;
        if (phase !== 'preparing') return { kind: 'unchanged', result: { id, warnings: [] } };
        // The caller's right to go back was checked when the deploy began, and only if it asked for that then.
        const onFailure = draft.release?.watch?.rollbackOnFailure === true ? request.onFailure : undefined;
        const { warnings, ...safeguards } = planSafeguards(
          view,
          stack,
          { ...request, onFailure },
          guard.principalOf(context),
        );
        const rollbackOnFailure = safeguards.onFailure === 'rollback';
        draft.change(({ watch }) => (watch ? { watch: { ...watch, rollbackOnFailure } } : {}));
        draft.update({ ...safeguards, submission, isAwaited, command: command.slice(0, TOKEN_LENGTH_MAX) });
        beginChanges(draft);
        return planOf(draft, { id, warnings });
      });
      await awaitWrites(stack, id, context.signal);
      const operation = operationsOfStack(store.view, stack).find((one) => one.id === id);
      if (operation === undefined) throw new RpcError('aborted', `Stack "${stack}" was removed during the deploy.`);
      return { operation: presentOperation(operation), warnings };
    },
  };

  /** Saves the client a round trip, which is much of the time of a deploy that changes nothing. */
  async function awaitWrites(stack: string, id: string, signal: AbortSignal): Promise<void> {
    const ended = new AbortController();
    const within = AbortSignal.any([signal, ended.signal]);
    void clock.sleep(WRITES_WAIT_MS_MAX, within).then(() => ended.abort());
    await until(
      () => !isWriting(store.view, stack, id),
      (listener) => store.subscribe(listener),
      within,
    );
    ended.abort();
  }
}

function isWriting(view: StoreView, stack: string, id: string): boolean {
  const running = runningOperationOf(view, stack);
  return running?.id === id && running.phase === 'releasing' && running.submission !== undefined;
}

/** The answer to a deploy that must wait: for another operation, or for a migration that would be cut off. */
function findObstacle(draft: StackDraft, waits: boolean): BeginDeployResponse | undefined {
  const { newest, operation } = draft;
  const [migration] = protectedMigrations(draft).map(nameOf);
  const busy = findBusy(draft, 'deploy');
  if (newest === undefined || !(busy || migration || (waits && operation))) return undefined;
  return {
    busyWith: presentRevision(newest),
    ...(operation && { operation: presentOperation(operation) }),
    ...(migration && { migration }),
  };
}

/** Throws RpcError unless the token is that of the deploy in progress. */
function mustBeOwn(draft: StackDraft, token: string): StackDraft {
  const { operation, release, stack } = draft;
  const isStopped = operation?.phase === 'preparing' && operation.stopReason !== undefined;
  if (token !== '' && operation?.kind === 'deploy' && release?.watch?.token === token && !isStopped) return draft;
  const cause = (operation ?? draft.ended[0])?.isCancelled === true ? 'was cancelled' : 'has ended';
  throw new RpcError('aborted', `The deploy ${cause}. See "swarmctl stack history ${stack}".`);
}

/** The verdict would tell the caller the state of another stack's services. */
function refuseForeignServices(stack: string, specs: readonly ServiceSpec[]): void {
  const foreign = specs.find((spec) => stackOfSpec(spec) !== stack);
  if (foreign !== undefined)
    throw new RpcError('invalid-argument', `A service of the deploy is not in stack "${stack}".`);
}

function advance(draft: StackDraft, request: AdvanceDeployRequest): void {
  const { step, error } = request;
  // Once the leader has the services, it alone decides the outcome.
  if (draft.running.phase !== 'preparing')
    return step === 'renew' || step === 'applied' ? undefined : draft.update({ isAwaited: false });
  if (step === 'unchanged' && error !== '')
    return draft.finishUnchanged({ outcome: 'not-started', summary: '', error });
  if (step === 'applied' || step === 'unchanged') return recordDeploy(draft, request);
  if (step === 'failed') return failWrites(draft, error, request);
  if (step === 'superseded') {
    draft.supersede(error);
    return draft.update({ phase: 'releasing' });
  }
  const watch = mustExist(draft.release?.watch, "the deploy's watch");
  draft.change(() => ({ watch: { ...watch, leasedUntilMs: draft.nowMs + CLIENT_SILENCE_MS_MAX } }));
}
