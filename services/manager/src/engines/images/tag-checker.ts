import { Permits } from '@skep/adapter-system';
import type { ImagesMethods, ResolveImageResponse, TagCheck } from '@skep/contracts';
import { credentialsFor, EMPTY_META, minuteOf, registryOf } from '@skep/objects';
import { ownCall, RpcError, type RpcHandlers } from '@skep/ports';
import { removalOf, type StoreView, writeOf } from '@skep/store';
import { KeyedJobs, type LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import { proposeChanges, proposeUntilApplied } from '../../state/reconcile/propose-changes.ts';
import { type Follower, followersOf, freshnessOf } from './followed-tags.ts';

const CHECK_PERIOD_MS = 24 * 3_600_000;
/** How soon a new service is checked. It is also the wait of a new leader, whose nodes have yet to connect. */
const PASS_PERIOD_MS = 15 * 60_000;
const PARALLEL_TAGS_MAX = 4;
const ERROR_LENGTH_MAX = 500;

export interface TagCheckDependencies extends Pick<LoopDependencies, 'store' | 'clock' | 'logger'> {
  readonly resolveImage: RpcHandlers<ImagesMethods>['resolveImage'];
}

type Finding = Omit<TagCheck, 'id' | 'meta' | 'checkedAtMs'>;

const NOTHING_FOUND: Finding = { digest: '', currentDigests: [], outdated: [], error: '' };

/** Runs on the leader. Checks each tag once a day, and forgets those that no service follows. */
export class TagChecker extends KeyedJobs<LoopDependencies & TagCheckDependencies> {
  readonly name = 'tag-checker';
  private hasWaited = false;

  protected async runJob(_key: string, signal: AbortSignal): Promise<number> {
    const { store, clock, logger } = this.dependencies;
    const { view } = store;
    if (this.hasWaited) {
      const followers = followersOf(view);
      const followed = new Set(followers.map(({ tag }) => tag));
      const unused = view.list('tag').flatMap((check) => (followed.has(check.id) ? [] : removalOf('tag', check)));
      await proposeChanges(store, unused, logger);
      const due = followers.filter((one) => isDue(view, one, clock.wallTimeMs()));
      if (view.cluster()?.spec.checkImages !== false) await checkTags(this.dependencies, due, signal);
    }
    this.hasWaited = true;
    return PASS_PERIOD_MS;
  }
}

function isDue(view: StoreView, follower: Follower, nowMs: number): boolean {
  const check = view.get('tag', follower.tag);
  if (check === undefined) return true;
  const { checkedAtMs, pausedUntilMs, error } = check;
  if (pausedUntilMs !== undefined) return nowMs >= pausedUntilMs;
  // A time in the future comes from a wrong clock.
  if (Math.abs(nowMs - checkedAtMs) >= CHECK_PERIOD_MS) return true;
  return error === '' && freshnessOf(view, follower).kind === 'unknown';
}

/** Asks for each of these services' tags once, and stores what that means for all services that follow it. */
export async function checkTags(
  parts: TagCheckDependencies,
  wanted: readonly Follower[],
  signal: AbortSignal,
): Promise<void> {
  const { store, clock } = parts;
  const hasDigest = ({ digest }: Follower): boolean => digest !== '';
  const tags = new Set(wanted.filter(hasDigest).map(({ tag }) => tag));
  const byTag = Map.groupBy(followersOf(store.view).filter(hasDigest), ({ tag }) => tag);
  const permits = new Permits(PARALLEL_TAGS_MAX);
  const check = async (id: string): Promise<void> => {
    const found = await examine(parts, id, byTag.get(id) ?? [], signal);
    await proposeUntilApplied(parts, signal, () => {
      const meta = store.view.get('tag', id)?.meta ?? EMPTY_META;
      return writeOf('tag', { id, meta, checkedAtMs: clock.wallTimeMs(), ...found });
    });
  };
  await Promise.all([...tags].map((id) => permits.hold(signal, () => check(id))));
}

async function examine(
  { store, clock, resolveImage }: TagCheckDependencies,
  tag: string,
  followers: readonly Follower[],
  signal: AbortSignal,
): Promise<Finding> {
  const { digest: known, currentDigests, outdated } = store.view.get('tag', tag) ?? NOTHING_FOUND;
  const before = { digest: known, currentDigests, outdated };
  const paused = (pausedUntilMs: number): Finding => {
    const error = `${registryOf(tag)} has asked for a pause until ${minuteOf(pausedUntilMs)} (HTTP 429).`;
    return { ...before, error, pausedUntilMs };
  };
  const pause = findPause(store.view, tag, clock.wallTimeMs());
  if (pause !== undefined) return paused(pause);
  const ask = (request: Parameters<typeof resolveImage>[0]): Promise<ResolveImageResponse | RpcError> =>
    resolveImage(request, ownCall(signal)).catch((error: unknown) => {
      if (error instanceof RpcError && !signal.aborted) return error;
      throw error;
    });
  let problem: string | undefined;
  for (const serviceName of namesByCredentials(store.view, followers)) {
    const answer = await ask({ image: tag, serviceName, onlyDigest: true });
    if (answer instanceof RpcError) {
      problem ??= answer.message.slice(0, ERROR_LENGTH_MAX).toWellFormed().replace(/\.$/, '');
      continue;
    }
    const { digest, retryAfterMs } = answer;
    if (retryAfterMs !== undefined) return paused(clock.wallTimeMs() + retryAfterMs);
    const found = { digest, currentDigests: [] as string[], outdated: [] as TagCheck['outdated'][number][], error: '' };
    for (const own of new Set(followers.map((one) => one.digest).filter((one) => one !== digest))) {
      const earlier = outdated.find((one) => one.digest === own);
      const isSettled = digest === known && (earlier !== undefined || currentDigests.includes(own));
      const compared = isSettled
        ? { isSame: earlier === undefined }
        : await ask({ image: `${tag}@${digest}`, serviceName, comparedDigest: own });
      // Images that cannot be compared count as different, as in a deploy.
      if (!(compared instanceof RpcError) && compared.isSame === true) found.currentDigests.push(own);
      else found.outdated.push(earlier ?? { digest: own, sinceAtMs: clock.wallTimeMs() });
    }
    return found;
  }
  const remedy = /HTTP 40[13]/.test(problem ?? '')
    ? ' To store new credentials, deploy with --with-registry-auth.'
    : '';
  return { ...before, error: `The registry check has failed: ${problem ?? 'no service follows the tag'}.${remedy}` };
}

function findPause(view: StoreView, tag: string, nowMs: number): number | undefined {
  return view
    .list('tag')
    .find(({ id, pausedUntilMs = 0 }) => pausedUntilMs > nowMs && registryOf(id) === registryOf(tag))?.pausedUntilMs;
}

/** One service for each login, if possible one whose nodes can be asked. Those with credentials come first. */
export function namesByCredentials(view: StoreView, followers: readonly Follower[]): readonly string[] {
  const runs = ({ service }: Follower): number =>
    Number(view.tasksOfService(service.id).some(({ status }) => status.state === 'running'));
  const names = new Map(
    followers
      .toSorted((a, b) => runs(a) - runs(b))
      .map(({ service, tag }) => [credentialsFor(service, tag)?.registryAuth ?? '', service.spec.annotations.name]),
  );
  return [...names].sort(([a], [b]) => Number(a === '') - Number(b === '')).map(([, name]) => name);
}
