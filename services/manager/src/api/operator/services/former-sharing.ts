// Sharing decisions end with their service. A stack's revisions carry them over a rollback or a rename.
import type { Service } from '@skep/contracts';
import { stackOfSpec } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { contentOf, type RecordedService } from '../../../orchestration/revisions/revision-content.ts';
import { revisionsOf } from '../../../state/stack-revisions.ts';
import { runsSameProgram, writesOf } from './fellow-writers.ts';

export interface FormerSharing {
  /** The new service with the spec that it had, and the decision about its own replicas. */
  readonly service: Service;
  /** The names of the services that it must not run beside. */
  readonly apartFrom: ReadonlySet<string>;
}

/** For a new service that its stack has had before, under its name or with its program and one of its volumes. */
export function findFormerSharing(view: StoreView, created: Service): FormerSharing | undefined {
  const stack = stackOfSpec(created.spec);
  const revisions = stack === undefined ? [] : revisionsOf(view, stack);
  const restoredNumber = revisions[0]?.state === 'applying' ? revisions[0].restoredNumber : undefined;
  const volumes = new Set(writesOf(created).map(({ volume }) => volume));
  const hasLeft = (one: RecordedService): boolean => {
    const present = view.byName('service', nameOf(one));
    return present === undefined || present.retiring === true;
  };
  for (const revision of [...revisions.filter(({ number }) => number === restoredNumber), ...revisions]) {
    const all = contentOf(revision)?.services ?? [];
    const writers = all.filter(({ spec }) => writesOf({ ...created, spec }).some(({ volume }) => volumes.has(volume)));
    const former =
      writers.find((one) => nameOf(one) === nameOf(created)) ??
      writers.find((one) => hasLeft(one) && runsSameProgram(one.spec, created.spec, 'any-tag'));
    if (former === undefined) continue;
    const allowed = decisionOf(former, former);
    const items = allowed === undefined ? [] : [{ serviceId: created.id, allowed, sequence: 1 }];
    const apart = writers.filter((one) => (decisionOf(former, one) ?? decisionOf(one, former)) === false);
    return { service: { ...created, spec: former.spec, sharing: { items } }, apartFrom: new Set(apart.map(nameOf)) };
  }
  return undefined;
}

function decisionOf(service: RecordedService, other: RecordedService): boolean | undefined {
  return service.sharesWith?.find(({ name }) => name === nameOf(other))?.allowed;
}

function nameOf({ spec }: RecordedService): string {
  return spec.annotations.name;
}
