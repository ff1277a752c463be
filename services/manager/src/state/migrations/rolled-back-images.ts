// Up to 0.4.0 a rollback left the image that it took away only in the service's history.
import type { Service } from '@skep/contracts';
import { formerVersions, imageIdentityOf } from '@skep/objects';
import { withRolledBackImages } from '@skep/orchestration';

export function withImagesOfPastRollbacks(service: Service): Service {
  const images = new Set(service.rolledBackImages?.items);
  const current = { spec: service.spec, rolledBackTo: service.history?.rolledBackTo };
  let previous: string | undefined;
  for (const { spec, rolledBackTo } of [current, ...formerVersions(service)].reverse()) {
    if (rolledBackTo !== undefined && previous !== undefined) images.add(previous);
    previous = imageIdentityOf(spec.task.container);
    images.delete(previous);
  }
  return withRolledBackImages(service, [...images]);
}
