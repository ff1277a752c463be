import type { ReleasedService, Service } from '@skep/contracts';
import { nameOf } from '../../state/revision-content.ts';
import { hasUndoneUpdate, type RevisionHistory } from './revision-history.ts';
import { fail } from './rollbacks.ts';

/** Settles the newest revision once its canaries have been rolled out, rolled back or replaced. */
export function followCanaries(history: RevisionHistory): void {
  const canaries = history.newest?.unpromoted?.services ?? [];
  const serviceOf = ({ serviceId }: ReleasedService): Service | undefined => history.view.get('service', serviceId);
  const replaced = canaries.find((canary) => serviceOf(canary)?.specVersion !== canary.specVersion);
  const undone = replaced && serviceOf(replaced);
  if (undone && hasUndoneUpdate(undone)) fail(history, `Service ${nameOf(undone)}: ${undone.updateStatus?.message}.`);
  else if (replaced !== undefined) history.supersede(`The canary of ${replaced.name} was not rolled out.`);
  else if (canaries.every((canary) => (serviceOf(canary)?.updateStatus?.state ?? 'completed') === 'completed'))
    history.succeed();
}
