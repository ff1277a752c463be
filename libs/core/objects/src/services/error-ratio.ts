import type { ServiceSpec } from '@skep/contracts';
import { resolveUpdateConfig } from '../specs/defaults.ts';

/** An update fails only if most answers of its tasks are 5xx. */
export const DEFAULT_MAX_ERROR_RATIO = 0.5;

/** The spec with the stored `maxErrorRatio` if it gives none. Only an explicit default removes the field. */
export function withRequestedErrorRatio(spec: ServiceSpec, stored: ServiceSpec | undefined): ServiceSpec {
  const { maxErrorRatio = stored?.update?.maxErrorRatio, ...update } = resolveUpdateConfig(spec.update);
  if (maxErrorRatio === undefined) return spec;
  return { ...spec, update: maxErrorRatio === DEFAULT_MAX_ERROR_RATIO ? update : { ...update, maxErrorRatio } };
}
