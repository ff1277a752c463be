import type { Platform } from '@skep/contracts';
import { toImagePlatforms } from '@skep/objects';
import { type DiskUsage, EngineError, type EngineImage } from '@skep/ports';
import { type EngineApi, parseReply } from '../api/engine-api.ts';
import { toEngineError } from '../api/engine-failure.ts';
import { pathSegment } from '../api/engine-http.ts';
import type { ImageJson } from '../api/engine-json.ts';
import { usesContainerdStore } from '../api/engine-traits.ts';
import { ImageDisk } from './image-directory.ts';

const CALL_DEADLINE_MS = 30_000;
/** Long enough to delete the layers of a large image on a slow disk. */
const REMOVE_DEADLINE_MS = 120_000;

/** An engine's images, and the disk they are on. */
export class EngineImages {
  private readonly api: EngineApi;
  private readonly disk = new ImageDisk();

  constructor(api: EngineApi) {
    this.api = api;
  }

  /** The image's id; undefined when it is not here. */
  async find(image: string, signal: AbortSignal): Promise<string | undefined> {
    const found = await this.inspect(image, signal);
    return found === undefined ? undefined : (found.Id ?? '');
  }

  async platformsOf(image: string, signal: AbortSignal): Promise<readonly Platform[]> {
    return toImagePlatforms((await this.inspect(image, signal, { manifests: '1' })) ?? {});
  }

  async inspect(
    image: string,
    signal: AbortSignal,
    query: Readonly<Record<string, string>> = {},
  ): Promise<ImageJson | undefined> {
    const path = `/images/${image.split('/').map(pathSegment).join('/')}/json`;
    const reply = await this.api.call({
      method: 'GET',
      path,
      query,
      lane: 'call',
      deadlineMs: CALL_DEADLINE_MS,
      signal,
    });
    if (reply.status === 404) return undefined;
    if (reply.status !== 200) throw toEngineError(reply, `look for image "${image}"`);
    return parseReply<ImageJson>(reply);
  }

  async list(signal: AbortSignal): Promise<readonly EngineImage[]> {
    const reply = await this.api.call({
      method: 'GET',
      path: '/images/json',
      lane: 'call',
      deadlineMs: CALL_DEADLINE_MS,
      signal,
    });
    if (reply.status !== 200) throw toEngineError(reply, 'list images');
    return parseReply<ImageJson[]>(reply).map((image) => ({
      id: image.Id ?? '',
      references: [...(image.RepoTags ?? []), ...(image.RepoDigests ?? [])].filter((name) => !name.includes('<none>')),
      sizeBytes: image.Size ?? 0,
    }));
  }

  /** Removes an image without force, so it rejects with `conflict` if any container uses the image. */
  async remove(reference: string, signal: AbortSignal): Promise<void> {
    await this.protectTags(reference, signal);
    const reply = await this.api.call({
      method: 'DELETE',
      path: `/images/${reference.split('/').map(pathSegment).join('/')}`,
      lane: 'stop',
      deadlineMs: REMOVE_DEADLINE_MS,
      signal,
    });
    if (reply.status !== 200 && reply.status !== 404) throw toEngineError(reply, `remove image ${reference}`);
  }

  /** Removing name@digest from the containerd store also removes every tag of that name, whoever pulled it. */
  private async protectTags(reference: string, signal: AbortSignal): Promise<void> {
    const [name, digest] = reference.split('@', 2);
    if (digest === undefined || !usesContainerdStore(await this.api.recentInfo(signal))) return;
    const tag = (await this.inspect(reference, signal))?.RepoTags?.find((known) => known.startsWith(`${name}:`));
    if (tag === undefined) return;
    throw new EngineError('conflict', `cannot remove image ${reference}: that would remove ${tag} too`, 'terminal');
  }

  /** The usage of the file system that holds the images. It is read locally, since the engine is on this machine. */
  async diskUsage(signal: AbortSignal): Promise<DiskUsage> {
    const { blocks, bavail, bfree, bsize } = await this.disk.stat(() => this.api.recentInfo(signal));
    // As df counts: blocks that only root may use are neither used nor available.
    const usedBytes = (blocks - bfree) * bsize;
    return { usedBytes, totalBytes: usedBytes + bavail * bsize };
  }
}
