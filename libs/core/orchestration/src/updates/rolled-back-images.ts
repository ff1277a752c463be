// A deploy does not follow a name back to an image that has run and was rolled back.
import type { Service, Task } from '@skep/contracts';
import { imageIdentityOf, stackOfSpec } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { hasBegunWork } from '../task-condition.ts';
import { historyOf } from './service-versions.ts';

const ROLLED_BACK_IMAGES_MAX = 20;

/** Records the image that a change takes away, if it is a rollback, and forgets the one that it installs. */
export function withImageRecord(view: StoreView, before: Service, after: Service): Service {
  const image = imageIdentityOf(before.spec.task.container);
  const { version, rolledBackTo } = historyOf(after);
  const isRollback = rolledBackTo !== undefined && version > historyOf(before).version;
  // A program that cannot be executed fails before it is seen to run.
  const hasRun = (task: Task): boolean =>
    imageIdentityOf(task.spec.container) === image && (hasBegunWork(task) || task.status.state === 'failed');
  // A migration's run counts for its application, which would otherwise get the image without it.
  const stack = stackOfSpec(before.spec);
  const isFellow = ({ id, spec }: Service): boolean => id === before.id || (!!stack && stackOfSpec(spec) === stack);
  const wasRun = (): boolean =>
    view.list('service').some((one) => isFellow(one) && view.tasksOfService(one.id).some(hasRun));
  const taken = isRollback && wasRun() ? [image] : [];
  return withRolledBackImages(after, [...(after.rolledBackImages?.items ?? []), ...taken]);
}

export function withRolledBackImages(service: Service, images: readonly string[]): Service {
  const { rolledBackImages: _, ...rest } = service;
  const current = imageIdentityOf(service.spec.task.container);
  const items = [...new Set(images)].filter((image) => image !== current).slice(-ROLLED_BACK_IMAGES_MAX);
  return items.length === 0 ? rest : { ...rest, rolledBackImages: { items } };
}
