import type { StandaloneContainer, StandaloneState } from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import { type Change, removalOf, type StoreView, updateOf } from '@skep/store';

/** A container as its engine reports it. */
export interface ObservedContainer {
  readonly id: string;
  readonly name: string;
  readonly state: Exclude<StandaloneState, 'abandoned'>;
  /** Only known from an inspection. */
  readonly reservations?: { readonly nanoCpus: number; readonly memoryBytes: number };
}

/** The record that has a name, or keeps it during a rename. */
export function holderOfName(view: StoreView, name: string): StandaloneContainer | undefined {
  return name === '' ? undefined : view.list('container').find((one) => one.name === name || one.formerName === name);
}

/**
 * The record's container among those of its engine. A record without a container ID, which a manager left when it
 * failed during a create, adopts the container that has its name.
 */
export function observedOf(
  view: StoreView,
  record: StandaloneContainer,
  observed: readonly ObservedContainer[],
): ObservedContainer | undefined {
  if (record.containerId !== '') return observed.find(({ id }) => id === record.containerId);
  const named = observed.find(({ name }) => name === record.name);
  return view.list('container').some(({ containerId }) => containerId === named?.id) ? undefined : named;
}

/**
 * Ends the record's lease and makes it agree with its engine; undefined when it already does. `record` must have been
 * read before the engine was asked, so that an operation that began since makes the change fail.
 */
export function reconcileContainer(
  view: StoreView,
  record: StandaloneContainer,
  observed: ObservedContainer | undefined,
  nowMs: number,
): Change | undefined {
  if (observed === undefined) return removalOf('container', record);
  if (record.state === 'abandoned') return undefined;
  const isNameFree = (holderOfName(view, observed.name) ?? record).id === record.id;
  const object: StandaloneContainer = {
    ...record,
    containerId: observed.id,
    name: isNameFree ? observed.name : '',
    formerName: '',
    state: observed.state,
    spec: { ...record.spec, ...observed.reservations },
    createdAtMs: record.createdAtMs || nowMs,
    leasedUntilMs: 0,
  };
  return deepEqual(object, record) ? undefined : updateOf('container', object);
}

/** Removes the records of a node that is no longer in the cluster. */
export function forgetStandalone(view: StoreView, nodeId: string): Change[] {
  return view.list('container').flatMap((record) => (record.nodeId === nodeId ? [removalOf('container', record)] : []));
}
