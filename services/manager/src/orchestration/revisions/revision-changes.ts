import { compareText } from '@skep/base';
import { changedKeys } from '@skep/compose/changes';
import type { GetRevisionChangesResponse, ServiceDifference, ServiceSpec, StackRevision } from '@skep/contracts';
import { changedFields, deepEqual } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { withNames } from '../../state/named-spec.ts';
import { computeRestoreSteps } from './restore-steps.ts';
import { contentOf, nameOf, type RecordedService, servicesOfStack } from '../../state/revision-content.ts';

/** A spec as the caller may see it. */
type Shown = (spec: ServiceSpec) => ServiceSpec;

const UNKNOWN: GetRevisionChangesResponse = { services: [], known: false };

/** What a revision changed since the one before it. */
export function changesOfRevision(
  view: StoreView,
  revisions: readonly StackRevision[],
  revision: StackRevision,
  shown: Shown,
): GetRevisionChangesResponse {
  const previous = revisions.find(({ number }) => number === revision.number - 1);
  const before = revision.number === 1 ? [] : previous && contentOf(previous)?.services;
  const after = contentOf(revision)?.services;
  return before === undefined || after === undefined ? UNKNOWN : compare(view, before, after, shown);
}

/** What a rollback to `target` would change now. */
export function changesOfRollback(
  view: StoreView,
  [newest]: readonly StackRevision[],
  target: StackRevision,
  shown: Shown,
): GetRevisionChangesResponse {
  if (target.content === '') return UNKNOWN;
  const { removed, restored } = computeRestoreSteps(view, target, newest);
  const touched = new Set([...removed, ...restored].map(nameOf));
  const present = servicesOfStack(view, target.stack).filter((service) => touched.has(nameOf(service)));
  return compare(view, present, restored, shown);
}

function compare(
  view: StoreView,
  before: readonly RecordedService[],
  after: readonly RecordedService[],
  shown: Shown,
): GetRevisionChangesResponse {
  const olds = new Map(before.map((service) => [nameOf(service), service.spec]));
  const news = new Map(after.map((service) => [nameOf(service), service.spec]));
  const names = [...new Set([...olds.keys(), ...news.keys()])].sort(compareText);
  const services = names.flatMap((name): ServiceDifference[] => {
    const [from, to] = [olds.get(name), news.get(name)];
    if (from === undefined || to === undefined) return [{ name, deed: from ? 'remove' : 'create', fields: [] }];
    if (deepEqual(from, to)) return [];
    const [was, is] = [shown(from), shown(to)];
    const fields = changedFields(was, is);
    const items = changedKeys(withNames(was, view), withNames(is, view));
    return [{ name, deed: 'update', fields, ...(items.length > 0 && { fileKeys: { items } }) }];
  });
  return { services, known: true };
}
