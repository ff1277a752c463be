import type { Service, ServiceSpec, ServiceVersion } from '@skep/contracts';
import { applyDifference } from '../specs/object-difference.ts';

/** A version that a service had before, with its spec. */
export interface FormerVersion extends Omit<ServiceVersion, 'changes'> {
  readonly spec: ServiceSpec;
}

/** The former versions that a service keeps, the youngest first. */
export function formerVersions({ spec, history }: Pick<Service, 'spec' | 'history'>): readonly FormerVersion[] {
  let younger = spec;
  return (history?.former ?? []).map(({ changes, ...version }) => {
    younger = applyDifference(younger, changes);
    return { ...version, spec: younger };
  });
}
