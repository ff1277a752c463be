// Which services follow a registry's tag, and how their images compare with what that was last seen to mean.
import type { ImageUpdate, Service, StackRevision } from '@skep/contracts';
import {
  isBuildName,
  isForeignName,
  isLeftOutOfUpgrades,
  isOneOff,
  listedImageName,
  parseImageReference,
  rolledBackImagesOf,
  stackOfSpec,
  withDefaultTag,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import { contentOf } from '../../state/revision-content.ts';
import { isOwnName } from './image-supply.ts';

export interface Follower {
  readonly service: Service;
  /** Empty outside a stack. */
  readonly stack: string;
  /** NAME:TAG */
  readonly tag: string;
  /** Empty if the tag was not resolved for the service. */
  readonly digest: string;
}

export type Freshness =
  | { readonly kind: 'current' }
  | { readonly kind: 'outdated'; readonly sinceAtMs: number; readonly image: string }
  | { readonly kind: 'unknown'; readonly reason: string };

const WITHOUT_DIGEST = 'It was deployed without a digest. Deploy it again, and let the tag be resolved.';
const NOT_ROLLED_OUT = 'Its update has not completed, so some tasks still run an older image.';

/** Caches for `isPinnedByFile`, keyed by a revision, and by the store's list of them. */
const DIGESTS_IN_FILE = new WeakMap<StackRevision, ReadonlySet<string> | undefined>();
const BY_STACK = new WeakMap<readonly StackRevision[], ReadonlyMap<string, readonly StackRevision[]>>();

/** Without the services whose image was built or pushed here, or whose file names a digest. */
export function followersOf(view: StoreView, services: readonly Service[] = view.list('service')): readonly Follower[] {
  return services.flatMap((service) => {
    const { image, imageId } = service.spec.task.container;
    const [name = '', digest = ''] = image.split('@');
    const [tag, stack] = [withDefaultTag(name), stackOfSpec(service.spec)];
    const record = view.get('image', listedImageName(tag) ?? '');
    const isOwn = imageId !== undefined || isBuildName(tag) || (isOwnName(record) && !isForeignName(record, stack));
    if (isOwn || service.retiring === true || isOneOff(service)) return [];
    const isPinned = digest !== '' && (!parseImageReference(image)?.tag || isPinnedByFile(view, stack, image));
    return isPinned ? [] : { service, stack: stack ?? '', tag, digest };
  });
}

/** A spec does not say who wrote its digest, so the stack's latest Compose file does. */
function isPinnedByFile(view: StoreView, stack: string | undefined, image: string): boolean {
  const all = view.list('revision');
  const byStack =
    BY_STACK.get(all) ??
    Map.groupBy(
      all.toSorted((a, b) => b.number - a.number),
      (one) => one.stack,
    );
  BY_STACK.set(all, byStack);
  for (const revision of byStack.get(stack ?? '') ?? []) {
    if (!DIGESTS_IN_FILE.has(revision)) {
      const file = contentOf(revision)?.file;
      DIGESTS_IN_FILE.set(revision, file ? new Set(file.match(/(?<="image":")[^"@]*@[^"]*/g)) : undefined);
    }
    const pinned = DIGESTS_IN_FILE.get(revision);
    if (pinned !== undefined) return pinned.has(image);
  }
  return false;
}

/** Whether the image is current. While its registry is silent, an outdated one stays so, and others are unknown. */
export function freshnessOf(view: StoreView, { tag, digest }: Follower): Freshness {
  const check = view.get('tag', tag);
  const sinceAtMs = check?.outdated.find((one) => one.digest === digest)?.sinceAtMs;
  if (sinceAtMs !== undefined) return { kind: 'outdated', sinceAtMs, image: `${tag}@${check?.digest}` };
  if (digest === '') return { kind: 'unknown', reason: WITHOUT_DIGEST };
  if (check?.error) return { kind: 'unknown', reason: check.error };
  if (check?.digest === digest || check?.currentDigests.includes(digest)) return { kind: 'current' };
  return { kind: 'unknown', reason: 'Its registry has not been asked yet.' };
}

/** Why an upgrade that does not name the service leaves out its newer image. `fellows` are its stack's followers. */
export function whyHeld({ service }: Follower, image: string, fellows: readonly Follower[]): string | undefined {
  if (isLeftOutOfUpgrades(service.spec)) return '"x-upgrade: false" leaves it out.';
  const hasFailed = fellows.some((one) => rolledBackImagesOf(one.service).includes(image));
  return hasFailed ? 'The newer image was rolled back.' : undefined;
}

/** Describes the followers whose images are not known to be current. */
export function toImageUpdates(view: StoreView, followers: readonly Follower[]): readonly ImageUpdate[] {
  const byStack = Map.groupBy(followers, ({ stack }) => stack);
  return followers.flatMap((follower): ImageUpdate | readonly [] => {
    const { stack, service, tag } = follower;
    const [found, about] = [freshnessOf(view, follower), { stack, service: service.spec.annotations.name, tag }];
    if (found.kind === 'current') return runsOtherImage(view, service) ? { ...about, note: NOT_ROLLED_OUT } : [];
    if (found.kind === 'unknown') return { ...about, note: found.reason };
    const note = whyHeld(follower, found.image, (stack && byStack.get(stack)) || [follower]) ?? '';
    return { ...about, sinceAtMs: found.sinceAtMs, note };
  });
}

function runsOtherImage(view: StoreView, { id, spec }: Service): boolean {
  return view
    .tasksOfService(id)
    .some((task) => task.status.state === 'running' && task.spec.container.image !== spec.task.container.image);
}

/** The followers whose tag could not be checked, and that are not already known to be outdated. */
export function uncheckedFollowersOf(view: StoreView): readonly Follower[] {
  if (view.list('tag').every(({ error }) => error === '')) return [];
  return followersOf(view).filter(
    (one) => view.get('tag', one.tag)?.error && freshnessOf(view, one).kind === 'unknown',
  );
}

export function outdatedFollowersOf(view: StoreView): readonly Follower[] {
  if (view.list('tag').every(({ outdated }) => outdated.length === 0)) return [];
  return followersOf(view).filter((one) => freshnessOf(view, one).kind === 'outdated');
}
