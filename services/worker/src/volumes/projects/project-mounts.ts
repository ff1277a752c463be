import { posix } from 'node:path';
import type { Duplex } from 'node:stream';
import { evictOldest, messageOf } from '@skep/base';
import type { FilesEnd, Mount, NodeDescription, ProjectMount, Task } from '@skep/contracts';
import { DockerError } from '@skep/docker-api/error';
import { Interruption } from '@skep/helper-containers';
import {
  deepEqual,
  describeConflicts,
  describeDatabases,
  filePathsIn,
  filesIn,
  filesKeyOf,
  folderOfVolume,
  hasSubpaths,
  hostPinLabelOf,
  hostVolumeOf,
  isSentMount,
  isTerminal,
  NEW_VOLUME_LABEL,
  remoteHostDataOf,
  type SentFilesKey,
  sentFilesOf,
} from '@skep/objects';
import {
  type Clock,
  type ContainerCreation,
  type ContainerEngine,
  type ContainerInspection,
  EngineError,
  type FileOwner,
  type Logger,
  type MountedFile,
  type Runnable,
  timeoutSignal,
} from '@skep/ports';
import { WakeSignal } from '../../base/wake-signal.ts';
import type { MountHooks } from '../mount-hooks.ts';
import {
  type AnonymousVolumeDependencies,
  fetchKeptVolumes,
  removeKeptVolumes,
  withKeptVolumes,
} from './anonymous-volumes.ts';
import { FileStore } from './file-store.ts';
import { openFileTransfer } from './file-transfers.ts';
import { imageIdOf, inspectImage, resolveUser } from './image-files.ts';
import { ProjectVolumes, type VolumeMount, volumeMountsOf } from './project-volumes.ts';
import { SHELL_DIRECTORY, withShell } from './helper-shell.ts';
import { claimScript } from './fill-scripts.ts';
import { requireHostData } from './host-data.ts';

const STEP_MS_MAX = 30 * 60_000;
const RESYNC_PERIOD_MS = 1_000;
const RESYNC_RETRY_MS = 60_000;
/** Nothing is to be done until a task changes. */
const IDLE_MS = 60 * 60_000;
const INSPECT_MS_MAX = 10_000;
const USERS_MAX = 200;
/** Marks a container that mounts single files of volumes through hard links, because its engine lacks subpaths. */
const LINKS_LABEL = 'com.skep.file-links';

export interface ProjectMountsDependencies extends AnonymousVolumeDependencies {
  readonly engine: Pick<ContainerEngine, 'inspectContainer' | 'inspectVolume' | 'containerRoot'>;
  readonly directory: string;
  readonly clusterId: string;
  /** The result of `describe` may have changed. */
  readonly onChanged: () => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Gives containers the mounts of a Compose project. See decision 43. */
export class ProjectMounts implements MountHooks, Runnable {
  readonly name = 'project-mounts';
  private readonly parts: ProjectMountsDependencies;
  private readonly store: FileStore;
  private readonly volumes: ProjectVolumes;
  /** By image ID and user. */
  private readonly users = new Map<string, FileOwner>();
  private readonly fetches = new Map<string, Promise<void>>();
  private readonly resyncWake: WakeSignal;
  private readonly watchWake: WakeSignal;
  private written: readonly string[] = [];

  constructor(parts: ProjectMountsDependencies) {
    this.parts = parts;
    this.resyncWake = new WakeSignal(parts.clock);
    this.watchWake = new WakeSignal(parts.clock);
    this.store = new FileStore(parts.directory);
    this.volumes = new ProjectVolumes({ ...parts, store: this.store, liveTasks: () => this.liveTasks() });
  }

  async describe(): Promise<Partial<NodeDescription>> {
    return {
      ...((await this.store.keys().catch(() => [])).length > 0 && { hasProjectFiles: true }),
      ...(this.written.length > 0 && { writtenVolumes: { names: this.written } }),
    };
  }

  open(end: FilesEnd): Duplex {
    const { store, volumes } = this;
    const { clock, logger, tasks, onChanged } = this.parts;
    const warn = (error: unknown): void => logger.warn('files-not-swept', { error });
    const keysOf = (some: readonly Task[]): readonly string[] =>
      some.flatMap(({ spec }) => sentFilesOf(spec).map(filesKeyOf));
    const mounted = (): readonly string[] => keysOf(this.liveTasks());
    const onKeep = (keep: readonly string[]): void => void store.sweep(keep, mounted, clock.wallTimeMs()).catch(warn);
    const onStored = async (files: SentFilesKey): Promise<void> => {
      await this.unpackAhead(files);
      onChanged();
      // A new release makes the one before the running one obsolete. Until then, a rollback would need it at once.
      store.dropTrees(files.stack, (key) => keysOf(tasks()).includes(key) && !mounted().includes(key)).catch(warn);
    };
    return openFileTransfer({ store, volumes, onKeep, onStored }, end);
  }

  /**
   * Unpacks a new set for the containers that mount an earlier version, so that a `stop-first` update does not wait for
   * that. Any set that has one of its paths counts as such a version.
   */
  private async unpackAhead(files: SentFilesKey): Promise<void> {
    const { local, tasks } = this.parts;
    const paths = new Set(filePathsIn(await this.store.read(files)));
    const latest = new Map(tasks().flatMap((task) => (task.status.container ? [[task.serviceId, task] as const] : [])));
    for (const task of latest.values()) {
      for (const { project } of task.spec.container.mounts.filter(isSentMount)) {
        if (project?.stack !== files.stack || !this.store.has(project)) continue;
        if (!filePathsIn(await this.store.read(project)).some((path) => paths.has(path))) continue;
        const signal = timeoutSignal(INSPECT_MS_MAX);
        // The container may be gone.
        const user = await imageIdOf(local, task.status.container?.containerId ?? '', signal)
          .then((image) => this.userOf(image, task, signal))
          .catch(() => undefined);
        if (user !== undefined) await this.store.unpack(files, user);
      }
    }
  }

  noteTaskChange(): void {
    this.resyncWake.raise();
    this.watchWake.raise();
  }

  beforeCreate(task: Task, creation: ContainerCreation, signal: AbortSignal): Promise<ContainerCreation> {
    return asStep(signal, async (within) => {
      const hostData = remoteHostDataOf(task);
      if (hostData) await requireHostData(this.parts.local, hostData, within);
      return withKeptVolumes(this.parts, task, await this.translate(task, creation, within), within);
    });
  }

  /**
   * Warns of project files that the task's start will not copy into its volumes. In a rollback, this is the only way in
   * which the user learns of them.
   */
  findWarnings(task: Task, signal: AbortSignal): Promise<readonly string[]> {
    return asStep(signal, async (within) => {
      const warnings: string[] = [];
      for (const mount of distinctVolumes(volumeMountsOf(task))) {
        const { source: volume, project } = mount;
        if (project.filesId === '' || this.volumes.wasJustCompared(volume, project.filesId)) continue;
        const [set, forced] = [await this.store.read(project), await this.store.granted({ ...project, volume })];
        const unapplied = await this.volumes.compare({ ...project, volume, set, forced }, within);
        if (unapplied?.conflicts.length) warnings.push(describeConflicts(unapplied.conflicts, folderOfVolume(mount)));
        if (unapplied?.databases.length) warnings.push(describeDatabases(unapplied.databases, folderOfVolume(mount)));
      }
      return warnings;
    });
  }

  async beforeStart(
    task: Task,
    container: ContainerInspection,
    newVolumes: ReadonlySet<string>,
    signal: AbortSignal,
  ): Promise<void> {
    await fetchKeptVolumes(this.parts, task, { container, newVolumes }, signal);
    const mounts = volumeMountsOf(task);
    if (mounts.length === 0) return;
    await asStep(signal, async (within) => {
      const root = await this.parts.engine.containerRoot(within);
      const user = await this.userOf(await imageIdOf(this.parts.local, container.id, within), task, within);
      const fill = (mount: VolumeMount): Promise<void> =>
        this.volumes.fill(mount, { root, owner: mount.readOnly ? root : user }, within);
      await Promise.all(distinctVolumes(mounts).map(fill));
      // The engine may have been upgraded since the container was created.
      const hasLinks = container.labels[LINKS_LABEL] !== undefined;
      await Promise.all(
        mounts.filter(({ project }) => hasLinks && project.isFile).map((one) => this.volumes.link(one, within)),
      );
    });
  }

  afterRemove(container: ContainerInspection, signal: AbortSignal): Promise<void> {
    return asStep(signal, (within) => removeKeptVolumes(this.parts.local, container, within));
  }

  async run(signal: AbortSignal): Promise<void> {
    await Promise.all([this.resync(signal), this.watchWrites(signal)]);
  }

  /**
   * Finds the volumes that containers have written to, so that the leader pins them. Ended tasks count too, because a
   * program may write its file as it stops.
   */
  private async watchWrites(signal: AbortSignal): Promise<void> {
    const { tasks, clock, onChanged } = this.parts;
    while (!signal.aborted) {
      const watched = tasks()
        .flatMap(volumeMountsOf)
        .filter(({ project }) => project.pinsOnWrite);
      const written: string[] = [];
      for (const name of new Set(watched.map(({ source }) => source).sort())) {
        if (await this.volumes.isWritten(name).catch(() => this.written.includes(name))) written.push(name);
      }
      if (!deepEqual(written, this.written)) {
        this.written = written;
        onChanged();
      }
      await clock.sleep(RESYNC_PERIOD_MS, signal);
      if (watched.length === 0) await this.watchWake.wait(IDLE_MS, signal);
    }
  }

  /**
   * Restores the project files that a volume's running tasks expect. A failed update or a migration can leave another
   * version's files there.
   */
  private async resync(signal: AbortSignal): Promise<void> {
    const { engine, clock, logger } = this.parts;
    while (!signal.aborted) {
      let pauseMs = RESYNC_PERIOD_MS;
      for (const mount of this.outdatedMounts()) {
        const isWanted = (): boolean =>
          this.outdatedMounts().some(
            ({ source, project }) => source === mount.source && project.filesId === mount.project.filesId,
          );
        await asStep(signal, async (within) => {
          const root = await engine.containerRoot(within);
          await this.volumes.fill(mount, { root, owner: root, isWanted }, within);
        }).catch((error: unknown) => {
          if (!signal.aborted) logger.warn('files-not-resynced', { volume: mount.source, error });
          pauseMs = RESYNC_RETRY_MS;
        });
      }
      await clock.sleep(pauseMs, signal);
      if (this.outdatedMounts().length === 0) await this.resyncWake.wait(IDLE_MS, signal);
    }
  }

  /** One mount for each volume whose tasks all run and expect the same files, which it is not known to have. */
  private outdatedMounts(): readonly VolumeMount[] {
    const uses = this.liveTasks().flatMap((task) => volumeMountsOf(task).map((mount) => ({ task, mount })));
    return [...Map.groupBy(uses, ({ mount }) => mount.source)].flatMap(([name, all]) => {
      const filesId = all[0]?.mount.project.filesId;
      const isSettled = all.every(
        ({ task, mount }) =>
          task.status.state === 'running' && task.desiredState === 'running' && mount.project.filesId === filesId,
      );
      return isSettled && filesId && this.volumes.lastFills.get(name) !== filesId ? (all[0]?.mount ?? []) : [];
    });
  }

  private async translate(task: Task, creation: ContainerCreation, signal: AbortSignal): Promise<ContainerCreation> {
    const { spec } = creation;
    if (!spec.mounts.some(({ project }) => project)) return creation;
    const { local } = this.parts;
    for (const files of sentFilesOf(task.spec)) await this.fetch(task, files, signal);
    const user = await this.userOf(spec.image, task, signal);
    const { ApiVersion } = await local.json<{ ApiVersion: string }>({ path: '/version', signal });
    const [mounts, heldVolumes, files]: [Mount[], Mount[], MountedFile[]] = [[], [], [...(creation.files ?? [])]];
    const labels = { ...creation.labels };
    for (const mount of spec.mounts) {
      const { project, volume, target, readOnly } = mount;
      if (project && isSentMount(mount)) {
        files.push({ source: await this.sentPathOf(project, volume?.subpath ?? '', user), target, isShared: true });
        continue;
      }
      if (project && !readOnly && (await this.prepareHostFolder(mount, user, signal)))
        labels[NEW_VOLUME_LABEL] ??= mount.source;
      if (project?.pin) {
        await local.json({ method: 'POST', path: '/volumes/create', json: hostVolumeOf(project), signal });
        labels[hostPinLabelOf(project.pin.volume)] = '';
      }
      if (project?.isFile && volume && !hasSubpaths(ApiVersion)) {
        const source = await this.volumes.linkPathOf(mount, signal);
        // The link is made at the start. With `createSource`, the engine does not look for it before.
        mounts.push({
          type: 'bind',
          source,
          target,
          readOnly,
          tmpfsSizeBytes: 0,
          createSource: true,
          propagation: 'rslave',
        });
        heldVolumes.push({ ...mount, volume: { ...volume, subpath: '' } });
        labels[LINKS_LABEL] = '';
      } else mounts.push(mount);
    }
    return { ...creation, labels, files, heldVolumes, spec: { ...spec, mounts } };
  }

  /**
   * Creates a writable bind mount's folder for the container's user, because the engine would create it for root.
   * Resolves with whether the node's first use of a pinned path finds it empty.
   */
  private async prepareHostFolder(mount: Mount, user: FileOwner, signal: AbortSignal): Promise<boolean> {
    const { source, project, createSource: isCreated = false } = mount;
    const isFirstUse =
      project?.pin && (await this.parts.engine.inspectVolume(project.pin.volume, signal)) === undefined;
    const claims = isCreated && user.uid !== 0;
    if (!(claims || isFirstUse) || source.includes(':')) return false;
    const binds = [{ source, target: `${SHELL_DIRECTORY}/folder`, isCreated, optional: true }];
    const script = `${claims ? claimScript('folder', user) : ''}\nfind . -path ./folder -prune -type d -empty`;
    return (await withShell(this.parts.local, { binds }, signal, (shell) => shell(script))) !== '' && !!isFirstUse;
  }

  /** The path to mount for sent files. A subpath must be a regular file, since the engine would follow a link. */
  private async sentPathOf(project: ProjectMount, subpath: string, user: FileOwner): Promise<string> {
    if (subpath !== '' && !filesIn(await this.store.read(project)).some(({ path }) => path === subpath)) {
      throw new Error(`${subpath} is not among the sent files`);
    }
    return posix.join(await this.store.unpack(project, user), subpath);
  }

  /** Fetches a set of files unless the store has it. Replicas on one node wait for a single transfer. */
  private async fetch(task: Task, files: ProjectMount, signal: AbortSignal): Promise<void> {
    const key = filesKeyOf(files);
    for (let other = this.fetches.get(key); other; other = this.fetches.get(key)) await other.catch(() => undefined);
    if (this.store.has(files)) return;
    const own = this.parts
      .callManager((client) =>
        client.fetchFiles({ taskId: task.id, filesId: files.filesId }, { signal, deadlineMs: STEP_MS_MAX }),
      )
      .finally(() => this.fetches.delete(key));
    this.fetches.set(key, own);
    await own.catch((cause: unknown) => {
      throw new EngineError('pull-failed', `cannot copy the files of ${files.path}: ${messageOf(cause)}`, 'temporary');
    });
  }

  /** The container's user and group as IDs on the host, which differ if the engine remaps users. */
  private async userOf(image: string, { spec }: Task, signal: AbortSignal): Promise<FileOwner> {
    const { local, engine } = this.parts;
    const { Id, Config } = await inspectImage(local, image, signal);
    const name = spec.container.user || (Config?.User ?? '');
    const user = this.users.get(`${Id} ${name}`) ?? (await resolveUser(local, Id, name, signal));
    evictOldest(this.users.set(`${Id} ${name}`, user), USERS_MAX);
    const root = await engine.containerRoot(signal);
    return { uid: root.uid + user.uid, gid: root.gid + user.gid };
  }

  private liveTasks(): readonly Task[] {
    return this.parts.tasks().filter(({ status }) => !isTerminal(status.state));
  }
}

/** One mount of each volume, and a writable one if there is one. */
function distinctVolumes(mounts: readonly VolumeMount[]): readonly VolumeMount[] {
  const sorted = mounts.toSorted((a, b) => Number(b.readOnly) - Number(a.readOnly));
  return [...new Map(sorted.map((mount) => [mount.source, mount])).values()];
}

/** Gives the work a deadline, and says of its error whether the task should try again. */
async function asStep<T>(signal: AbortSignal, work: (within: AbortSignal) => Promise<T>): Promise<T> {
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(new Interruption('it took too long')), STEP_MS_MAX);
  try {
    return await work(AbortSignal.any([signal, late.signal]));
  } catch (cause) {
    if (cause instanceof EngineError) throw cause;
    const isPassing = cause instanceof Interruption || (cause instanceof DockerError && cause.status === 503);
    const message = `cannot prepare the mounts: ${messageOf(cause)}`;
    throw new EngineError('failed', message, isPassing ? 'temporary' : 'terminal', { cause });
  } finally {
    clearTimeout(timer);
  }
}
