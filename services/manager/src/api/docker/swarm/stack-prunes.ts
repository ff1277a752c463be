// "docker stack deploy --prune" removes the services that left its file before it sends their successors. So that a
// mistyped image takes no site down, such a command becomes a staged release.
//
// The Engine API has no stacks, so the command is recognised by its requests: it reads /info, lists
// the stack's services, removes some, prepares networks and secrets, lists the services again, and writes each one.
// They usually share a connection. A busy CLI may replace it, and then omits the /_ping with which a command begins.
import type { Service, ServiceSpec } from '@skep/contracts';
import { isJob, STACK_LABEL, stackOfSpec } from '@skep/objects';
import type { DockerCall } from '../docker-call.ts';
import { StagedRelease } from './staged-release.ts';

/** A proxy may keep the connection open after the command has ended. */
const IDLE_MS = 10_000;
/** How long a command may take to replace its connection. */
const RECONNECT_MS = 3_000;

interface Prune {
  phase: 'starting' | 'removing' | 'preparing' | 'writing';
  lastCall: DockerCall;
  /** The stack's services that the command has neither removed nor sent. One that ends with some was interrupted. */
  untouched?: readonly Service[];
  /** Unset if the command prunes no service. The CLI ignores a failed removal, so a rejection also fails the writes. */
  release?: Promise<StagedRelease>;
}

/** By connection. Undefined for one that has had requests, but is no part of such a command. */
const PRUNES = new WeakMap<object, Prune | undefined>();
/** The commands whose connection has closed within RECONNECT_MS, oldest first. */
const DISCONNECTED = new Set<Prune>();
/** By user: the writes of releases that are under way. They run one after another. */
const WRITES = new Map<string, Promise<void>>();

/** Sees every request before its route does. The user's next command waits here until the release is written. */
export async function followPrunes(call: DockerCall): Promise<void> {
  const { socket } = call.request;
  if (!PRUNES.has(socket)) {
    PRUNES.set(socket, reconnect(call));
    socket.once('close', () => disconnect(PRUNES.get(socket)));
  }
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
  await WRITES.get(userOf(call));
}

/** Sees the answer to each list of services. The CLI leaves a service alone that lacks its stack's prefix. */
export function notePruneList(call: DockerCall, services: readonly Service[]): void {
  const prune = PRUNES.get(call.request.socket);
  if (prune === undefined) return;
  prune.untouched ??= services.filter(({ spec }) => spec.annotations.name.startsWith(`${stackOfSpec(spec)}_`));
}

function touch(prune: Prune | undefined, reference: string): void {
  if (prune?.untouched === undefined) return;
  prune.untouched = prune.untouched.filter(({ id, spec }) => id !== reference && spec.annotations.name !== reference);
}

/** Removes the service, or lets it retire if a deploy prunes it. */
export async function removeOrRetire(call: DockerCall, reference: string): Promise<void> {
  const { Control } = call.api;
  const prune = PRUNES.get(call.request.socket);
  touch(prune, reference);
  const service = prune && (await Control.getService({ reference }, call.context)).service;
  const stack = service && !isJob(service.spec.mode) ? stackOfSpec(service.spec) : undefined;
  if (prune !== undefined && service !== undefined && stack !== undefined) {
    call.signal.throwIfAborted();
    void endWhenIdle(prune, call);
    const release = await (prune.release ??= StagedRelease.begin(call, stack));
    return release.retire(service, call.context);
  }
  await Control.removeService({ reference }, call.context);
}

/** The release that takes this request's write, if the request is part of a deploy that prunes. */
export async function stagedReleaseOf(call: DockerCall, spec: ServiceSpec): Promise<StagedRelease | undefined> {
  const prune = PRUNES.get(call.request.socket);
  touch(prune, spec.annotations.name);
  const release = await prune?.release;
  return release?.stack === stackOfSpec(spec) ? release : undefined;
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

/** The command has probably ended, so its services are written now. The pruned ones stay in case more follow. */
function disconnect(prune: Prune | undefined): void {
  if (prune === undefined) return;
  const { lastCall } = prune;
  if (!lastCall.response.writableEnded) return end(prune);
  DISCONNECTED.add(prune);
  if (mayBeComplete(prune)) enqueue(prune, (release) => release.flush());
  setTimeout(() => prune.lastCall === lastCall && end(prune), RECONNECT_MS).unref();
}

/** The command that the first request of a connection continues. Any other ends that client's earlier commands. */
function reconnect(call: DockerCall): Prune | undefined {
  const own = [...DISCONNECTED].filter(({ lastCall }) => clientOf(lastCall) === clientOf(call));
  const continued = own.findLast(({ phase }) => nextPhase(phase, call) !== undefined);
  if (continued === undefined) own.forEach(end);
  else DISCONNECTED.delete(continued);
  return continued;
}

function userOf({ context: { caller } }: DockerCall): string {
  return caller.kind === 'user' ? caller.userId : caller.kind;
}

function clientOf(call: DockerCall): string {
  return `${userOf(call)} ${call.headers['user-agent']}`;
}

/** The command stops at its first error, and looks up an image only if a write follows. */
function mayBeComplete({ phase, untouched = [], lastCall: { path, response } }: Prune): boolean {
  if (phase !== 'writing' || untouched.length > 0) return false;
  return path.startsWith('/services') && response.writableEnded && response.statusCode < 400;
}

function end(prune: Prune): void {
  const { socket } = prune.lastCall.request;
  if (PRUNES.get(socket) !== prune) return;
  PRUNES.set(socket, undefined);
  DISCONNECTED.delete(prune);
  const isComplete = mayBeComplete(prune);
  enqueue(prune, (release) => (isComplete ? release.commit() : release.discard()));
}

function enqueue({ release, lastCall }: Prune, step: (release: StagedRelease) => Promise<void>): void {
  if (release === undefined) return;
  const user = userOf(lastCall);
  const ready = Promise.all([release.catch(() => undefined), WRITES.get(user)]);
  WRITES.set(
    user,
    ready.then(([staged]) => staged && step(staged)),
  );
}
