// What a plan and the check before a deploy say about the writers of a volume.
import type { Service } from '@skep/contracts';
import {
  isJob,
  isOneOff,
  SHARE_VOLUMES_LABEL,
  sharesVolumes,
  sharingBetween,
  stackOfSpec,
  dataMountsOf,
} from '@skep/objects';
import { hasCompleted } from '@skep/orchestration';
import { RpcError } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { findFellowWriters } from './fellow-writers.ts';
import { findAwaited } from './sharing-decisions.ts';

/** The names of all services in a stack's file, in lower case. Only the check before a deploy knows them. */
export interface StackFile {
  readonly stack: string;
  readonly names: ReadonlySet<string>;
}

/** Throws RpcError if the service would start to wait for one outside its file, which the deploy cannot end. */
export function refuseSecondServer(view: StoreView, after: Service, file: StackFile): void {
  const awaited = findAwaited(view, { before: view.get('service', after.id), after }, view.list('service'));
  const first = awaited.find(({ other, isNew }) => isNew && !isOneOff(other) && !hasCompleted(view, other));
  if (first === undefined) return;
  const { name } = first.other.spec.annotations;
  const [where, remedy] =
    stackOfSpec(first.other.spec) === file.stack
      ? ['no longer in the file', 'Deploy with --prune']
      : ['not in this stack', 'Use another volume, mount it read-only'];
  throw new RpcError(
    'failed-precondition',
    `It would write to volume "${first.volume}" beside service "${name}", which is ${where}. Two servers on one ` +
      `volume can corrupt its data. ${remedy}, or run "swarmctl service rm ${name}" first. If both are meant to ` +
      `write, give either the label ${SHARE_VOLUMES_LABEL}=true.`,
  );
}

/** Who writes to the service's volumes at the same time, in a few words. Undefined if it writes to none. */
export function describeSharing(view: StoreView, service: Service): string | undefined {
  const volumes = new Set(dataMountsOf(service.spec).map(({ source }) => source));
  if (volumes.size === 0 || isJob(service.spec.mode)) return undefined;
  const others = findFellowWriters(view, { before: service, after: service }, view.list('service'))
    .filter(({ other }) => !isOneOff(other) && sharingBetween(service, other)?.allowed !== false)
    .map(({ volume, other }) => `shares ${volume} with ${other.spec.annotations.name}`);
  const names = [...volumes].join(', ');
  const own = sharesVolumes(service)
    ? `its tasks share ${names} (to forbid that: label ${SHARE_VOLUMES_LABEL}=false)`
    : `one task at a time writes to ${names} (to allow more: label ${SHARE_VOLUMES_LABEL}=true)`;
  return [...new Set(others), own].join('; ');
}
