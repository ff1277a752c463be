import type { ImageName } from '@skep/contracts';
import { repositoryOf } from '@skep/docker-api';
import { hasWorker, isBuildName, isTerminal, listedImageName, meaningsOf } from '@skep/objects';
import { type ChangeEvent, type StoreView, updateOf } from '@skep/store';
import { CLUSTER_KEY, KeyedJobs, type LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import { proposeChanges } from '../../state/reconcile/propose-changes.ts';
import { imageReferencesOf } from './image-retention.ts';
import { isOwnName } from './image-supply.ts';
import { computeReplacedNames } from './replaced-images.ts';

const PERIOD_MS = 10 * 60_000;
const DELAY_MS = 1_000;
/** A deploy may wait for its other builds, and for another deploy, before a service names the tag. */
const GRACE_MS = 60 * 60_000;
const TAGS_PER_ROUND_MAX = 50;

/**
 * Runs on the leader. Releases the tags of builds and of replaced releases that nothing needs. StaleNameSweeper removes
 * them from the nodes.
 */
export class BuildTagCollector extends KeyedJobs {
  readonly name = 'build-tag-collector';

  constructor(dependencies: LoopDependencies) {
    super(dependencies, { delayMs: DELAY_MS });
  }

  /** A replaced image must be noted before further updates push it out of the service's history. */
  protected override follow(event: ChangeEvent): void {
    if (event.kind !== 'service' || event.action !== 'updated') return;
    if (event.object.specVersion !== event.previous.specVersion) this.mark(CLUSTER_KEY);
  }

  protected async runJob(): Promise<number> {
    const { store, clock, logger } = this.dependencies;
    const marks = computeReplacedNames(store.view).map((record) => updateOf('image', record));
    if (!(await proposeChanges(store, marks, logger))) return DELAY_MS;
    const { view } = store;
    const unused = computeUnusedBuildTags(view, clock.wallTimeMs()).slice(0, TAGS_PER_ROUND_MAX);
    const staleNodeIds = view
      .list('node')
      .filter(hasWorker)
      .map(({ id }) => id);
    const changes = unused.map(({ owners: _, ...record }) =>
      updateOf('image', { ...record, imageId: '', staleNodeIds }),
    );
    if (changes.length > 0 && staleNodeIds.length > 0 && (await proposeChanges(store, changes, logger))) {
      logger.info('build-tags-collected', { names: unused.map(({ id }) => id).join(' ') });
    }
    return PERIOD_MS;
  }
}

/** The latest build under each name stays too, because a deploy without --build uses it. */
export function computeUnusedBuildTags(view: StoreView, nowMs: number): readonly ImageName[] {
  const records = view.list('image');
  const keysOf = (record: ImageName): readonly string[] =>
    meaningsOf(record).map(({ imageId }) => `${repositoryOf(record.id)} ${imageId}`);
  const latest = new Set(records.filter(({ id }) => !isBuildName(id)).flatMap(keysOf));
  const old = records.filter(
    (record) =>
      isOwnName(record) &&
      nowMs - record.meta.updatedAtMs >= GRACE_MS &&
      (isBuildName(record.id, record.imageId)
        ? !keysOf(record).some((key) => latest.has(key))
        : record.replaced === true),
  );
  if (old.length === 0) return [];
  const references = new Set([
    ...imageReferencesOf(view.list('service'), view.list('revision')),
    ...view.list('container').map(({ spec }) => spec.image),
  ]);
  for (const { status, spec } of view.list('task')) {
    const { image, imageId = image } = spec.container;
    if (!isTerminal(status.state)) references.add(image).add(imageId);
  }
  const needed = new Set([...references].map((reference) => listedImageName(reference) ?? reference));
  // An image that is needed under one name keeps its others.
  for (const { id, imageId } of records) if (needed.has(id)) needed.add(imageId);
  return old.filter((record) => !meaningsOf(record).some(({ imageId }) => needed.has(imageId)));
}
