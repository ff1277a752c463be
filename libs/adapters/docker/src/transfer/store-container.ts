import { hostname } from 'node:os';
import { timeoutSignal } from '@skep/ports';
import type { CreatedJson, InfoJson } from '../api/engine-json.ts';
import type { TransferEngine } from './transfer-engine.ts';

/** Its value names the process that uses the container, as HOSTNAME:PID. */
const LABEL = 'skep.image-push';
const MOUNT_POINT = '/.skep-store';
const DIRECTORIES = ['image', 'overlay2'];
const REMOVE_DEADLINE_MS = 10_000;

export interface EngineImage {
  readonly engine: TransferEngine;
  readonly info: InfoJson;
  readonly imageId: string;
  readonly signal: AbortSignal;
}

/**
 * Reads the classic store of an engine whose files this process cannot open, as in a virtual machine. The engine copies
 * them out of a container that has them mounted read-only, and that is never started.
 */
export class StoreContainer {
  private readonly source: EngineImage;
  private readonly id: string;

  private constructor(source: EngineImage, id: string) {
    this.source = source;
    this.id = id;
  }

  static async create(source: EngineImage): Promise<StoreContainer> {
    const { engine, info, imageId, signal } = source;
    const listing = { path: '/containers/json', query: { all: '1', filters: JSON.stringify({ label: [LABEL] }) } };
    const left = await engine.json<{ Id: string; Labels: Record<string, string> }[]>('list containers', {
      ...listing,
      signal,
    });
    for (const { Id, Labels } of left) {
      if (hasEnded(Labels[LABEL] ?? '')) await new StoreContainer(source, Id).remove();
    }
    const Mounts = DIRECTORIES.map((name) => ({
      Type: 'bind',
      Source: `${info.DockerRootDir}/${name}`,
      Target: `${MOUNT_POINT}/${name}`,
      ReadOnly: true,
      // Otherwise the root file systems of all running containers would be mounted with it.
      BindOptions: { NonRecursive: true },
    }));
    const HostConfig = { Mounts, NetworkMode: 'none' };
    const body = {
      Image: imageId,
      Entrypoint: [`${MOUNT_POINT}/none`],
      Labels: { [LABEL]: `${hostname()}:${process.pid}` },
      HostConfig,
    };
    // An aborted request would still create it.
    const request = { method: 'POST', path: '/containers/create', body, signal: new AbortController().signal } as const;
    return new StoreContainer(source, (await engine.json<CreatedJson>('create a container', request)).Id);
  }

  /** `path` is relative to the engine's root. */
  archiveOf(path: string): AsyncIterable<Uint8Array> {
    const { engine, signal } = this.source;
    const request = { path: `/containers/${this.id}/archive`, query: { path: `${MOUNT_POINT}/${path}` }, signal };
    return engine.stream(`read ${path}`, request);
  }

  /** If this fails, a later transfer removes it. */
  async remove(): Promise<void> {
    const signal = timeoutSignal(REMOVE_DEADLINE_MS);
    const request = { method: 'DELETE', path: `/containers/${this.id}`, query: { v: '1' }, signal } as const;
    await this.source.engine.json('remove a container', request).catch(() => undefined);
  }
}

/** A process of another machine counts as ended. If it has not, it goes on with `save`. */
function hasEnded(owner: string): boolean {
  const [host, pid] = owner.split(':');
  try {
    return host !== hostname() || Number(pid) === process.pid || !process.kill(Number(pid), 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'EPERM';
  }
}
