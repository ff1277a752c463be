import type { Platform, ResolveImageResponse, ServiceSpec } from '@skep/contracts';
import { emptyPlacement } from '@skep/objects';

/**
 * Pins a spec's image, `named` with its tag, to the digest that was found. Without one, the digest of `before` stays if
 * that has the same name; otherwise the spec itself is returned.
 */
export function pinImage(
  spec: ServiceSpec,
  named: string,
  found: ResolveImageResponse | undefined,
  before: ServiceSpec | undefined,
): ServiceSpec {
  if (found !== undefined) return withImage(spec, `${named}@${found.digest}`, found.platforms);
  const kept = before?.task.container.image ?? '';
  return kept.startsWith(`${named}@`) ? withImage(spec, kept, before?.task.placement?.platforms ?? []) : spec;
}

function withImage(spec: ServiceSpec, image: string, platforms: readonly Platform[]): ServiceSpec {
  const { task } = spec;
  const placement = task.placement ?? emptyPlacement();
  const isPlain = task.placement === undefined && platforms.length === 0;
  return {
    ...spec,
    task: {
      ...task,
      container: { ...task.container, image },
      ...(isPlain ? {} : { placement: { ...placement, platforms } }),
    },
  };
}
