import { hash, randomUUID } from 'node:crypto';
import type { DeployWrites, Operation, PlanChangesResponse, ResolveImageResponse } from '@skep/contracts';
import type { StackFileRequest, StackOutcome } from '@skep/dashboard-model';
import {
  DeployError,
  type DeployOptions,
  deployStack,
  findLostVariables,
  findMissingVolumes,
  type ImageResolver,
  planStack,
  type StackRequest,
  type Stacks,
  type VariableUse,
} from '@skep/deploy';
import { type Control, pinImage, READ, RegistryLookups } from '@skep/deploy/control';
import { isBuildName } from '@skep/objects';
import { RpcError } from '@skep/ports';
import type { AnyHandler } from '../operator/forwarding.ts';
import { inFileKeys } from './file-keys.ts';
import type { PageCall, PageHandler } from './page-call.ts';
import { StackReaders, withoutDirectory } from './stack-readers.ts';

/** The default of "stack deploy --timeout". */
const DEPLOY_TIMEOUT_MS = 2 * 60_000;
const POLL_MS = 250;

const threads = new StackReaders();

type StackCall = PageCall<StackOutcome>;
type Source = { readonly file: object; readonly variables: readonly VariableUse[] };
type Readers = Pick<StackReaders, 'read'>;
type Planned = Pick<StackOutcome, 'plan' | 'planDigest'>;

class OutdatedPlan extends Error {}

export const plan: PageHandler<'planStack'> = (request, call) =>
  withStack(request, call, { readers: threads, isPlan: true }, (control, stack) => planFor(call, control, stack));

export const deploy = (request: StackFileRequest, call: StackCall, readers: Readers = threads): Promise<void> =>
  withStack(request, call, { readers, isPlan: false }, async (control, stack, warnings, source) => {
    try {
      const submitted = await deployStack(control, stack, {
        ...deployOptions(call),
        ...source,
        beforeChange: (dryRun) => {
          if (request.planDigest !== undefined && request.planDigest !== digestOf(dryRun)) throw new OutdatedPlan();
        },
        onStep: (step) => void (step.kind === 'warning' && warnings.push(step.message)),
      });
      submitted.report(await awaitWrites(call, stack.stack, submitted.operation));
      return {};
    } catch (error) {
      if (!(error instanceof OutdatedPlan)) throw error;
      const problem = 'Nothing was deployed, because the stack or an image has changed since your plan. Read this one.';
      return { problems: [problem], ...(await planFor(call, control, stack)) };
    }
  });

async function planFor(call: StackCall, control: Control, stack: StackRequest): Promise<Planned> {
  const found = await planStack(control, stack, clientOf<Stacks>(call, 'Stacks'));
  return { plan: inFileKeys(found), planDigest: digestOf(found) };
}

/** A hash of what a deploy does to services. It leaves out task placement, which may change in the meantime. */
function digestOf({ services }: PlanChangesResponse): string {
  const changes = services.flatMap(({ name, deed, fields }) => (deed === 'affect' ? [] : { name, deed, fields }));
  return hash('sha256', JSON.stringify(changes));
}

function deployOptions(call: StackCall): Omit<DeployOptions, 'onStep'> {
  return {
    stacks: clientOf(call, 'Stacks'),
    token: randomUUID(),
    timeoutMs: DEPLOY_TIMEOUT_MS,
    isAwaited: false,
    sleep: (durationMs, signal) => call.clock.sleep(durationMs, signal),
    onBusy: ({ operation, migration }) => {
      const work = migration
        ? `The migration ${migration} is running`
        : `${operation?.user || 'The leader'} is deploying this stack`;
      throw new DeployError([{ kind: 'refused', message: `${work}. Try again when that has ended.` }]);
    },
  };
}

/** A backup may come first. Throws DeployError if the deploy ends before it has written its services. */
async function awaitWrites(
  { api, context, clock }: StackCall,
  stack: string,
  submitted: Operation,
): Promise<DeployWrites> {
  let operation: Operation | undefined = submitted;
  while (operation !== undefined && operation.writes === undefined && operation.phase !== 'ended') {
    await clock.sleep(POLL_MS, context.signal);
    context.signal.throwIfAborted();
    ({ operation } = await api.Stacks.getOperation({ stack, id: submitted.id }, context));
  }
  if (operation?.writes !== undefined) return operation.writes;
  const message = operation ? `${operation.error} ${operation.summary}`.trim() : 'The stack was removed.';
  throw new DeployError([{ kind: 'refused', message }]);
}

async function withStack(
  request: StackFileRequest,
  call: StackCall,
  { readers, isPlan }: { readonly readers: Readers; readonly isPlan: boolean },
  use: (control: Control, stack: StackRequest, warnings: string[], source: Source) => Promise<Partial<StackOutcome>>,
): Promise<void> {
  // A viewer may not deploy. Asking for an empty plan makes the API refuse the call and audit the denial.
  const caller = await call.api.Users.getCaller({}, call.context);
  if (caller.role === 'viewer') await call.api.Control.planChanges({ changes: [] }, call.context);
  checkRequest(request);
  const {
    stack,
    file = {},
    variables = [],
    ...read
  } = await readers.read(request, caller.name, call.clock, call.context.signal);
  if (stack === undefined) return call.send(read);
  const warnings = [...read.warnings];
  try {
    const resolveImage = imageResolver(request, call, warnings, isPlan);
    const missing = await findMissingVolumes(clientOf(call, 'VolumePins'), stack.desired.services, (one) =>
      warnings.push(one),
    );
    const control = clientOf<Control>(call, 'Control');
    const lost = await findLostVariables(control, clientOf(call, 'Stacks'), { stack: stack.stack, file, variables });
    const problems = [...(stack.problems ?? []), ...lost, ...missing];
    const onNotice = (text: string): void => void warnings.push(text);
    const outcome = await use(control, { ...stack, resolveImage, problems, onNotice }, warnings, { file, variables });
    await call.send({ problems: [], warnings: [...new Set(warnings)], ...outcome });
  } catch (error) {
    if (!(error instanceof DeployError)) throw error;
    const problems = error.problems.map(({ message }) => withoutDirectory(message));
    await call.send({ problems, warnings });
  }
}

function checkRequest({ stack, text, attachments }: Partial<Record<keyof StackFileRequest, unknown>>): void {
  const isAttachment = (one: Readonly<Record<string, unknown>> | null): boolean =>
    typeof one?.['name'] === 'string' && typeof one['content'] === 'string';
  if (typeof text !== 'string' || !Array.isArray(attachments) || !attachments.every(isAttachment)) {
    throw new RpcError('invalid-argument', 'The request needs the text of a stack file, and a list of attachments.');
  }
  if (typeof stack === 'string' && /^[a-z0-9][\w-]*$/i.test(stack)) return;
  throw new RpcError('invalid-argument', 'Invalid stack name. Use only letters, digits, "-" and "_".');
}

function imageResolver(
  { pinImages }: StackFileRequest,
  call: StackCall,
  warnings: string[],
  isPlan: boolean,
): ImageResolver {
  const warn = (message: string): undefined => void warnings.push(message);
  const remedy = 'set "pull_policy: missing" for it, or turn off "Pin images to their current digests"';
  const lookups = new RegistryLookups();
  return async (service, current) => {
    const { spec, keepsDigest } = service;
    // An image that the cluster has built is in no registry.
    if (isBuildName(spec.task.container.image)) return service;
    const images = lookups.clientFor(clientOf(call, 'Images'), spec, current);
    const findTag = async (image: string, isQuiet = false): Promise<ResolveImageResponse | undefined> => {
      if (!pinImages) return undefined;
      const request = { image, serviceName: spec.annotations.name };
      return images.resolveImage(request, READ).catch((error: unknown) => {
        if (!(error instanceof RpcError) || error.code !== 'failed-precondition') throw error;
        return isQuiet ? undefined : warn(`Cannot pin ${image} to a digest: ${error.message}`);
      });
    };
    const pinned = await pinImage(spec, current, { images, findTag, keepsDigest, isPlan, remedy, warn });
    return { ...service, spec: pinned };
  };
}

/** The handlers of a service as a client that calls with the page's rights. */
function clientOf<Client>(
  { api, context }: StackCall,
  service: 'Control' | 'Images' | 'Stacks' | 'VolumePins',
): Client {
  const handlers = Object.entries(api[service] as unknown as Readonly<Record<string, AnyHandler>>);
  const methods = handlers.map(([name, run]) => [name, (request: unknown) => run(request, context)]);
  return Object.fromEntries(methods) as Client;
}
