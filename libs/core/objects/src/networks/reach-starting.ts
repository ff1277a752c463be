import type { Annotations, ServiceSpec } from '@skep/contracts';

/** Lets a service's name reach tasks that are not healthy yet. A label, so that every client can set and keep it. */
export const REACH_STARTING_LABEL = 'com.skep.reach-starting';

/** The key that sets the label in a file. */
export const REACH_STARTING_KEY = 'x-reach-starting';

type Labels = Annotations['labels'];

export function reachesStarting({ annotations }: Pick<ServiceSpec, 'annotations'>): boolean {
  return annotations.labels[REACH_STARTING_LABEL] === 'true';
}

/** A service's labels with the setting turned on or off; unchanged for undefined. */
export function withReachStarting(labels: Labels, isEnabled: boolean | undefined): Labels {
  if (isEnabled === undefined) return labels;
  const { [REACH_STARTING_LABEL]: _, ...others } = labels;
  return isEnabled ? { ...others, [REACH_STARTING_LABEL]: 'true' } : others;
}
