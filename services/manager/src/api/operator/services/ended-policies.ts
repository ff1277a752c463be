import type { Service } from '@skep/contracts';
import { stackOfSpec } from '@skep/objects';
import type { Change, StoreView } from '@skep/store';
import { revisionsOf } from '../../../state/stack-revisions.ts';
import { computeEndedPolicies } from '../../../volumes/backups/policies/stored-policies.ts';
import type { StackFile } from './volume-writers.ts';

/**
 * The changes that end stored backup policies which nothing in the stack declares any more. Empty unless a deploy or
 * its plan writes the service. The Docker CLI, which drops "x-backup", begins no deploy.
 */
export function policiesEndedBy(view: StoreView, service: Service, file: StackFile | undefined): readonly Change[] {
  const [newest] = revisionsOf(view, stackOfSpec(service.spec) ?? '');
  const isFromFile = file !== undefined || (newest?.cause === 'deploy' && newest.state === 'applying');
  return isFromFile ? computeEndedPolicies(view, service) : [];
}
