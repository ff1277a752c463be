import type { ServiceSpec } from '@skep/contracts';

/** Compose's `container_name`. It is a service label, so that changing it replaces no task. */
export const CONTAINER_NAME_LABEL = 'com.skep.container-name';

/** In lower case, as DNS compares it. */
export function containerNameOf({ annotations }: ServiceSpec): string | undefined {
  return annotations.labels[CONTAINER_NAME_LABEL]?.toLowerCase() || undefined;
}
