// "docker stack deploy --prune" removes the services that left its file before it sends their successors. So that a
// mistyped image takes no site down, those services only retire, and are removed once the new images are on a node.
//
// The Engine API has no stacks, so the command is recognised by its requests on one connection: it reads /info, lists
// the stack's services, removes some, prepares networks and secrets, lists the services again, and writes each one.
import { messageOf } from '@skep/base';
import type { PrepareImageRequest, Service, ServiceSpec } from '@skep/contracts';
import { DockerError } from '@skep/docker-api';
import { isJob, STACK_LABEL, stackOfSpec } from '@skep/objects';
import { whyRemovedFirst } from '@skep/orchestration';
import type { CallContext } from '@skep/ports';
import { withDeadline } from '../../engine-operations/operation-call.ts';
import type { DockerCall } from '../docker-call.ts';
import { hasCode } from './errors.ts';

/** A proxy may keep the connection open after the command has ended. */
const IDLE_MS = 10_000;
const REMOVAL_DEADLINE_MS = 5_000;

interface Prune {
  phase: 'starting' | 'removing' | 'preparing' | 'writing';
  lastCall: DockerCall;
  /** The retiring services that are still to be removed. Unset if the command prunes none. */
  leaving?: Set<Service>;
}

/** By connection. */
const PRUNES = new WeakMap<object, Prune>();
/** The final removals that are under way. */
const REMOVALS = new Set<Promise<void>>();

/** Sees every request before its route does. The user's next command waits here until the pruned services are gone. */
export async function followPrunes(call: DockerCall): Promise<void> {
  const { socket } = call.request;
  const prune = PRUNES.get(socket);
  const phase = prune && nextPhase(prune.phase, call);
  if (prune !== undefined && phase !== undefined) {
    Object.assign(prune, { phase, lastCall: call });
    if (prune.leaving !== undefined) void endWhenIdle(prune, call);
  } else {
    if (prune !== undefined) end(prune);
    const isStart = call.path === '/info' && call.headers['user-agent']?.startsWith('Docker-Client/') === true;
    if (isStart) PRUNES.set(socket, { phase: 'starting', lastCall: call });
  }
  await Promise.all(REMOVALS);
}

/** Removes the service, or lets it retire if a deploy prunes it. */
export async function removeOrRetire(call: DockerCall, reference: string): Promise<void> {
  const { Control } = call.api;
  const prune = PRUNES.get(call.request.socket);
  const service = prune && (await Control.getService({ reference }, call.context)).service;
  const retirement = service && !isJob(service.spec.mode) && { retire: true, withoutRelease: true };
  const { retiring } = await Control.removeService({ reference, ...retirement }, call.context);
  if (prune === undefined || service === undefined || retiring !== true) return;
  if (prune.leaving === undefined) call.request.socket.once('close', () => end(prune));
  (prune.leaving ??= new Set()).add(service);
}

/**
 * Comes before a write of a service. In a deploy that prunes, a node must get its image. The pruned services that
 * cannot run beside it are removed once a dry run has accepted the write. Throws DockerError or RpcError.
 */
export async function makeWayFor(
  call: DockerCall,
  sent: Omit<PrepareImageRequest, 'stack'>,
  current?: ServiceSpec,
): Promise<void> {
  const { spec } = sent;
  const stack = stackOfSpec(spec);
  const leaving = PRUNES.get(call.request.socket)?.leaving;
  if (leaving === undefined || stack === undefined) return;
  const inTheWay = [...leaving].filter((service) => whyRemovedFirst(service, [{ spec, current }]) !== undefined);
  if (inTheWay.length === 0 && current?.task.container.image === spec.task.container.image) return;
  try {
    await call.api.Stacks.prepareImage({ stack, ...sent }, call.context);
  } catch (cause) {
    if (!hasCode(cause, 'failed-precondition') || leaving.size === 0) throw cause;
    const names = [...leaving].map((service) => service.spec.annotations.name).join(', ');
    throw new DockerError(409, `${messageOf(cause)} Until then, these pruned services stay: ${names}.`, { cause });
  }
  if (inTheWay.length === 0) return;
  const removals = inTheWay.map(({ id }) => ({ kind: 'service-removal', reference: id }) as const);
  await call.api.Control.planChanges(
    { changes: [...removals, { kind: 'service', spec }], validateOnly: true },
    call.context,
  );
  for (const service of inTheWay) {
    await removeRetired(call, service, call.context);
    leaving.delete(service);
  }
}

/** Undefined if the request is no part of a deploy's changes, as when the command starts to wait for its services. */
function nextPhase(phase: Prune['phase'], { method, path, query }: DockerCall): Prune['phase'] | undefined {
  const listsStack = path === '/services' && query.get('filters')?.includes(`${STACK_LABEL}=`) === true;
  const isService = path.startsWith('/services/');
  if (phase === 'starting') return listsStack ? 'removing' : undefined;
  if (phase === 'writing')
    return (method === 'POST' && isService) || path.startsWith('/distribution/') ? phase : undefined;
  if (phase === 'removing' && method === 'DELETE' && isService) return phase;
  if (listsStack) return 'writing';
  return /^\/(networks|secrets|configs)/.test(path) ? 'preparing' : undefined;
}

async function endWhenIdle(prune: Prune, call: DockerCall): Promise<void> {
  await call.result;
  setTimeout(() => prune.lastCall === call && end(prune), IDLE_MS).unref();
}

function end(prune: Prune): void {
  const { lastCall: call, phase } = prune;
  const leaving = [...(prune.leaving ?? [])];
  prune.leaving?.clear();
  if (PRUNES.get(call.request.socket) === prune) PRUNES.delete(call.request.socket);
  // The command stops at its first error. The services of a failed deploy keep running, and "status" names them.
  const { writableEnded, statusCode } = call.response;
  if (leaving.length === 0 || phase !== 'writing' || !writableEnded || statusCode >= 400) return;
  const removal = withDeadline(call, REMOVAL_DEADLINE_MS, async (signal) => {
    await Promise.all(leaving.map((service) => removeRetired(call, service, { ...call.context, signal })));
  })
    .catch((error: unknown) => call.process.logger.warn('pruned-services-not-removed', { error: messageOf(error) }))
    .finally(() => REMOVALS.delete(removal));
  REMOVALS.add(removal);
}

/** Another deploy may have removed the service meanwhile, or taken it back into the stack. */
async function removeRetired({ api }: DockerCall, { id: reference }: Service, context: CallContext): Promise<void> {
  try {
    const { service } = await api.Control.getService({ reference }, context);
    if (service.retiring === true) await api.Control.removeService({ reference }, context);
  } catch (error) {
    if (!hasCode(error, 'not-found')) throw error;
  }
}
