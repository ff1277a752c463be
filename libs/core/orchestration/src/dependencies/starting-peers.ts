import { compareText } from '@skep/base';
import type { Service } from '@skep/contracts';
import { deepEqual, REACH_STARTING_KEY, reachesStarting, STACK_LABEL } from '@skep/objects';
import type { StoreView } from '@skep/store';

type View = Pick<StoreView, 'list' | 'tasksOfService'>;

const NAMED_MAX = 5;

/**
 * Advice for a service that seems to be in a deadlock: it is not healthy, and neither are services that it calls and
 * that call it. A service that merely calls an unhealthy one gets none, because the key would not help.
 */
export function startingPeersHint(view: View, service: Service): string | undefined {
  if (!awaitsHealth(view, service)) return undefined;
  const names = view
    .list('service')
    .filter((other) => !reachesStarting(other.spec) && sharesNetwork(service, other) && awaitsHealth(view, other))
    .filter((other) => (other.id === service.id ? callsItself(service) : arePeers(service, other)))
    .map(({ spec }) => spec.annotations.name);
  if (names.length === 0) return undefined;
  const all = [...new Set(reachesStarting(service.spec) ? names : [service.spec.annotations.name, ...names])].sort(
    compareText,
  );
  const listed = all.slice(0, NAMED_MAX).join(', ') + (all.length > NAMED_MAX ? ' and their peers' : '');
  return (
    "a service's name reaches only healthy tasks, so if these tasks need each other to become healthy, " +
    `set "${REACH_STARTING_KEY}: true" (--reach-starting) on ${listed}`
  );
}

/** No task is healthy, and one is waiting for its health check or has ended before passing it. */
function awaitsHealth(view: View, { id, spec, specVersion }: Service): boolean {
  const tasks = view.tasksOfService(id);
  const [kind] = spec.task.container.health?.test ?? [];
  if (kind === 'NONE' || tasks.some(({ status }) => status.state === 'running')) return false;
  return tasks.some(({ status, specVersion: version }) => {
    if (version !== specVersion || status.container === undefined) return false;
    // Only this state reveals a health check that comes with the image.
    if (status.state === 'starting') return true;
    return kind !== undefined && status.state === 'failed' && status.runningSinceMs === undefined;
  });
}

function sharesNetwork({ spec: a }: Service, { spec: b }: Service): boolean {
  if (a.task.networks.length + b.task.networks.length === 0) return true;
  return a.task.networks.some(({ target }) => b.task.networks.some((other) => other.target === target));
}

function arePeers(a: Service, b: Service): boolean {
  const word = /[\w-]+/g;
  if (mentions(a, b, word) && mentions(b, a, word)) return true;
  // Configuration files cannot be searched for names. Services that have some are peers if image and check match.
  const [one, other] = [a.spec.task.container, b.spec.task.container];
  const hasFiles =
    (one.files?.configs.length ?? 0) > 0 || one.mounts.some(({ type, project }) => type === 'bind' || project?.filesId);
  return hasFiles && one.image === other.image && deepEqual(one.health, other.health);
}

/** A service often has the name of its program or user, so here the name must look like a host. */
function callsItself(service: Service): boolean {
  return mentions(service, service, /(?<=:\/\/|(?<![\w-])tasks\.)[\w-]+(?![\w-]|:\D)|(?<![\w.-])[\w-]+(?=:\d)/g);
}

function mentions(caller: Service, { spec }: Service, pattern: RegExp): boolean {
  const { command, args, env, health } = caller.spec.task.container;
  const { name, labels } = spec.annotations;
  const prefix = `${labels[STACK_LABEL] ?? ''}_`;
  const short = name.startsWith(prefix) ? name.slice(prefix.length) : name;
  const names = new Set([name, short, ...spec.task.networks.flatMap(({ aliases }) => aliases)]);
  const text = [...command, ...args, ...env, ...(health?.test ?? [])].join(' ');
  return text.match(pattern)?.some((word) => names.has(word)) === true;
}
