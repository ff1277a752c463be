import type { ImageName } from '@skep/contracts';
import { repositoryOf } from '@skep/docker-api';
import { isBuildName, isTerminal, listedImageName } from '@skep/objects';
import { featureLevelOf, LEVEL_OF_IMAGE_PINS, type StoreView, updateOf } from '@skep/store';
import { KeyedJobs, type LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import { proposeChanges } from '../../state/reconcile/propose-changes.ts';
import { imageReferencesOf } from './image-retention.ts';
import { isOwnName } from './image-supply.ts';

const PERIOD_MS = 10 * 60_000;
/** A deploy may wait for its other builds, and for another deploy, before a service names the tag. */
const GRACE_MS = 60 * 60_000;
const TAGS_PER_ROUND_MAX = 50;

/** Runs on the leader. Releases the build tags that nothing needs. StaleNameSweeper removes them from the nodes. */
export class BuildTagCollector extends KeyedJobs {
  readonly name = 'build-tag-collector';

  constructor(dependencies: LoopDependencies) {
    super(dependencies, { delayMs: PERIOD_MS });
  }

  protected async runJob(): Promise<number> {
    const { store, clock, logger } = this.dependencies;
    const { view } = store;
    const unused = computeUnusedBuildTags(view, clock.wallTimeMs()).slice(0, TAGS_PER_ROUND_MAX);
    const staleNodeIds = view.list('node').flatMap(({ id, description }) => (description?.opensTunnels ? [id] : []));
    const changes = unused.map((record) => updateOf('image', { ...record, imageId: '', staleNodeIds }));
    if (changes.length > 0 && staleNodeIds.length > 0 && (await proposeChanges(store, changes, logger))) {
      logger.info('build-tags-collected', { names: unused.map(({ id }) => id).join(' ') });
    }
    return PERIOD_MS;
  }
}

/** The latest build under each name stays too, because a deploy without --build uses it. */
export function computeUnusedBuildTags(view: StoreView, nowMs: number): readonly ImageName[] {
  if (featureLevelOf(view.cluster()) < LEVEL_OF_IMAGE_PINS) return [];
  const records = view.list('image');
  const keyOf = ({ id, imageId }: ImageName): string => `${repositoryOf(id)} ${imageId}`;
  const latest = new Set(records.filter(({ id }) => !isBuildName(id)).map(keyOf));
  const old = records.filter(
    (record) =>
      isOwnName(record) &&
      isBuildName(record.id, record.imageId) &&
      nowMs - record.meta.updatedAtMs >= GRACE_MS &&
      !latest.has(keyOf(record)),
  );
  if (old.length === 0) return [];
  const references = new Set([
    ...imageReferencesOf(view.list('service'), view.list('revision')),
    ...view.list('container').map(({ spec }) => spec.image),
  ]);
  for (const { status, spec } of view.list('task')) if (!isTerminal(status.state)) references.add(spec.container.image);
  const needed = new Set([...references].map((reference) => listedImageName(reference) ?? reference));
  return old.filter(({ id, imageId }) => !needed.has(id) && !needed.has(imageId));
}
