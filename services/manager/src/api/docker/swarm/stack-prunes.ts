// "docker stack deploy --prune" removes the services that left its file before it sends their successors. So that a
// mistyped image takes no site down, such a command becomes a staged release.
//
// The Engine API has no stacks, so the command is recognised by its requests on one connection: it reads /info, lists
// the stack's services, removes some, prepares networks and secrets, lists the services again, and writes each one.
import { isJob, STACK_LABEL, stackOfSpec } from '@skep/objects';
import type { DockerCall } from '../docker-call.ts';
import { StagedRelease } from './staged-release.ts';

/** A proxy may keep the connection open after the command has ended. */
const IDLE_MS = 10_000;

interface Prune {
  phase: 'starting' | 'removing' | 'preparing' | 'writing';
  lastCall: DockerCall;
  /** Unset if the command prunes no service. The CLI ignores a failed removal, so a rejection also fails the writes. */
  release?: Promise<StagedRelease | undefined>;
}

/** By connection. */
const PRUNES = new WeakMap<object, Prune>();
/** The releases that are being committed or discarded. */
const ENDINGS = new Set<Promise<void>>();

/** Sees every request before its route does. The user's next command waits here until the release is written. */
export async function followPrunes(call: DockerCall): Promise<void> {
  const { socket } = call.request;
  const prune = PRUNES.get(socket);
  const phase = prune && nextPhase(prune.phase, call);
  if (prune !== undefined && phase !== undefined) {
    Object.assign(prune, { phase, lastCall: call });
    if (prune.release !== undefined) void endWhenIdle(prune, call);
  } else {
    if (prune !== undefined) end(prune);
    const isStart = call.path === '/info' && call.headers['user-agent']?.startsWith('Docker-Client/') === true;
    if (isStart) PRUNES.set(socket, { phase: 'starting', lastCall: call });
  }
  await Promise.all(ENDINGS);
}

/** Removes the service, or lets it retire if a deploy prunes it. */
export async function removeOrRetire(call: DockerCall, reference: string): Promise<void> {
  const { Control } = call.api;
  const prune = PRUNES.get(call.request.socket);
  const service = prune && (await Control.getService({ reference }, call.context)).service;
  const stack = service && !isJob(service.spec.mode) ? stackOfSpec(service.spec) : undefined;
  if (prune !== undefined && service !== undefined && stack !== undefined) {
    call.signal.throwIfAborted();
    if (prune.release === undefined) call.request.socket.once('close', () => end(prune));
    void endWhenIdle(prune, call);
    const release = await (prune.release ??= StagedRelease.begin(call, stack));
    if (release !== undefined) return release.retire(service, call.context);
  }
  await Control.removeService({ reference }, call.context);
}

/** The release that takes this request's write, if the request is part of a deploy that prunes. */
export async function stagedReleaseOf(call: DockerCall): Promise<StagedRelease | undefined> {
  return PRUNES.get(call.request.socket)?.release;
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
  const { lastCall: call, phase, release } = prune;
  if (PRUNES.get(call.request.socket) !== prune) return;
  PRUNES.delete(call.request.socket);
  if (release === undefined) return;
  // The command stops at its first error, and looks up an image only if a write follows.
  const { writableEnded, statusCode } = call.response;
  const isComplete = phase === 'writing' && call.path.startsWith('/services') && writableEnded && statusCode < 400;
  const ending = release
    .catch(() => undefined)
    .then((staged) => (isComplete ? staged?.commit() : staged?.discard()))
    .finally(() => ENDINGS.delete(ending));
  ENDINGS.add(ending);
}
