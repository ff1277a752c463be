// Two servers on one data directory corrupt it. These rules judge only a service that starts to write to a volume.
import type { Mount, Service, ServiceSpec } from '@skep/contracts';
import {
  deepEqual,
  isExternalVolume,
  isLocalVolume,
  isOnNodeDisk,
  listedImageName,
  pinningOf,
  resolveReplicas,
  stackOfSpec,
  volumeNameOf,
} from '@skep/objects';
import { hasCompleted } from '@skep/orchestration';
import { RpcError } from '@skep/ports';
import type { StoreView } from '@skep/store';

/** The names of all services in a stack's file, in lower case. Only the check before a deploy knows them. */
export interface StackFile {
  readonly stack: string;
  readonly names: ReadonlySet<string>;
}

interface FellowWriter {
  readonly volume: string;
  readonly other: Service;
}

/** Throws RpcError if the service would become the second server of a pinned volume. */
export function refuseSecondServer(view: StoreView, service: Service, file?: StackFile): void {
  const stack = stackOfSpec(service.spec);
  if (stack === undefined) return;
  const before = view.get('service', service.id);
  for (const { volume, other } of findFellowWriters(view, { before, after: service }, view.list('service'))) {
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
    if (otherStack !== undefined && otherStack !== stack && runsSameProgram(service.spec, other.spec)) {
      throw new RpcError(
        'failed-precondition',
        `${problem} of stack "${otherStack}", which has the same image and command. ${risk}. Give the volume ` +
          'another name, or remove that service first. If both are meant to write, mark the volume "external: true".',
      );
    }
  }
}

/** Warns of other writers among `services`. Without `file`, a stack's own services count only if they look alike. */
export function writerWarnings(
  view: StoreView,
  change: { readonly before: Service | undefined; readonly after: Service },
  services: readonly Service[],
  file: StackFile | undefined,
): readonly string[] {
  const { spec } = change.after;
  const isUnexpected = ({ other }: FellowWriter): boolean => {
    if (stackOfSpec(spec) === undefined || stackOfSpec(spec) !== stackOfSpec(other.spec)) return true;
    return file === undefined ? runsSameProgram(spec, other.spec) : hasLeft(other, file);
  };
  const byVolume = Map.groupBy(findFellowWriters(view, change, services).filter(isUnexpected), ({ volume }) => volume);
  return [...byVolume].map(([volume, writers]) => {
    const [first, ...more] = new Set(writers.map(({ other }) => other.spec.annotations.name));
    const who = `service "${first}"${more.length > 0 ? ` and ${more.length} more` : ''}`;
    return (
      `It writes to volume "${volume}" beside ${who}, which can corrupt a database. Unless the program allows ` +
      'two writers, remove one of them, or mount the volume read-only.'
    );
  });
}

/** The services that write where `after` does and `before` did not. */
function findFellowWriters(
  view: StoreView,
  { before, after }: { readonly before: Service | undefined; readonly after: Service },
  services: readonly Service[],
): readonly FellowWriter[] {
  const had = before === undefined ? [] : writesOf(before);
  const gained = writesOf(after).filter(
    ({ volume, path }) => !had.some((one) => one.volume === volume && path.startsWith(one.path)),
  );
  const own = gained.filter(({ mount }) => !isExternalVolume(after.spec.task, mount));
  if (own.length === 0) return [];
  return services.flatMap((other) =>
    (other.id === after.id ? [] : writesOf(other)).flatMap(({ volume, mount, path }) => {
      const mine = own.find((one) => one.volume === volume && (one.path.startsWith(path) || path.startsWith(one.path)));
      if (mine === undefined || isExternalVolume(other.spec.task, mount)) return [];
      const pin = view.get('pin', volume);
      const pinnings = [pinningOf(after.spec, mine.mount), pinningOf(other.spec, mount)];
      const isPinned = pinnings.includes('claims') || (pin !== undefined && pinnings.includes('follows'));
      return isPinned && [pin?.definition, mount.volume].every(isOnNodeDisk) ? [{ volume, other }] : [];
    }),
  );
}

/** The first slot stands for all. `path` is the directory within the volume, and ends with a slash. */
function writesOf(
  service: Service,
): readonly { readonly volume: string; readonly mount: Mount; readonly path: string }[] {
  return service.spec.task.container.mounts.flatMap((mount) => {
    const volume = isLocalVolume(mount) && !mount.readOnly ? volumeNameOf(service, mount, 1) : undefined;
    const path = `/${mount.volume?.subpath ?? ''}/`.replace(/\/(\.?\/)+/g, '/');
    return volume === undefined ? [] : [{ volume, mount, path }];
  });
}

function hasLeft({ spec }: Service, file: StackFile | undefined): boolean {
  return file !== undefined && file.stack === stackOfSpec(spec) && !file.names.has(spec.annotations.name.toLowerCase());
}

/** It runs nothing until somebody scales it or runs it again. */
function isIdle(view: StoreView, service: Service): boolean {
  const { mode, schedule, autoscale } = service.spec;
  return (schedule ?? autoscale) === undefined && (resolveReplicas(mode) === 0 || hasCompleted(view, service));
}

/** The digest does not count, because each deploy may pin the same tag to another. */
function runsSameProgram({ task: { container: a } }: ServiceSpec, { task: { container: b } }: ServiceSpec): boolean {
  const [first, second] = [a, b]
    .map(({ image }) => image.replace(/@.*/, ''))
    .map((name) => listedImageName(name) ?? name);
  const isSameImage = first === second || (Boolean(a.imageId) && a.imageId === b.imageId);
  return isSameImage && deepEqual([a.command, a.args], [b.command, b.args]);
}
