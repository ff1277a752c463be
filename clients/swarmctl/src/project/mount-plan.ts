import { createHash } from 'node:crypto';
import path from 'node:path';
import type { HostMount } from '@skep/compose';
import type { LocalVolume, Mount, Node, ProjectMount, ServiceSpec, Task, VolumeBackupPolicy } from '@skep/contracts';
import type { Problem } from '@skep/deploy';
import { type FileSet, mapMounts, runsOneTask } from '@skep/objects';

const SLUG_LENGTH_MAX = 40;
const HASH_LENGTH = 6;

/** What decides a stack's mounts, besides the disks. */
export interface MountFacts {
  readonly stack: string;
  readonly folders: { readonly project: string; readonly home: string };
  /** By service name, as the file has them. */
  readonly specs: ReadonlyMap<string, ServiceSpec>;
  /** By service name, as the cluster has them. */
  readonly running: ReadonlyMap<string, ServiceSpec>;
  /** The names of the services that have pre_start steps, which get their mounts. */
  readonly withSteps: readonly string[];
  readonly tasks: readonly Task[];
  readonly nodes: readonly Node[];
  readonly volumes: readonly LocalVolume[];
}

/** The files of a mount, and the services that need them. */
export interface Delivery {
  readonly mount: Mount & { readonly project: ProjectMount };
  readonly set: FileSet;
  readonly services: readonly string[];
  /** The paths of --overwrite, within the volume. */
  readonly forced: readonly string[];
}

/** Collects what the bind mounts of a file become. */
export class MountPlan {
  readonly facts: MountFacts;
  readonly problems: Problem[] = [];
  readonly warnings = new Set<string>();
  /** The keys of those warnings that a later deploy need not repeat. */
  readonly standing = new Map<string, string>();
  readonly lines: { readonly text: string; readonly isNew: boolean }[] = [];
  readonly deliveries: Delivery[] = [];
  /** Host paths that are to be pinned before their services are written, by volume. */
  readonly adoptions = new Map<string, { readonly node: string; readonly hostPath: ProjectMount }>();
  readonly specs: Map<string, ServiceSpec>;

  constructor(facts: MountFacts) {
    this.facts = facts;
    this.specs = new Map(facts.specs);
  }

  specOf({ service }: Pick<HostMount, 'service'>): ServiceSpec {
    return this.specs.get(service) as ServiceSpec;
  }

  /** The mount as it is planned so far. */
  mountOf(use: HostMount): Mount | undefined {
    return this.specOf(use).task.container.mounts.find(({ target }) => target === use.target);
  }

  /** The mount that the service has at that target now. */
  runningAt({ service, target }: HostMount): Mount | undefined {
    const mounts = this.facts.running.get(service)?.task.container.mounts;
    return mounts?.find((one) => path.posix.resolve(one.target) === path.posix.resolve(target));
  }

  runningMounts(): readonly Mount[] {
    return [...this.facts.running.values()].flatMap(({ task }) => task.container.mounts);
  }

  /** The absolute form of a portable path on this machine. */
  resolve(written: string): string {
    const { project, home } = this.facts.folders;
    return /^~(\/|$)/.test(written) ? path.resolve(home, `.${written.slice(1)}`) : path.resolve(project, written);
  }

  /** A path's volume name. The hash tells apart paths with the same slug, and avoids the file's named volumes. */
  volumeName(written: string, kind: string): string {
    const { stack } = this.facts;
    const slug =
      written
        .replace(/^~/, 'home')
        .match(/[a-z0-9]+(?:[._][a-z0-9]+)*/gi)
        ?.join('-') ?? 'project';
    const hash = createHash('sha256').update(`${stack}\0${kind}\0${written}`).digest('hex');
    return `${stack}_${slug.slice(-SLUG_LENGTH_MAX)}-${hash.slice(0, HASH_LENGTH)}`;
  }

  projectOf(written: string, fields: Partial<ProjectMount> = {}): ProjectMount {
    return {
      stack: this.facts.stack,
      path: written,
      filesId: '',
      isFile: false,
      overwriteId: '',
      foundOn: [],
      ...fields,
    };
  }

  isGlobal(use: HostMount): boolean {
    return this.specOf(use).mode.kind.startsWith('global');
  }

  hasSteps({ service }: HostMount): boolean {
    return this.facts.withSteps.includes(service);
  }

  /** Whether the mount creates a pin, by the rule for named volumes. */
  claims(use: HostMount): boolean {
    const hasOneWriter = runsOneTask(this.specOf(use)) || this.hasSteps(use);
    return use.pin ?? (!use.readOnly && !this.isGlobal(use) && hasOneWriter);
  }

  replace(use: HostMount, change: (mount: Mount) => Mount | readonly Mount[]): void {
    this.specs.set(
      use.service,
      mapMounts(this.specOf(use), (mount) => (mount.target === use.target ? change(mount) : mount)),
    );
  }

  /** Gives a delivery's mounts other files. A volume without any needs no delivery. */
  revise(delivery: Delivery, set: FileSet, filesId: string): void {
    const { mount, services } = delivery;
    const isOwn = ({ source, target }: Mount): boolean =>
      source === mount.source && (source !== '' || target === mount.target);
    const revised = <T extends Mount>(one: T): T =>
      isOwn(one) ? { ...one, project: { ...one.project, filesId } } : one;
    for (const service of services) this.specs.set(service, mapMounts(this.specOf({ service }), revised));
    const next = mount.source !== '' && set.entries.length === 0 ? [] : [{ ...delivery, set, mount: revised(mount) }];
    this.deliveries.splice(this.deliveries.indexOf(delivery), 1, ...next);
  }

  /** Gives the mount's policy to its service. `source` is undefined if the mount has no single copy of its own. */
  backUp(use: HostMount, source: string | undefined, remedy: string): void {
    if (use.policy === undefined) return;
    if (source === undefined) return this.refuse(use, `${use.path} cannot be backed up. ${remedy}`);
    if ([...this.specs.values()].some(({ backups }) => backups?.items.some(({ volume }) => volume === source))) {
      return this.refuse(use, `${use.path} already has a backup policy. Remove one of them`);
    }
    this.addPolicy(use, { ...use.policy, volume: source });
  }

  addPolicy(use: HostMount, policy: VolumeBackupPolicy): void {
    const spec = this.specOf(use);
    this.specs.set(use.service, { ...spec, backups: { items: [...(spec.backups?.items ?? []), policy] } });
  }

  describe(use: HostMount, text: string): void {
    const isNew = this.runningAt(use)?.source !== this.mountOf(use)?.source;
    this.lines.push({ isNew, text: `${use.service}: ${use.path} at ${use.target} ${text}` });
  }

  /** Adds a line about something that this deploy does, and that needs no action from the user. */
  note({ service }: Pick<HostMount, 'service'>, text: string): void {
    this.lines.push({ isNew: true, text: `${service}: ${text}.` });
  }

  warn({ place }: HostMount, text: string): void {
    this.warnings.add(`${place}: ${text}.`);
  }

  /** A warning about how the mount is set up, which later deploys need not repeat. */
  warnOnce(use: HostMount, text: string): void {
    this.warn(use, text);
    this.standing.set(`${use.place}: ${text}.`, `${use.service}: ${text}`);
  }

  refuse({ place }: HostMount, text: string, kind: Problem['kind'] = 'invalid'): void {
    this.problems.push({ kind, message: `${place}: ${text}.` });
  }
}
