// Writes the services of a deploy or an upgrade. A new leader can repeat that from its start.
import { gunzipSync, gzipSync } from 'node:zlib';
import type {
  AdvanceDeployRequest,
  ControlMethods,
  DeployWrites,
  ImageChange,
  Service,
  SubmitDeployRequest,
} from '@skep/contracts';
import { writeServices } from '@skep/deploy';
import { hasOpenWork, historyOf, toReleasedService } from '@skep/orchestration';
import { type CallContext, ownCall, RpcError, type RpcHandlers } from '@skep/ports';
import { contentOf, nameOf, servicesOfStack } from '../../state/revision-content.ts';
import { resumeFailedUpdates } from '../revisions/present-state.ts';
import { fail } from '../revisions/rollbacks.ts';
import { upgradedSpecOf } from '../upgrades/upgrade-choice.ts';
import type { StackDraft } from './stack-draft.ts';

/** With the rest of its transaction, this stays below the limit of one write. */
const SUBMISSION_LENGTH_MAX = 1024 * 1024;
const WARNINGS_LENGTH_MAX = 64 * 1024;

export type ServiceWrites = Pick<
  RpcHandlers<ControlMethods>,
  'createService' | 'getService' | 'updateService' | 'removeService'
>;

/** What a deploy's client has handed over, and who that client is. */
type Submission = SubmitDeployRequest & Pick<CallContext, 'caller' | 'remoteAddress'>;

/** The context of a call that the leader makes for this stack's operation, and that its lock therefore admits. */
export interface OperationContext extends CallContext {
  readonly operatesOn?: string;
}

/** Stores the result of the writes in a draft that is made after them. */
export type Recorder = (draft: StackDraft) => void;

/** Throws RpcError if it is too large to be stored. */
export function packSubmission(request: SubmitDeployRequest, { caller, remoteAddress }: CallContext): string {
  for (const file of new Set([request.file, ''])) {
    const submission: Submission = { ...request, file, caller, remoteAddress };
    const packed = gzipSync(JSON.stringify(submission), { level: 1 }).toString('base64');
    if (packed.length <= SUBMISSION_LENGTH_MAX) return packed;
  }
  const remedy = 'Move large values into configs, or split the stack.';
  throw new RpcError('invalid-argument', `The services of a deploy exceed 1 MiB when compressed. ${remedy}`);
}

function submissionOf({ running: { submission } }: StackDraft): Submission | undefined {
  if (submission === undefined) return undefined;
  return JSON.parse(gunzipSync(Buffer.from(submission, 'base64')).toString()) as Submission;
}

/** A deploy's calls are checked and audited as its user's. An upgrade's user was checked when it began. */
export function contextFor(draft: StackDraft, signal: AbortSignal, submission = submissionOf(draft)): OperationContext {
  const { caller, remoteAddress } = submission ?? ownCall(signal);
  return { caller, remoteAddress, signal, operatesOn: draft.stack };
}

/** Notes the services as they are, by which the next leader can tell those that have been written. */
export function beginWrites(draft: StackDraft): void {
  const found = draft.releaseOf(servicesOfStack(draft.view, draft.stack).map(toReleasedService));
  draft.change(({ watch }) => (watch ? { watch: { ...watch, ...found } } : {}));
  draft.update({ phase: 'releasing', awaited: '' });
}

/** Throws RpcError if a write is refused. */
export function writeRelease(control: ServiceWrites, draft: StackDraft, signal: AbortSignal): Promise<Recorder> {
  const submission = submissionOf(draft);
  const context = contextFor(draft, signal, submission);
  return submission ? writeDeploy(control, draft, submission, context) : writeUpgrade(control, draft, context);
}

async function writeUpgrade(control: ServiceWrites, draft: StackDraft, context: CallContext): Promise<Recorder> {
  for (const change of draft.running.changes) {
    const service = upgradedServiceOf(draft, change);
    if (service.spec.task.container.image === change.after) continue;
    const target = { serviceId: service.id, versionIndex: service.meta.versionIndex };
    await control.updateService({ ...target, spec: upgradedSpecOf(service, change) }, context);
  }
  const [, previous] = draft.revisions;
  return (after) => after.markApplied((previous && contentOf(previous)?.file) ?? '');
}

/** Throws RpcError if the service has gone, or has an image that is not the upgrade's. */
export function upgradedServiceOf({ view }: StackDraft, { service: name, before, after }: ImageChange): Service {
  const service = view.byName('service', name);
  if (service !== undefined && [before, after].includes(service.spec.task.container.image)) return service;
  throw new RpcError('not-found', `The service ${name} was changed or removed meanwhile. Upgrade the stack again.`);
}

async function writeDeploy(
  control: ServiceWrites,
  { view, stack, newest }: StackDraft,
  submission: Submission,
  context: CallContext,
): Promise<Recorder> {
  const { changes, removals, prunes } = submission;
  const listed = newest?.watch?.release?.services;
  const found = new Map(listed?.map((one) => [one.serviceId, one]));
  const writes: Record<keyof DeployWrites, string[]> = {
    created: [],
    updated: [],
    removed: [],
    retiring: [],
    warnings: [],
  };
  for (const removal of removals) {
    const isGone = view.byName('service', removal.reference) === undefined;
    const { retiring } = isGone ? {} : await control.removeService(removal, context);
    writes[retiring === true ? 'retiring' : 'removed'].push(removal.reference);
  }
  const current = new Map(servicesOfStack(view, stack).map((one) => [nameOf(one).toLowerCase(), one]));
  let warningsLength = 0;
  const applied = await writeServices(clientOf(control, context), changes, current, {
    // A second write would start a migration again that has failed since the first.
    isWritten: (service) => {
      const { version, rolledBackTo } = historyOf(service);
      return listed !== undefined && version !== found.get(service.id)?.version && rolledBackTo === undefined;
    },
    onStep: (step) => {
      if (step.kind === 'warning' && (warningsLength += step.message.length) <= WARNINGS_LENGTH_MAX)
        writes.warnings.push(step.message);
    },
  });
  for (const { service, action } of applied) {
    const before = found.get(service.id) ?? (listed ? undefined : service);
    if (action === 'created' || before === undefined) writes.created.push(nameOf(service));
    else if (action === 'updated' || before.specVersion !== service.specVersion) writes.updated.push(nameOf(service));
  }
  const items = applied.map(({ service }, at) => ({
    ...toReleasedService(service),
    ...(changes[at]?.withoutRestartPolicy && { withoutRestartPolicy: true }),
  }));
  const hasChanged = submission.changesObjects || removals.length + writes.created.length + writes.updated.length > 0;
  return (after) => {
    after.update({ writes });
    // A deploy that is repeated after a timeout must get the verdict of the work that still runs.
    const isRelease = hasChanged || applied.some(({ service }) => hasOpenWork(after.view, service, after.timeline));
    recordDeploy(after, { ...submission, step: isRelease ? 'applied' : 'unchanged', written: { items, prunes } });
  };
}

type DeployRecord = Pick<AdvanceDeployRequest, 'step' | 'file' | 'written' | 'warnings' | 'variables'>;

/** Records a deploy that has written all of its services. One that has changed nothing ends, and leaves no revision. */
export function recordDeploy(draft: StackDraft, { step, file, written, warnings, variables }: DeployRecord): void {
  resumeFailedUpdates(draft);
  if (step === 'unchanged') draft.finishUnchanged({ outcome: 'succeeded', summary: 'Nothing had to be changed.' });
  else {
    draft.markApplied(file, written);
    draft.recordWarnings(warnings?.items ?? []);
    draft.update({ phase: 'releasing', submission: undefined });
  }
  // Even without a change, a value may have moved from the file into a variable.
  draft.recordVariables(variables);
}

/** Fails a release whose services could not all be written. */
export function failWrites(
  draft: StackDraft,
  error: string,
  source: Partial<DeployRecord> = submissionOf(draft) ?? {},
): void {
  draft.recordVariables(source.variables);
  fail(draft, error, source.file);
  if (draft.release === undefined) draft.finishUnchanged({ outcome: 'not-started', summary: '', error });
  else draft.update({ phase: 'releasing', submission: undefined });
}

function clientOf(control: ServiceWrites, context: CallContext): Parameters<typeof writeServices>[0] {
  return {
    createService: (request) => control.createService(request, context),
    getService: (request) => control.getService(request, context),
    updateService: (request) => control.updateService(request, context),
  };
}
