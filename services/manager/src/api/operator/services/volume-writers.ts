// Two servers on one data directory corrupt it. These rules judge only a service that starts to write to a volume.
import type { Service } from '@skep/contracts';
import {
  isOneOff,
  resolveReplicas,
  SHARE_VOLUMES_LABEL,
  sharesVolumes,
  sharingBetween,
  stackOfSpec,
} from '@skep/objects';
import { hasCompleted } from '@skep/orchestration';
import { RpcError } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { type FellowWriter, findFellowWriters, runsSameProgram, type ServiceWrite } from './fellow-writers.ts';

/** The names of all services in a stack's file, in lower case. Only the check before a deploy knows them. */
export interface StackFile {
  readonly stack: string;
  readonly names: ReadonlySet<string>;
}

/** Throws RpcError if the service would become the second server of a pinned volume. */
export function refuseSecondServer(view: StoreView, service: Service, file?: StackFile): void {
  const stack = stackOfSpec(service.spec);
  if (stack === undefined) return;
  const before = view.get('service', service.id);
  for (const { volume, other, isPinned } of findNewFellows(view, { before, after: service }, view.list('service'))) {
    if (isIdle(view, other)) continue;
    const { name } = other.spec.annotations;
    const otherStack = stackOfSpec(other.spec);
    const problem = `It would write to volume "${volume}" beside service "${name}"`;
    const risk = 'Two servers on one volume can corrupt its data';
    if (otherStack === stack && hasLeft(other, file)) {
      throw new RpcError(
        'failed-precondition',
        `${problem}, which is no longer in the file. ${risk}. Deploy with --prune, or run ` +
          `"swarmctl service rm ${name}" first. If both are meant to write, keep both in the file.`,
      );
    }
    if (
      isPinned &&
      otherStack !== undefined &&
      otherStack !== stack &&
      runsSameProgram(service.spec, other.spec, 'same-tag')
    ) {
      throw new RpcError(
        'failed-precondition',
        `${problem} of stack "${otherStack}", which has the same image and command. ${risk}. Give the volume ` +
          'another name, or remove that service first. If both are meant to write, mark the volume "external: true". ' +
          `For a host path, choose another, or give the service the label ${SHARE_VOLUMES_LABEL}=true.`,
      );
    }
  }
}

/** Warns of other writers among `services`. Without `file`, a stack's own services count only if they look alike. */
export function writerWarnings(
  view: StoreView,
  change: ServiceWrite,
  services: readonly Service[],
  file: StackFile | undefined,
): readonly string[] {
  const { spec } = change.after;
  const isUnexpected = ({ other }: FellowWriter): boolean => {
    // A service that waits for the other gets that warning instead.
    if (sharingBetween(change.after, other)?.allowed === false && !isIdle(view, other)) return false;
    if (stackOfSpec(spec) === undefined || stackOfSpec(spec) !== stackOfSpec(other.spec)) return true;
    return file === undefined ? runsSameProgram(spec, other.spec, 'same-tag') : hasLeft(other, file);
  };
  const byVolume = Map.groupBy(findNewFellows(view, change, services).filter(isUnexpected), ({ volume }) => volume);
  return [...byVolume].map(([volume, writers]) => {
    const [first, ...more] = new Set(writers.map(({ other }) => other.spec.annotations.name));
    const who = `service "${first}"${more.length > 0 ? ` and ${more.length} more` : ''}`;
    return (
      `It writes to volume "${volume}" beside ${who}, which can corrupt a database. Unless the program allows ` +
      'two writers, remove one of them, or mount the volume read-only.'
    );
  });
}

/** The services that write where `after` does and `before` did not, unless the user has said that they may. */
function findNewFellows(view: StoreView, change: ServiceWrite, services: readonly Service[]): readonly FellowWriter[] {
  return findFellowWriters(view, change, services).filter(
    ({ other, isNew, isExternal }) =>
      isNew && !isExternal && !isOneOff(other) && ![change.after.spec, other.spec].some(sharesVolumes),
  );
}

function hasLeft({ spec }: Service, file: StackFile | undefined): boolean {
  return file !== undefined && file.stack === stackOfSpec(spec) && !file.names.has(spec.annotations.name.toLowerCase());
}

/** It runs nothing until somebody scales it or runs it again. */
function isIdle(view: StoreView, service: Service): boolean {
  const { mode, schedule, autoscale } = service.spec;
  return (schedule ?? autoscale) === undefined && (resolveReplicas(mode) === 0 || hasCompleted(view, service));
}
