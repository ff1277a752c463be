import { mkdir, readdir, rm, rmdir } from 'node:fs/promises';
import path from 'node:path';
import { readJson, writeJson } from '@skep/adapter-state-dir';
import { messageOf } from '@skep/base';
import type { NodeVolume, Task, VolumeOrder, VolumeOrderResult } from '@skep/contracts';
import { type Clock, EngineError } from '@skep/ports';
import type { CsiPlugin, MountPaths } from './csi-plugin.ts';
import type { VolumePlugins } from './volume-plugins.ts';

/** How long a task waits for its volumes to come to the node. As in Docker Swarm. */
const ATTACH_WAIT_MS_MAX = 5 * 60_000;
/** Holds a MountRecord, in the directory of each volume. */
const RECORD_FILE = 'volume.json';

/** Where a volume is on the node. */
export interface VolumeLocation {
  readonly path: string;
  /** It is a block device, not a directory. */
  readonly isDevice: boolean;
}

/** What is needed to unmount a volume without the leader, as when the node leaves its cluster. */
interface MountRecord {
  readonly driver: string;
  readonly handle: string;
}

export interface VolumeMountsDependencies {
  /** Where volumes are mounted: a directory of the worker's own. */
  readonly directory: string;
  readonly plugins: Pick<VolumePlugins, 'with'>;
  readonly clock: Clock;
}

/**
 * Mounts cluster volumes on this node, once for all tasks that need them. The leader orders the unmount when no task
 * here uses a volume. Operations on one volume run one at a time.
 */
export class VolumeMounts {
  private readonly parts: VolumeMountsDependencies;
  /** The volumes that the leader has attached to this node, by ID. */
  private attached = new Map<string, NodeVolume>();
  private readonly waiting = new Set<AbortController>();
  private readonly turns = new Map<string, Promise<unknown>>();

  constructor(parts: VolumeMountsDependencies) {
    this.parts = parts;
  }

  /** Volumes that are attached to the node; replaces what was known before. */
  takeVolumes(volumes: readonly NodeVolume[]): void {
    this.attached = new Map(volumes.map((volume) => [volume.volumeId, volume]));
    for (const waiter of this.waiting) waiter.abort();
  }

  /**
   * Mounts the task's volumes, and returns their locations by mount target. Throws EngineError, which is terminal if a
   * volume is not attached in time.
   */
  async prepare({ volumes }: Task, signal: AbortSignal): Promise<ReadonlyMap<string, VolumeLocation>> {
    const places = new Map<string, VolumeLocation>();
    for (const { volumeId, target } of volumes?.items ?? []) {
      await this.untilAttached(volumeId, signal);
      places.set(target, await this.inTurn(volumeId, () => this.mount(volumeId, signal)));
    }
    return places;
  }

  /** Executes the leader's request through one of this node's plugins. Rejects with the reason for a failure. */
  async execute(order: VolumeOrder, signal: AbortSignal): Promise<VolumeOrderResult> {
    const { deed, volume, pluginNodeId, secrets } = order;
    const { id, spec, pluginVolume } = volume;
    const call = <T>(work: (plugin: CsiPlugin) => Promise<T>) => this.parts.plugins.with(spec.driver, signal, work);
    if (deed === 'create') {
      // The ID is part of the name, because a later volume may reuse the name of a removed one.
      const name = `${spec.annotations.name}-${id}`;
      const made = await call((plugin) => plugin.create(name, spec, secrets, signal));
      return { pluginVolume: made, attachmentContext: {} };
    }
    if (pluginVolume === undefined) throw new Error('the volume has not been created yet');
    switch (deed) {
      case 'delete':
        await call((plugin) => plugin.delete(pluginVolume, secrets, signal));
        break;
      case 'attach': {
        const attached = { spec, pluginVolume, secrets };
        return { attachmentContext: await call((plugin) => plugin.attach(attached, pluginNodeId, signal)) };
      }
      case 'detach':
        await call((plugin) => plugin.detach({ pluginVolume, secrets }, pluginNodeId, signal));
        break;
      case 'unmount':
        // Whoever needs it from here on waits until it is attached anew.
        this.attached.delete(id);
        await this.inTurn(id, () => this.unmount(id, { driver: spec.driver, handle: pluginVolume.handle }, signal));
        break;
    }
    return { attachmentContext: {} };
  }

  /** Unmounts all volumes, when the machine leaves its cluster. Rejects at the first that fails. */
  async removeAll(signal: AbortSignal): Promise<void> {
    const ids = await readdir(this.parts.directory).catch(unlessGone);
    for (const id of ids ?? []) {
      const record = await readJson(path.join(this.parts.directory, id, RECORD_FILE), isMountRecord);
      if (record === undefined) continue;
      try {
        await this.inTurn(id, () => this.unmount(id, record, signal));
      } catch (error) {
        const { target } = this.pathsOf(id);
        throw new Error(`a volume may still be mounted at ${target}: ${messageOf(error)}`, { cause: error });
      }
    }
  }

  private async untilAttached(volumeId: string, signal: AbortSignal): Promise<void> {
    const { clock } = this.parts;
    const endsAtMs = clock.monotonicMs() + ATTACH_WAIT_MS_MAX;
    while (!this.attached.has(volumeId)) {
      signal.throwIfAborted();
      const leftMs = endsAtMs - clock.monotonicMs();
      if (leftMs <= 0) {
        const message = `volume ${volumeId} was not attached to the node within ${ATTACH_WAIT_MS_MAX / 60_000} minutes`;
        throw new EngineError('failed', message, 'terminal');
      }
      const woken = new AbortController();
      this.waiting.add(woken);
      await clock.sleep(leftMs, AbortSignal.any([woken.signal, signal]));
      this.waiting.delete(woken);
    }
  }

  /** Calls the plugin even for a volume that was mounted before, since only the plugin knows whether it still is. */
  private async mount(volumeId: string, signal: AbortSignal): Promise<VolumeLocation> {
    const volume = this.attached.get(volumeId);
    if (volume === undefined) throw new EngineError('unavailable', `volume ${volumeId} was just detached`, 'temporary');
    const paths = this.pathsOf(volumeId);
    await mkdir(paths.staging, { recursive: true, mode: 0o700 });
    const { driver } = volume.spec;
    const record: MountRecord = { driver, handle: volume.pluginVolume.handle };
    await writeJson(path.join(this.parts.directory, volumeId, RECORD_FILE), record, 0o600);
    try {
      await this.parts.plugins.with(driver, signal, (plugin) => plugin.mount(volume, paths, signal));
    } catch (error) {
      signal.throwIfAborted();
      const name = volume.spec.annotations.name;
      const why = messageOf(error);
      throw new EngineError('failed', `cannot mount volume "${name}": ${why}`, 'temporary', { cause: error });
    }
    return { path: paths.target, isDevice: volume.spec.access === 'block' };
  }

  private async unmount(volumeId: string, { driver, handle }: MountRecord, signal: AbortSignal): Promise<void> {
    const paths = this.pathsOf(volumeId);
    const directory = path.join(this.parts.directory, volumeId);
    await this.parts.plugins.with(driver, signal, (plugin) => plugin.unmount(handle, paths, signal));
    // Not recursive: if the plugin has left the volume mounted, that would delete the user's data.
    for (const one of [paths.target, paths.staging]) await rmdir(one).catch(unlessGone);
    await rm(path.join(directory, RECORD_FILE), { force: true });
    await rmdir(directory).catch(unlessGone);
  }

  private pathsOf(volumeId: string): MountPaths {
    const directory = path.join(this.parts.directory, volumeId);
    return { staging: path.join(directory, 'staging'), target: path.join(directory, 'mount') };
  }

  /** Runs `work` after the earlier operations on the same volume, whether they succeed or fail. */
  private async inTurn<T>(volumeId: string, work: () => Promise<T>): Promise<T> {
    const before = this.turns.get(volumeId) ?? Promise.resolve();
    const turn = before.then(work, work);
    const settled = turn.catch(() => undefined);
    this.turns.set(volumeId, settled);
    try {
      return await turn;
    } finally {
      if (this.turns.get(volumeId) === settled) this.turns.delete(volumeId);
    }
  }
}

function isMountRecord(value: unknown): value is MountRecord {
  return typeof value === 'object' && value !== null && 'driver' in value && 'handle' in value;
}

function unlessGone(error: unknown): undefined {
  if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
}
