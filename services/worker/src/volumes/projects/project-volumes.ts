import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import { idOfSet } from '@skep/adapter-docker/transfer';
import type { Mount, ProjectMount, Task } from '@skep/contracts';
import type { HelperEngine } from '@skep/helper-containers';
import { deepEqual, NOTHING_UNAPPLIED, STACK_LABEL, type Unapplied } from '@skep/objects';
import { type Clock, type FileOwner, timeoutSignal } from '@skep/ports';
import type { FileStore } from './file-store.ts';
import { linkScript } from './fill-scripts.ts';
import { SHELL_DIRECTORY, withShell } from './helper-shell.ts';
import { compareVolume, type Comparison, type Fill, fillVolume, listVolume, type Shell } from './volume-fill.ts';
import { hasNoEdits, isFilled, isLinked } from './volume-glance.ts';
import { isFileWritten } from './written-files.ts';

const TREE = '/files';
const INSPECT_MS_MAX = 3_000;
const COMPARISON_AGE_MS_MAX = 30_000;

export type VolumeMount = Mount & { readonly project: ProjectMount };

export interface ProjectVolumesDependencies {
  readonly local: HelperEngine;
  readonly store: FileStore;
  readonly clusterId: string;
  readonly clock: Clock;
  /** This node's tasks that have not ended. */
  readonly liveTasks: () => readonly Task[];
}

type VolumeKey = Readonly<Record<'stack' | 'volume', string>>;

interface VolumeJson {
  readonly Mountpoint: string;
  readonly Labels: Readonly<Record<string, string>> | null;
  readonly Options: object | null;
}

export function volumeMountsOf({ spec }: Task): readonly VolumeMount[] {
  return spec.container.mounts.filter(
    (one): one is VolumeMount => one.type === 'volume' && one.source !== '' && one.project !== undefined,
  );
}

/** The volumes that stand for a project's writable files and folders on this node. */
export class ProjectVolumes {
  /** By volume name, the ID of the files that this process last gave it. */
  readonly lastFills = new Map<string, string>();
  private readonly parts: ProjectVolumesDependencies;
  private readonly lastCompared = new Map<string, { readonly filesId: string; readonly atMs: number }>();
  private readonly mountpoints = new Map<string, string>();
  private readonly turns = new Map<string, Promise<unknown>>();

  constructor(parts: ProjectVolumesDependencies) {
    this.parts = parts;
  }

  async compare(what: VolumeKey & Omit<Comparison, 'clusterId'>, signal: AbortSignal): Promise<Unapplied | undefined> {
    const comparison = { ...what, clusterId: this.parts.clusterId };
    const found = await this.read<Unapplied>(what, signal, async (folder, open) =>
      (await hasNoEdits(folder, comparison)) ? NOTHING_UNAPPLIED : open((shell) => compareVolume(shell, comparison)),
    );
    const atMs = this.parts.clock.monotonicMs();
    if (deepEqual(found, NOTHING_UNAPPLIED)) this.lastCompared.set(what.volume, { filesId: idOfSet(what.set), atMs });
    else this.lastCompared.delete(what.volume);
    return found;
  }

  /** Whether a comparison has just found that all of these files can be applied, as a deploy's does. */
  wasJustCompared(volume: string, filesId: string): boolean {
    const last = this.lastCompared.get(volume);
    return last?.filesId === filesId && this.parts.clock.monotonicMs() - last.atMs < COMPARISON_AGE_MS_MAX;
  }

  list(key: VolumeKey, signal: AbortSignal): Promise<readonly string[] | undefined> {
    return this.read(key, signal, (_, open) => open((shell) => listVolume(shell, this.parts.clusterId)));
  }

  /**
   * Whether a container has changed a volume that holds a single file. An unreadable volume counts as changed. Rejects
   * if the engine does not answer.
   */
  isWritten(volume: string): Promise<boolean> {
    const { local, clusterId } = this.parts;
    return this.inTurn(volume, async () => {
      const known = this.mountpoints.get(volume);
      const answer = known === undefined ? undefined : await isFileWritten(known, clusterId).catch(() => undefined);
      if (answer !== undefined) return answer;
      const signal = timeoutSignal(INSPECT_MS_MAX);
      const found = await local.find<VolumeJson>({ path: `/volumes/${encodeURIComponent(volume)}`, signal });
      if (found === undefined) return false;
      this.mountpoints.set(volume, found.Mountpoint);
      return isFileWritten(found.Mountpoint, clusterId).catch(() => true);
    });
  }

  /** Calls `use` with the volume's folder and a way to run a helper on it. Undefined if the stack lacks it here. */
  private async read<T>(
    { stack, volume }: VolumeKey,
    signal: AbortSignal,
    use: (folder: string, open: (inHelper: (shell: Shell) => Promise<T>) => Promise<T>) => Promise<T>,
  ): Promise<T | undefined> {
    const { local } = this.parts;
    const found = await this.findPlain(volume, signal);
    if (found?.Labels?.[STACK_LABEL] !== stack) return undefined;
    const volumes = [{ name: volume, target: SHELL_DIRECTORY, readOnly: true }];
    return this.inTurn(volume, () => use(found.Mountpoint, (work) => withShell(local, { volumes }, signal, work)));
  }

  /** Inspects a volume. Undefined if it is missing or has driver options. */
  private async findPlain(volume: string, signal: AbortSignal): Promise<VolumeJson | undefined> {
    const found = await this.parts.local.find<VolumeJson>({ path: `/volumes/${encodeURIComponent(volume)}`, signal });
    return Object.keys(found?.Options ?? {}).length > 0 ? undefined : found;
  }

  /**
   * Copies the project's files into a volume after earlier work on it has ended, unless `isWanted` is false by then.
   */
  fill(
    { source: name, project }: VolumeMount,
    { isWanted, ...users }: { readonly owner: FileOwner; readonly root: FileOwner; readonly isWanted?: () => boolean },
    signal: AbortSignal,
  ): Promise<void> {
    const { store, clusterId, liveTasks } = this.parts;
    return this.inTurn(name, async () => {
      if (isWanted?.() === false) return;
      const grant = { ...project, volume: name };
      const forced = await store.granted(grant);
      const set = project.filesId === '' ? undefined : await store.read(project);
      const subpaths = liveTasks()
        .flatMap(volumeMountsOf)
        .filter((one) => one.source === name && one.project.filesId === project.filesId)
        .flatMap(({ volume, project: { isFile } }) => (volume?.subpath ? [{ path: volume.subpath, isFile }] : []));
      const writers = liveTasks().filter((task) =>
        volumeMountsOf(task).some((one) => one.source === name && !one.readOnly),
      );
      const isShared = new Set(writers.map(({ serviceId }) => serviceId)).size > 1;
      const fill = { ...users, set, forced, clusterId, subpaths, isShared };
      this.lastFills.delete(name);
      const folder = (await this.findPlain(name, signal))?.Mountpoint;
      if (!folder || !(await isFilled(folder, fill))) await this.fillInHelper(grant, fill, signal);
      await store.revoke(grant);
      this.lastFills.set(name, project.filesId);
    });
  }

  private fillInHelper({ stack, volume }: VolumeKey, fill: Omit<Fill, 'offer'>, signal: AbortSignal): Promise<unknown> {
    const { local, store } = this.parts;
    const volumes = [{ name: volume, target: SHELL_DIRECTORY, readOnly: false }];
    // The same ID for each fill of the volume ends one that a crashed worker has left running.
    const operationId = createHash('sha256').update(volume).digest('hex');
    return store.lend(stack, (source, put) =>
      withShell(local, { volumes, binds: [{ source, target: TREE }], operationId }, signal, (shell) =>
        fillVolume(shell, { ...fill, offer: (entries) => put(entries).then(() => TREE) }),
      ),
    );
  }

  /**
   * The path of the hard link through which an engine without subpaths mounts a single file. The path depends on the
   * volume's mount point, so a missing volume is created.
   */
  async linkPathOf({ source: Name, volume }: Mount, signal: AbortSignal): Promise<string> {
    const { local } = this.parts;
    const { Mountpoint } =
      (await local.find<VolumeJson>({ path: `/volumes/${Name}`, signal })) ??
      (await local.json<VolumeJson>({
        method: 'POST',
        path: '/volumes/create',
        json: { Name, Labels: volume?.labels },
        signal,
      }));
    if (!Mountpoint.endsWith(`/${Name}/_data`)) throw new Error(`the volume ${Name} is not a local one`);
    return `${posix.dirname(Mountpoint)}/skep-file-${createHash('sha256')
      .update(volume?.subpath ?? '')
      .digest('hex')}`;
  }

  async link(mount: Mount, signal: AbortSignal): Promise<void> {
    const { dir, base } = posix.parse(await this.linkPathOf(mount, signal));
    const binds = [{ source: dir, target: SHELL_DIRECTORY, writable: true }];
    const path = mount.volume?.subpath ?? '';
    await this.inTurn(mount.source, async () => {
      if (await isLinked(`${dir}/_data/${path}`, `${dir}/${base}`)) return;
      await withShell(this.parts.local, { binds }, signal, (shell) => shell(linkScript(path, base)));
    });
  }

  private inTurn<T>(volume: string, work: () => Promise<T>): Promise<T> {
    const turn = (this.turns.get(volume) ?? Promise.resolve()).then(work, work);
    this.turns.set(volume, turn);
    return turn.finally(() => this.turns.get(volume) === turn && this.turns.delete(volume));
  }
}
